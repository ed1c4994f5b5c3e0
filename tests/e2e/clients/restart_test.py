#!/usr/bin/env python3
"""Jobs, waiters and watches go on when their agents restart."""

import os
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.clients.durable_cluster import PROGRAM, ClusterTest  # noqa: E402
from tests.released.survey import PATIENCE_S, await_true  # noqa: E402

JOBS = 30
ROUNDS = 10
COMMANDS = [["run"], ["elect", "--value", "v"], ["cron"]]


class RestartTest(ClusterTest):
    def locks(self, agent):
        """Without those that `cron` holds for a moment, to write the status of its job."""
        locks = agent.ask("locks").get("locks", [])
        return [lock for lock in locks if not lock["key"].endswith("#status")]

    def holders(self, agent):
        return {lock["key"]: lock.get("token") for lock in self.locks(agent)}

    def start_job(self, name, agents, *flags, command=("run",), script="exec sleep 3600"):
        schedule = ["@every 1s"] if command[0] == "cron" else []
        words = [PROGRAM, *command, name, *schedule, "--agent", agents, *flags]
        return self.start([*words, "--", "sh", "-c", script], stdin=subprocess.PIPE)

    def test_rolling_restarts_end_no_job(self):
        agents = self.start_cluster()
        jobs = []
        for i in range(JOBS):
            # Half of them know only their own agent.
            known = self.listing(i % 3) if i % 2 else agents[i % 3].socket
            command = COMMANDS[i // 10]
            script = "true" if command[0] == "cron" else "exec sleep 3600"
            jobs.append(self.start_job(f"job{i}", known, command=command, script=script))
        await_true("the jobs", lambda: sum(map(bool, self.holders(agents[0]).values())) == JOBS)
        tokens = self.holders(agents[0])
        overlap = self.folder / "overlap"
        for i, key in enumerate(tokens):
            waiter = self.start_job(key, agents[i % 3].socket, "--wait=1h", script=f">{overlap}")
            jobs.append(waiter)

        def all_wait():
            return all(lock["waiters"] for lock in self.locks(agents[0]))

        await_true("the waiters", all_wait)
        for _ in range(ROUNDS):
            for how in (signal.SIGTERM, signal.SIGKILL):
                for agent in agents:
                    agent.restart(how)

        def all_are_renewed():
            locks = self.locks(agents[0])
            for lock in locks:
                if lock["lease_remaining_ms"] > left.get(lock["key"], float("inf")):
                    renewed.add(lock["key"])
                left[lock["key"]] = lock["lease_remaining_ms"]
            return len(renewed) == JOBS

        left, renewed = {}, set()
        await_true("a renewal of each lock", all_are_renewed)
        await_true("the waiters", all_wait)
        self.assertEqual(self.holders(agents[0]), tokens)
        self.assertEqual([job.poll() for job in jobs], [None] * len(jobs))
        self.assertFalse(overlap.exists())

    def test_a_job_moves_from_a_stopped_agent_and_releases_elsewhere(self):
        a, b, _ = self.start_cluster()
        script = f"read x; {PROGRAM} value job --set done --stay"
        job = self.start_job("job", self.listing(), "--ttl=5s", script=script)
        await_true("the job", lambda: self.holders(b).get("job"))
        token = self.holders(b)["job"]
        a.process.send_signal(signal.SIGSTOP)
        await_true("the move", lambda: b.ask("locks")["locks"][0]["holder"] != "a")
        a.process.send_signal(signal.SIGCONT)
        a.await_ready()
        self.assertEqual(self.holders(a)["job"], token)
        job.stdin.close()
        self.assertEqual(job.wait(PATIENCE_S), 0)
        self.assertEqual(b.post("acquire", key="job", ttl="1s")["values"], ["done"])

    def test_a_job_that_is_killed_after_a_move_frees_its_lock(self):
        a, b, _ = self.start_cluster()
        job = self.start_job("job", self.listing(), "--ttl=1h")
        await_true("the job", lambda: self.holders(b).get("job"))
        a.end()
        await_true("the move", lambda: b.ask("locks")["locks"][0]["holder"] != "a")
        job.kill()
        self.assertEqual(b.post("acquire", key="job", ttl="1s", wait="30s")["status"], 200)

    def test_a_watch_goes_on(self):
        a, b, _ = self.start_cluster()
        words = [PROGRAM, "watch", "k", "--count=1", "--agent", a.socket]
        watch = self.start(words, stdout=subprocess.PIPE, text=True)
        self.assertEqual(watch.stdout.readline(), "watching\n")
        a.restart(signal.SIGTERM)
        a.end()
        token = b.ask("try", "k")["token"]
        a.start()
        self.assertEqual(watch.wait(PATIENCE_S), 0)
        # A new leader may not have the events from before the cursor.
        self.assertIn(token, watch.stdout.read())


if __name__ == "__main__":
    unittest.main()
