"""The process of a client's core adapter. README.md has the protocol."""

import contextlib
import functools
import json
import select
import subprocess

from tests.conformance.exemptions import features_of
from tests.conformance.rules import PATIENCE_S, Broken


class CoreAdapter:
    """One process serves any number of worlds, one after the other."""

    def __init__(self, command, patience_s=PATIENCE_S):
        self._command, self._patience_s = command, patience_s
        self._process = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        process, self._process = self._process, None
        if process is not None:
            process.kill()
            with contextlib.suppress(OSError):
                process.communicate()

    @functools.cached_property
    def features(self):
        return features_of(self.ask(0, [{"event": "start", "agents": 1}])["client"])

    def ask(self, now_ms, events):
        if self._process is None:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
            self._process = subprocess.Popen(self._command, **pipes)
        line = json.dumps({"now_ms": now_ms, "events": events})
        try:
            self._process.stdin.write(line.encode() + b"\n")
            self._process.stdin.flush()
            if select.select([self._process.stdout], [], [], self._patience_s)[0]:
                return json.loads(self._process.stdout.readline())
            failure = f"has not answered within {self._patience_s} s, and was killed"
        except (OSError, ValueError):
            failure = "has exited, or has not answered with JSON"
        self.__exit__()
        raise Broken(f"the adapter {failure}; its input was {line[:1000]}")
