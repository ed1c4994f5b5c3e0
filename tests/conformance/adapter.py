"""The process of a client's adapter. README.md has the protocol."""

import concurrent.futures
import itertools
import json
import os
import subprocess
import threading

from tests.conformance.exemptions import features_of
from tests.conformance.rules import PATIENCE_S, Broken, expect

HOUR_MS = 3_600_000


class Pending:
    """A request to the adapter."""

    def __init__(self, request):
        self.id = request["id"]
        self.request = request
        self.future = concurrent.futures.Future()

    def response(self):
        try:
            return self.future.result(PATIENCE_S)
        except concurrent.futures.TimeoutError:
            raise Broken(f"no response to {self.request} in {PATIENCE_S} s") from None

    def result(self, *outcomes):
        """The response, which must have one of these outcomes; by default, ok."""
        response = self.response()
        outcomes = outcomes or ("ok",)
        expect(response["outcome"] in outcomes, f"{self.request} got {response}, not {outcomes}")
        return response


class Adapter:
    def __init__(self, command, environment):
        inherited = {k: v for k, v in os.environ.items() if not k.startswith("CACHALOT_CLIENT_")}
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=inherited | environment
        )
        self._ids = itertools.count(1)
        self._open = {0: Pending({"id": 0, "op": "start"})}
        greeting = self._open[0]
        threading.Thread(target=self._read, daemon=True).start()
        self.name = greeting.result()["client"]
        self.features = features_of(self.name)

    def _read(self):
        with self.process.stdout:
            for line in self.process.stdout:
                response = {"id": 0, "outcome": "ok"} | json.loads(line)
                self._open.pop(response["id"]).future.set_result(response)
        for pending in list(self._open.values()):
            pending.future.set_result({"outcome": "the adapter has exited"})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()
        self.process.stdin.close()

    def kill(self):
        self.process.kill()
        self.process.wait(PATIENCE_S)

    def exit(self):
        self.process.stdin.close()
        self.process.wait(PATIENCE_S)

    def send(self, op, **fields):
        pending = Pending({"id": next(self._ids), "op": op} | fields)
        self._open[pending.id] = pending
        self.process.stdin.write(json.dumps(pending.request).encode() + b"\n")
        self.process.stdin.flush()
        return pending

    def ask(self, op, **fields):
        return self.send(op, **fields).result()

    def request(self, key, ttl_ms=HOUR_MS, wait_ms=HOUR_MS, **fields):
        return self.send("acquire", key=key, ttl_ms=ttl_ms, wait_ms=wait_ms, **fields)

    def hold(self, key, ttl_ms=HOUR_MS, **fields):
        """The response, whose id names the lock."""
        return self.request(key, ttl_ms, **fields).result()

    def is_valid(self, lock):
        return self.ask("state", lock=lock["id"])["valid"]

    def release(self, lock, **fields):
        self.ask("release", lock=lock["id"], **fields)
