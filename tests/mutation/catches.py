"""Runs a seed or a test, and names what it caught."""

import os
import re
import signal
import subprocess
import tempfile
from typing import Sequence

_NAMED = [
    re.compile(r"(\S+:\d+: CHECK\(.*\) failed)"),
    re.compile(r"^(?:seed \d+ )?FAILED: (.*)", re.M),
    re.compile(r"^\[  FAILED  \] ([\w/]+\.[\w/]+)", re.M),
]
_CRASHES = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV}
# A mutant may allocate without end.
_MEMORY_MAX = 6 << 30


class Unexplained(Exception):
    """A program failed without naming a cause, which is neither a catch nor a pass."""


def name_catch(exit_code: int, output: str) -> str | None:
    """The judge, test or CHECK that failed, a crash or a hang; None if the program passed."""
    if exit_code == 0:
        return None
    for pattern in _NAMED:
        if match := pattern.search(output):
            return match[1]
    if -exit_code == signal.SIGXCPU:
        return "hang"
    if -exit_code in _CRASHES:
        return f"crash: {signal.Signals(-exit_code).name}"
    raise Unexplained(f"exit code {exit_code}: {output[-500:]}")


def run(command: Sequence[str], seconds: float, **variables: str) -> tuple[int, str]:
    """The exit code and output. `seconds` is processor time, so that load causes no hang."""
    limits = ["prlimit", f"--cpu={int(seconds) + 1}:", "--core=0"]
    if "CACHALOT_SANITIZED" not in os.environ:
        limits.append(f"--as={_MEMORY_MAX}")
    # Bazel's instructions to this test are not meant for the tests that it starts.
    inherited = {
        name: value
        for name, value in os.environ.items()
        if not re.match("GTEST_|XML_OUTPUT|TEST_PREMATURE|TESTBRIDGE", name)
    }
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile() as output:
        with subprocess.Popen(
            [*limits, *command],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            env=inherited | {"TEST_TMPDIR": folder} | variables,
            start_new_session=True,
        ) as child:
            try:
                exit_code = child.wait(10 * seconds)
            except subprocess.TimeoutExpired:
                exit_code = -signal.SIGXCPU
            finally:
                if child.returncode is None:
                    os.killpg(child.pid, signal.SIGKILL)
        output.seek(max(0, output.tell() - (1 << 20)))
        return exit_code, output.read().decode(errors="replace")
