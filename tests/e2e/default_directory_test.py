#!/usr/bin/env python3
"""An agent without a directory option keeps its log."""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.runbook import PROGRAM, RunbookTest  # noqa: E402
from tests.released.survey import Agent, free_address, run  # noqa: E402
from tests.runner.needs import skip_without  # noqa: E402


class DefaultDirectoryTest(RunbookTest):
    def setUp(self):
        """`self.program` runs as root, and has `self.lib` as its /var/lib."""
        skip_without(self, "user-namespaces")
        super().setUp()
        self.lib = self.folder / "lib"
        self.lib.mkdir()
        self.place = self.lib / "cachalot" / "cachalot" / "n1"
        script = f'mount --bind {self.lib} /var/lib && exec {PROGRAM} "$@"'
        self.program = self.folder / "own"
        self.program.write_text(f"#!/bin/sh\nexec unshare -rm sh -c '{script}' - \"$@\"\n")
        self.program.chmod(0o700)

    def start_agent(self, *flags):
        agent = self.enterContext(Agent(self.program, self.folder, "n1", *flags))
        agent.await_grants()
        return agent

    def test_a_lock_and_a_value_outlast_the_restart_of_the_only_agent(self):
        agent = self.start_agent()
        token = agent.ask("try", "deploy", "--ttl", "10m")["token"]
        self.store(agent, "offset", "7")
        for end in signal.SIGTERM, signal.SIGKILL:
            agent.restart(end)
            agent.await_grants()
            self.assertEqual(agent.ask("try", "deploy")["holder"]["token"], token)
            self.assertEqual(agent.ask("value", "offset")["value"], "7")

    def test_a_state_directory_in_the_default_place_is_converted(self):
        with Agent(PROGRAM, self.folder, "n1", "--state-dir", self.place) as former:
            former.await_grants()
            token = self.token(former)
            former.end(signal.SIGTERM)
        self.assertGreater(self.token(self.start_agent()), token)
        self.assertTrue(list(self.place.glob("journal.*")))

    def test_an_agent_that_cannot_create_its_directory_does_not_start(self):
        (self.lib / "cachalot").write_text("")
        address = free_address()
        agent = "agent", "--bind", address, "--join", address, "--socket", self.folder / "socket"
        for flags in [], ["--check-config"]:
            refusal = run(self.program, *agent, *flags)
            self.assertNotEqual(refusal.returncode, 0)
            self.assertRegex(refusal.stderr, "/var/lib/cachalot.*--data-dir")


if __name__ == "__main__":
    unittest.main()
