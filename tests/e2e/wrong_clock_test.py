#!/usr/bin/env python3
"""Scheduled jobs in a cluster of three machines, one of which has a clock that is an hour ahead."""

import datetime
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, Agent, await_true  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")


class WrongClockTest(unittest.TestCase):
    def setUp(self) -> None:
        # The path of a socket must be short.
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        (self.home / "fast.clock").write_bytes(bytes(3600))
        self.fast = {"LD_PRELOAD": os.path.abspath("tests/e2e/odd_machine.so"),
                     "ASAN_OPTIONS": "verify_asan_link_order=0",
                     "ODD_MACHINE": str(self.home / "fast")}
        with unittest.mock.patch.dict(os.environ, self.fast):
            self.leader = self.start("leader", "--bootstrap")
        self.right = self.start("right", join=self.leader)
        self.start("third", join=self.leader)
        await_true("three voters", lambda: sorted(
            member["role"] for member in self.leader.ask("members")["members"]
        ) == ["leader", "voter", "voter"])

    def start(self, name: str, *flags: str, join: Agent | None = None) -> Agent:
        agent = Agent(PROGRAM, self.home, name, "--state-dir=", *flags, join=join)
        self.enterContext(agent).await_grants()
        return agent

    def cron(self, agent: Agent, variables: dict[str, str]) -> subprocess.Popen[bytes]:
        with (self.home / "log").open("a") as log:
            process = subprocess.Popen(
                [PROGRAM, "cron", "job", "@every 200ms", "--ttl=3s", "--agent", agent.socket, "--",
                 "sh", "-c", f"echo $CACHALOT_TICK >> {agent.name}.ticks"],
                cwd=self.home, stderr=log, env=os.environ | variables)
        self.addCleanup(process.wait, PATIENCE_S)
        self.addCleanup(process.kill)
        return process

    def assert_is_past(self, text: str) -> None:
        slack = datetime.timedelta(minutes=1)
        self.assertLess(datetime.datetime.fromisoformat(text),
                        datetime.datetime.now(datetime.timezone.utc) + slack)

    def await_due_tick(self, agent: Agent) -> None:
        ticks = self.home / f"{agent.name}.ticks"
        await_true(f"a tick at {agent.name}", lambda: ticks.exists() and ticks.read_text())
        self.assert_is_past(ticks.read_text().split()[-1])

    def test_the_leaders_machine_runs_no_future_tick_and_stops_no_other(self) -> None:
        runner = self.cron(self.leader, self.fast)
        self.await_due_tick(self.leader)
        self.assertIn("1h ahead of the cluster's", (self.home / "log").read_text())
        self.cron(self.right, {})
        runner.terminate()
        self.await_due_tick(self.right)

        with unittest.mock.patch.dict(os.environ, self.fast):
            self.assertEqual(self.leader.run("jobs", "retire", "job").returncode, 0)
        self.assert_is_past(self.right.ask("jobs", "--all")["jobs"][0]["retired_at"])


if __name__ == "__main__":
    unittest.main()
