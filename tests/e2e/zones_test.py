#!/usr/bin/env python3
"""Agents that name their zones."""

import collections
import os
import pathlib
import select
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from unittest import mock

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, Agent, await_true, free_address, run  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")


def zones_at(agent):
    zones = agent.ask("status")["survival"]["zones"]
    return {zone["name"]: (zone["voters"], zone["loss_tolerated"]) for zone in zones}


class ZonesTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.agents = {}

    def start(self, name, *flags):
        flags += ("--state-dir=", "--promote-after", "100ms", "--session-ttl", "1s")
        first = next(iter(self.agents.values()), None)
        if not first:
            flags += ("--bootstrap",)
        self.agents[name] = self.enterContext(Agent(PROGRAM, self.folder, name, *flags, join=first))
        self.agents[name].await_grants()
        return self.agents[name]

    def test_the_votes_spread_the_leader_zone_leads_and_a_zone_may_fail(self):
        http = free_address()
        for name in "a1", "a2", "a3", "b1":
            self.start(name, "--zone", name[0], "--leader-zone", "c")
        watcher = self.start("b2", "--zone", " b\n", "--leader-zone", "c", "--http", http)
        await_true("five voters", lambda: zones_at(watcher) == {"a": (3, False), "b": (2, True)})
        text = run(PROGRAM, "status", "--agent", watcher.socket).stdout
        self.assertIn("a: 3 votes, loss NOT tolerated; b: 2 votes, loss tolerated", text)
        with urllib.request.urlopen(f"http://{http}/metrics", timeout=PATIENCE_S) as page:
            self.assertIn(b'cachalot_zone_loss_tolerated{failure_zone="a"} 0', page.read())

        with mock.patch.dict(os.environ, CACHALOT_ZONE="c", CACHALOT_LEADER_ZONE="c"):
            last = self.start("c1")
        await_true("the leader zone", lambda: last.ask("status")["role"] == "leader")
        self.assertEqual(zones_at(last), {"a": (2, True), "b": (2, True), "c": (1, True)})
        zones = collections.Counter(member["zone"] for member in last.ask("members")["members"])
        self.assertEqual(zones, {"a": 3, "b": 2, "c": 1})
        self.assertIn("which is in the leader zone", (self.folder / "a1.log").read_text())

        for name in "a1", "a2", "a3":
            self.agents[name].process.kill()
        watcher.await_grants()

    def test_the_zone_of_an_agent_is_not_the_time_zone_of_cron(self):
        with mock.patch.dict(os.environ, CACHALOT_ZONE="eu-west-1a"):
            agent = self.start("n1")
            job = ("--", "sh", "-c", 'echo "$CACHALOT_TICK"')
            command = (PROGRAM, "cron", "job", "@every 1s", "--agent", agent.socket, *job)
            cron = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
            self.addCleanup(cron.kill)
        self.assertTrue(select.select([cron.stdout], [], [], PATIENCE_S)[0])
        self.assertIn("+00:00", cron.stdout.readline())
        self.assertEqual(agent.ask("status")["zone"], "eu-west-1a")

    def test_bad_zones_are_refused_with_the_flag(self):
        agent = (PROGRAM, "agent", "--bind", "127.0.0.1:0", "--bootstrap", "--state-dir=")
        for flags in ("--zone", "z" * 65), ("--leader-zone", "a"):
            result = run(*agent, *flags)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(flags[0], result.stderr)


if __name__ == "__main__":
    unittest.main()
