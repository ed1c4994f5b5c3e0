#!/usr/bin/env python3
"""Crosses the ways to start a job with the ways to end it.

The expected results come from the table "How a run ends" of the manual. To test another release,
set CACHALOT_PROGRAM to its program, and RUN_END_PATIENCE_S to how long a result may take.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from typing import Any, Callable

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, Agent, await_true  # noqa: E402

PROGRAM = os.path.abspath(os.environ.get("CACHALOT_PROGRAM", "tools/cachalot"))
RESULT_PATIENCE_S = float(os.environ.get("RUN_END_PATIENCE_S", PATIENCE_S))

# The first run waits at its gate. The second notes whether the first one's worker is alive.
SCRIPT = """#!/bin/sh
if test -e $1.script; then
  if test -e /proc/$(cat $1.worker); then echo beside; else echo alone; fi > $1.next
  exit
fi
test "$2" = alone || ./worker $1 &
echo $$ > $1.script
read line < $1.gate
"""
# It notes SIGTERM and goes on, so only SIGKILL or the test ends it.
WORKER = """#!/bin/sh
test -e $1.worker && exit
trap 'echo SIGTERM > $1.signal' TERM
echo $$ > $1.worker
while test -e keep; do sleep 1 & wait; done
"""
# The shell of the crontab, and the command.
STARTS = {
    "plain": ("/bin/sh", "./script {0}"),
    "exec": ("/bin/sh", "exec ./script {0}"),
    "dash": ("/bin/dash", "dash -c './script {0}; exit $?'"),
    "bash": ("/bin/bash", "./script {0}"),
    "pipeline": ("/bin/sh", "echo | ./script {0}"),
    "timeout": ("/bin/sh", "timeout 600 ./script {0}"),
    "child": ("/bin/sh", "./worker {0} & ./script {0} alone"),
    "daemon": ("/bin/sh", "(setsid ./worker {0} &); ./script {0} alone"),
}


@dataclasses.dataclass(frozen=True)
class Result:
    signal: str  # that the worker has noted
    is_alive: bool  # the worker
    next_run: str  # "beside" or "alone"; empty if it has not started
    exit: str  # as `cachalot jobs` shows it; empty while the run lasts
    causes: tuple[str, ...]  # in the history
    is_logged: bool


def read_rule(event: str) -> list[str]:
    """The cells after the first of the one row that has these words."""
    page = pathlib.Path("tools/docs/scheduled-jobs.md").read_text()
    section = page.partition("\n## How a run ends\n")[2].partition("\n#")[0]
    rows = [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("|")]
    (row,) = [row for row in rows if event in row[0]]
    return row[1:]


def expect(event: str, start: str, own_exit: int, has_work_ended: bool) -> Result:
    first, sigkill, exit_code, cause = read_rule(event)
    is_alive = {
        "never": True,
        "at once": False,
        "after `--grace`": False,
        "after the work has ended, and `--grace`": start != "daemon" and not has_work_ended,
    }[sigkill]
    noted = {"nothing": "", "SIGTERM": "SIGTERM", "the runner's signal": "SIGTERM"}[first]
    if is_alive and (noted or start != "daemon"):
        return Result(noted, True, "", "", (), bool(noted))
    return Result(
        noted,
        is_alive,
        "beside" if is_alive else "alone",
        str(own_exit) if exit_code == "its own" else exit_code.strip("`"),
        tuple(re.findall("`(.*?)`", cause)),
        not is_alive,
    )


class RunEndTest(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        # The path of a socket must be short.
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        flags = ["--state-dir=", "--bootstrap"]
        self.agent = self.enterContext(Agent(PROGRAM, self.home, "hub", *flags))
        self.agent.await_grants()
        for name, text in [("script", SCRIPT), ("worker", WORKER), ("keep", "")]:
            (self.home / name).write_text(text)
            (self.home / name).chmod(0o755)

    def spawn(self, command: str, *words: str) -> subprocess.Popen[bytes]:
        with (self.home / "log").open("a") as log:
            process = subprocess.Popen(
                [PROGRAM, command, "--agent", self.agent.socket, *words],
                cwd=self.home, stderr=log, env=os.environ | {"HOME": str(self.home)})
        self.addCleanup(process.wait, PATIENCE_S)
        self.addCleanup(process.kill)
        return process

    def read(self, name: str) -> str:
        with contextlib.suppress(FileNotFoundError):
            return (self.home / name).read_text().strip()
        return ""

    def jobs(self) -> dict[str, Any]:
        return {job["name"]: job for job in self.agent.ask("jobs").get("jobs", [])}

    def trigger_all(self) -> None:
        for start in STARTS:
            self.assertEqual(self.agent.run("jobs", "trigger", start).returncode, 0)

    def begin(self, *flags: str) -> subprocess.Popen[bytes]:
        """Returns the runner. Each job has a run, a standby, and a trigger for a second run."""
        (self.home / "crontab").write_text("".join(
            f"SHELL={shell}\n# cachalot: {start}\n0 0 29 2 * {line.format(start)}\n"
            for start, (shell, line) in STARTS.items()))
        for start in STARTS:
            os.mkfifo(self.home / f"{start}.gate")
        runner = self.spawn("crontab", "crontab", "--grace=3s", "--ttl=1m", *flags)
        await_true("the jobs", lambda: [job["state"] for job in self.jobs().values()]
                   == ["waiting"] * len(STARTS))
        self.spawn("crontab", "crontab")
        self.trigger_all()
        await_true("the runs", lambda: all(
            self.read(f"{start}.{part}") for start in STARTS for part in ["script", "worker"]))
        self.trigger_all()
        return runner

    def observe(self, start: str, job: dict[str, Any]) -> Result:
        run = job["history"][-1] if job["history"] else {"interrupted": False, "exit_code": ""}
        return Result(
            self.read(f"{start}.signal"),
            os.path.exists(f"/proc/{self.read(f'{start}.worker')}"),
            self.read(f"{start}.next"),
            "interrupted" if run["interrupted"] else str(run["exit_code"]),
            tuple(end["cause"] for end in job.get("forced_ends", [])),
            any(f"cron/{start}" in line and "sending SIG" in line
                for line in self.read("log").splitlines()),
        )

    def check(self, event: str, own_exit: int = 143, has_work_ended: bool = False) -> None:
        expected = {start: expect(event, start, own_exit, has_work_ended) for start in STARTS}
        deadline = time.monotonic() + RESULT_PATIENCE_S
        seen: dict[str, Result] = {}
        while seen != expected and time.monotonic() < deadline:
            time.sleep(0.2)
            seen = {start: self.observe(start, job) for start, job in self.jobs().items()}
        for start in STARTS:
            with self.subTest(start):
                self.assertEqual(str(seen[start]), str(expected[start]))

    def for_each(self, action: Callable[[str], object]) -> None:
        for start in STARTS:
            action(start)

    def kill_script(self, start: str) -> None:
        pid = int(self.read(f"{start}.script"))
        self.assertEqual(os.readlink(f"/proc/{pid}/cwd"), str(self.home))
        os.kill(pid, signal.SIGTERM)

    def test_itself(self) -> None:
        self.begin()
        self.for_each(lambda start: (self.home / f"{start}.gate").write_text("\n"))
        await_true("the background work", lambda: self.read("log").count(
            "lasts until its background") == len(STARTS) - 1)
        self.check("ends by itself", own_exit=0)
        (self.home / "keep").unlink()
        await_true("the next runs", lambda: all(self.read(f"{start}.next") for start in STARTS))
        self.assertEqual([start for start in STARTS if self.read(f"{start}.next") != "alone"],
                         ["daemon"])

    def test_kill(self) -> None:
        self.begin()
        self.for_each(self.kill_script)
        self.check("A signal kills")

    def test_time_limit(self) -> None:
        self.begin("--time-limit=6s")
        self.check("`--time-limit`")

    def test_stop(self) -> None:
        runner = self.begin()
        runner.terminate()
        # The daemon's death shows that the grace has passed.
        self.check("without `--drain`")
        (self.home / "keep").unlink()
        self.check("without `--drain`", has_work_ended=True)
        self.assertEqual(runner.wait(PATIENCE_S), 143)
        killed = [start for start, job in self.jobs().items()
                  if any(end["killed"] for end in job.get("forced_ends", []))]
        self.assertEqual(killed, ["daemon"])

    def test_drain(self) -> None:
        self.begin("--drain=100ms").terminate()
        self.check("The drain")

    def test_lost_lock(self) -> None:
        self.begin()
        self.for_each(lambda start: self.agent.run(
            "release", f"cron/{start}", "--force", "--reason", "test"))
        self.check("The lock is")

    def test_killed_runner(self) -> None:
        self.begin().kill()
        self.check("runner is killed")

    def test_a_script_that_ends_its_helpers_runs_at_each_tick(self) -> None:
        script = ("trap 'kill 0' EXIT; timeout 600 sh -c 'echo >> $0; exec sleep 600' up.$$ &"
                  " until test -e up.$$; do sleep 0.02; done; echo run >> runs")
        self.spawn("cron", "job", "@every 100ms", "--", "bash", "-c", script)
        await_true("three runs", lambda: len(self.read("runs").split()) >= 3)

    def test_the_end_of_leftovers_is_in_the_log_and_the_history(self) -> None:
        cron = self.spawn("cron", "job", "@every 100ms", "--", "sh", "-c",
                          "test -e once || { touch once; setsid sleep 600 & }")
        # The history has forgotten the run by then.
        await_true("eleven runs", lambda: self.jobs().get("job", {}).get("runs", 0) > 10)
        cron.terminate()
        cron.wait(PATIENCE_S)
        words = [PROGRAM, "jobs", "history", "job", "--agent", self.agent.socket]
        for text in self.read("log"), subprocess.check_output(words, text=True):
            self.assertRegex(text, "ended the leftovers of run .*, because its lock is to be")

    def test_run_and_elect_log_the_end_of_leftovers(self) -> None:
        for words in ["run", "a", "--leftovers=end"], ["elect", "b"]:
            process = self.spawn(*words, "--", "sh", "-c", "sleep 600 & kill $$")
            self.assertEqual(process.wait(PATIENCE_S), 143)
        self.assertEqual(self.read("log").count("sending SIGTERM to the leftovers"), 2)


if __name__ == "__main__":
    unittest.main()
