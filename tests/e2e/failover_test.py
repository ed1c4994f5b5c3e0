#!/usr/bin/env python3
"""Three real agents keep a lock, and grant it again, after their leader is killed."""

import os
import sys
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.runbook import RunbookTest  # noqa: E402
from tests.released.survey import await_true  # noqa: E402


class FailoverTest(RunbookTest):
    def test_a_lock_outlasts_the_leader_and_passes_on_with_a_higher_token(self):
        agents = self.start_cluster(3, "--promote-after", "100ms")
        await_true("three voters", lambda: all(
            agent.ask("status")["survival"]["deaths"] == 1 for agent in agents))
        roles = {each["name"]: each["role"] for each in agents[0].ask("members")["members"]}
        (leader,) = [agent for agent in agents if roles[agent.name] == "leader"]
        holder, rival = [agent for agent in agents if agent is not leader]
        token = holder.ask("try", "printer", "--ttl", "5m")["token"]

        leader.end()
        rival.await_grants()
        self.assertEqual(rival.run("try", "printer").returncode, 1)
        holder.await_grants()
        self.succeed(holder, "release", "printer", "--token", token)
        self.assertGreater(int(rival.ask("try", "printer")["token"]), int(token))


if __name__ == "__main__":
    unittest.main()
