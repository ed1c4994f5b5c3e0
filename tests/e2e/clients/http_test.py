#!/usr/bin/env python3
"""Locks over HTTP: what a client is promised holds, whatever is done to its agent."""

import os
import signal
import socket
import sys
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.clients.durable_cluster import ClusterTest, Connection, now  # noqa: E402
from tests.released.survey import await_true  # noqa: E402


class HttpTest(ClusterTest):
    def assert_promised(self, answer, seconds):
        """The lease may have begun as early as the request."""
        self.assertGreater(now() + answer["valid_ms"] / 1000, answer["sent"] + seconds)

    def assert_kept_until_its_end(self, grant, agent):
        successor = agent.post("acquire", key=grant["key"], ttl="1s", wait="50s")
        self.assertEqual(successor["status"], 200, successor)
        self.assertGreater(now(), grant["until"])
        self.assertGreater(int(successor["token"]), int(grant["token"]))

    def test_a_lock_outlives_its_agent_and_its_session(self):
        a, b, c = self.start_cluster("--session-ttl", "1s")
        grant = a.post("acquire", key="k", ttl="30s", also=[{"key": "more"}])
        self.assertTrue(grant["portable"])
        self.assert_promised(grant, 29)
        lock = {"key": "k", "token": grant["token"]}
        a.post("acquire", key="outlasts-the-session", ttl="2s")
        a.end()
        later = b.post("acquire", key="outlasts-the-session", ttl=1, wait=50)
        self.assertEqual(later["status"], 200)
        self.assertEqual(b.post("acquire", key="more", ttl="1s")["status"], 409)
        self.assertEqual(b.post("check", **lock)["status"], 503)
        renewed = b.post("renew", **lock)
        self.assertEqual(renewed["token"], grant["token"])
        self.assert_promised(renewed, 29)
        self.assertEqual(b.post("value", **lock, value="v", stays=True)["status"], 200)
        self.assertEqual(c.post("release", **lock)["status"], 200)
        self.assertEqual(b.post("renew", **lock)["status"], 409)
        self.assertEqual(c.post("acquire", key="k", ttl="1s")["values"], ["v"])

    def test_a_retry_takes_effect_once_at_any_agent(self):
        a, b, c = self.start_cluster()
        request = {"key": "k", "ttl": "30s", "wait": "50s", "idempotency_key": "first"}
        token = a.post("acquire", **request)["token"]
        for agent in (a, b, a):
            self.assertEqual(agent.post("acquire", **request)["token"], token)

        request["idempotency_key"] = "second"
        earlier, retry = Connection(b.socket), Connection(c.socket)
        self.addCleanup(earlier.close)
        self.addCleanup(retry.close)
        earlier.begin("acquire", **request)
        await_true("a waiter", lambda: a.ask("locks")["locks"][0]["waiters"] == 1)
        retry.begin("acquire", **request)
        self.assertEqual(earlier.finish()["effect"], "refused")
        self.assertEqual(a.ask("locks")["locks"][0]["waiters"], 1)
        a.post("release", key="k", token=token)
        self.assertEqual(retry.finish()["status"], 200)

    def test_a_reused_idempotency_key_does_not_get_a_weaker_grant(self):
        a, b, _ = self.start_cluster()
        request = {"key": "k", "ttl": "30s", "idempotency_key": "same"}
        token = a.post("acquire", mode="shared", **request)["token"]
        self.assertEqual(b.post("acquire", **request)["status"], 409)
        more = b.post("acquire", mode="shared", also=[{"key": "more"}], **request)
        self.assertNotEqual(more["token"], token)

    def test_a_bound_lock_outlasts_its_connection_until_its_promise_ends(self):
        a, b, _ = self.start_cluster()
        connection = Connection(a.socket)
        grant = connection.post("acquire", key="k", ttl="2s", release_on_disconnect=True)
        connection.close()
        self.assert_kept_until_its_end(grant, b)

    def test_many_locks_are_renewed_and_watched_together(self):
        a, b, _ = self.start_cluster()
        me = {"secret": "a secret of this client"}
        locks = [
            {"key": key, "token": a.post("acquire", key=key, ttl="1m", **me)["token"], "ttl": "1m"}
            for key in ("one", "two")
        ]
        self.assertEqual(a.post("release", key="one", token=locks[0]["token"])["status"], 409)
        renewed = b.post("renew-many", locks=[*locks, {**locks[0], "token": "1"}], **me)["locks"]
        self.assertEqual([lock["outcome"] for lock in renewed], ["ok", "ok", "not-held"])
        a.post("revoke", key="two", reason="hangs")
        (notice,) = b.post("notices", wait="50s", **me)["notices"]
        self.assertEqual((notice["key"], notice["must_release"]["text"]), ("two", "hangs"))

    def test_a_wait_needs_no_connection_and_can_be_cancelled_anywhere(self):
        a, b, _ = self.start_cluster()
        token = a.post("acquire", key="k", ttl="1m")["token"]
        claim = {"key": "k", "idempotency_key": "first", "secret": "a secret of this client"}
        queued = a.post("acquire", ttl=60, wait=50, background=True, **claim)
        self.assertEqual(queued["status"], 202)
        a.post("release", key="k", token=token)
        (notice,) = a.post("notices", wait="50s", secret=claim["secret"])["notices"]
        self.assertEqual((notice["idempotency_key"], notice["outcome"]), ("first", "ok"))
        self.assertEqual(a.post("acquire", ttl=60, **claim)["status"], 200)
        self.assertEqual(b.post("cancel", **claim)["status"], 200)
        self.assertEqual(b.post("acquire", key="k", ttl=1)["status"], 200)

    def test_leave_leaves_a_lock_to_the_other_agents(self):
        a, b, _ = self.start_cluster("--leave-timeout", "300ms")
        token = a.post("acquire", key="k", ttl="1m")["token"]
        a.ask("leave")
        renewed = b.post("renew", key="k", token=token, ttl="2s")
        self.assertEqual(renewed["status"], 200)
        self.assertEqual(b.post("release", key="k", token=token)["status"], 200)

    def test_a_request_before_a_half_close_is_answered(self):
        agent = self.start_cluster()[0]
        for number in range(10):
            connection = Connection(agent.socket)
            self.addCleanup(connection.close)
            connection.begin("acquire", key=f"k{number}", ttl="30s")
            connection.sock.shutdown(socket.SHUT_WR)
            self.assertEqual(connection.finish()["status"], 200)

    def test_a_scripts_token_proves_its_lock_but_that_of_a_job_does_not(self):
        a, b, _ = self.start_cluster()
        token = a.ask("try", "k")["token"]
        for route in ("renew", "release"):
            self.assertEqual(b.post(route, key="k", token=token)["status"], 200)
        self.start([a.words[0], "run", "job", "--agent", a.socket, "--", "sleep", "600"])
        await_true("the job", lambda: a.ask("locks", "--prefix", "job")["locks"])
        token = a.ask("locks", "--prefix", "job")["locks"][0]["token"]
        for agent, route in ((b, "renew"), (b, "release"), (a, "release")):
            self.assertEqual(agent.post(route, key="job", token=token)["status"], 409)

    def test_a_recovered_cluster_waits_for_what_was_promised(self):
        a, b, c = self.start_cluster("--session-ttl", "1s", storage="--state-dir")
        grant = a.post("acquire", key="k", ttl="8s")
        await_true("c to apply it", lambda: c.ask("locks", "--local")["locks"])
        a.end()
        b.end()
        await_true("the order", lambda: c.ask("recover", "--yes").get("outcome") == "ok")
        await_true("the quarantine", lambda: c.ask("status")["quarantine_ms"] > 8000)
        self.assertEqual(grant["status"], 200)
        self.assertIn("in quarantine", c.post("acquire", key="k", ttl="8s", wait="100ms")["text"])

    def test_a_cluster_that_restarts_in_memory_waits_for_what_was_promised(self):
        agents = self.start_cluster(
            "--session-ttl", "1s", "--leave-timeout", "500ms", storage="--state-dir"
        )
        grant = agents[0].post("acquire", key="k", ttl="5s")
        for agent in agents:
            agent.end(signal.SIGTERM)
        for agent in agents:
            agent.start()
        await_true("a socket", lambda: agents[1].ask("status").get("name"))
        self.assert_kept_until_its_end(grant, agents[1])


if __name__ == "__main__":
    unittest.main()
