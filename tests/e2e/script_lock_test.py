#!/usr/bin/env python3
"""The lock of a plain `lock` or `try`, and the waits of commands, when agents come and go."""

import json
import os
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.runbook import RunbookTest  # noqa: E402
from tests.released.survey import PATIENCE_S, await_true  # noqa: E402

HELD, NOT_HELD = 1, 3


class ScriptLockTest(RunbookTest):
    def start_four(self):
        """The last agent has no vote, so the others go on without it."""
        voters = self.start_cluster(3, "--promote-after", "100ms")
        own = self.start("own", "--vote", "never", join=voters[0])
        own.await_grants()
        return own, *voters

    def spawn(self, *command):
        process = self.enterContext(subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def test_it_outlasts_its_agent_and_any_agent_serves_it(self):
        own, first, second, third = self.start_four()
        for end in "restart", "kill", "leave":
            own.await_grants()
            token = own.ask("try", end, "--ttl", "10m", "--owner", "me")["token"]
            if end == "leave":
                self.succeed(own, "leave")
            else:
                own.restart(signal.SIGTERM if end == "restart" else signal.SIGKILL)
            refusal = first.ask("try", end)
            self.assertGreater(refusal["holder"]["lease_remaining_ms"], 9 * 60_000, end)
            by_label = first.run("release", end, "--owner", "me")
            self.assertEqual(by_label.returncode, NOT_HELD)
            self.assertIn("token", by_label.stdout)
            self.succeed(first, "renew", end, "--ttl", "20m", "--token", token)
            self.succeed(second, "value", end, "--set", "written", "--token", token)
            self.assertEqual(third.ask("value", end)["value"], "written")
            self.assertGreater(third.ask("try", end)["holder"]["lease_remaining_ms"], 19 * 60_000)
            self.succeed(third, "release", end, "--token", token)
            self.succeed(first, "try", end)

    def test_a_refusal_has_no_token_that_a_trap_could_release(self):
        (agent,) = self.start_cluster(1)
        token = agent.ask("try", "deploy")["token"]
        refused = agent.run("try", "deploy")
        self.assertEqual(refused.returncode, HELD)
        self.assertNotIn("token", json.loads(refused.stdout))
        self.assertEqual(json.loads(refused.stdout)["holder"]["token"], token)

    def test_a_release_by_a_further_key_is_refused_for_that_reason(self):
        own, other, *_ = self.start_four()
        token = own.ask("try", "a", "--also", "b")["token"]
        for agent in own, other:
            refused = agent.run("release", "b", "--token", token)
            self.assertEqual(refused.returncode, NOT_HELD)
            self.assertIn("another key", refused.stdout)
        self.succeed(own, "release", "a", "--token", token)

    def test_a_plain_write_keeps_a_stored_value(self):
        (agent,) = self.start_cluster(1)
        self.store(agent, "offset", "100")
        token = agent.ask("try", "offset")["token"]
        self.succeed(agent, "value", "offset", "--set", "200", "--token", token)
        self.succeed(agent, "release", "offset", "--token", token)
        self.assertEqual(agent.ask("value", "offset")["value"], "200")

    def test_a_leave_ends_only_the_job_that_cannot_move(self):
        own, first, *_ = self.start_four()
        job = ["--", "sh", "-c", "echo started; exec sleep 600"]
        moves = self.spawn(own.program, "run", "moves", "--agent", f"{own.socket},{first.socket}",
                           *job)
        stays = self.spawn(*own.command("run", "stays", *job))
        for each in moves, stays:
            self.assertEqual(each.stdout.readline(), "started\n")
        token = first.ask("try", "moves")["holder"]["token"]
        self.succeed(own, "leave")
        self.assertEqual(stays.wait(PATIENCE_S), 76)
        self.succeed(first, "try", "stays")
        holder = first.ask("try", "moves")["holder"]
        self.assertEqual((holder["token"], holder["name"]), (token, first.name))
        self.assertIsNone(moves.poll())

    def test_a_waiter_that_was_stopped_at_its_grant_gets_its_whole_lease(self):
        (agent,) = self.start_cluster(1)
        token = agent.ask("try", "key", "--ttl", "10m")["token"]
        waiter = self.spawn(*agent.command("lock", "key", "--ttl", "50s", "--owner", "late"))
        await_true("the wait", lambda: agent.ask("locks", "--waiters", "key")["waiters"])
        waiter.send_signal(signal.SIGSTOP)
        self.succeed(agent, "release", "key", "--token", token)

        def left():
            return sum(lock["lease_remaining_ms"] for lock in agent.ask("locks")["locks"])

        await_true("a used lease", lambda: 0 < left() < 45_000)
        waiter.send_signal(signal.SIGCONT)
        self.assertEqual(waiter.wait(PATIENCE_S), 0)
        self.assertGreater(left(), 45_000)

    def test_holding_says_to_renew_a_lock_of_another_agent(self):
        own, first, *_ = self.start_four()
        token = first.ask("try", "key", "--mode", "shared", "--ttl", "10m")["token"]
        self.assertIn("renew it at this agent", own.run("try", "key", "--holding", token).stdout)
        self.succeed(own, "renew", "key", "--token", token)
        self.succeed(own, "try", "key", "--holding", token)

    def test_a_wait_and_a_watch_outlast_their_agent(self):
        own, first, *_ = self.start_four()
        token = first.ask("try", "key", "--ttl", "10m")["token"]
        waiter = self.spawn(*own.command("lock", "key", "--wait", "10m", "--timeout", "300ms"))
        watcher = self.spawn(*own.command("watch", "other", "--count", "1", "--timeout", "300ms"))
        watcher.stdout.readline()
        await_true("the wait", lambda: first.ask("locks", "--waiters", "key")["waiters"])
        own.end()
        for each in waiter, watcher:
            self.assertIn("waiting: ", each.stderr.readline())
        self.succeed(first, "release", "key", "--token", token)
        self.succeed(first, "try", "other")
        own.start()
        self.assertEqual((waiter.wait(PATIENCE_S), watcher.wait(PATIENCE_S)), (0, 0))


if __name__ == "__main__":
    unittest.main()
