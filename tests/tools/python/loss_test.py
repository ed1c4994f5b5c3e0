"""How a holder and the log learn of a loss, and whom an error names as the holder."""

import asyncio
import logging
import os
import queue
import socket
import threading
import unittest
from unittest import mock

import cachalot
import cachalot.testing
from tests.released.survey import PATIENCE_S, await_true
from tests.tools.python.agents import AgentTest, in_background


class LossTest(AgentTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(cachalot.connect(self.agent.socket))

    def check_loss(self, cause, lose=lambda: None, **options):
        told = queue.Queue()
        with self.assertLogs("cachalot", "WARNING") as logs, self.assertRaises(cachalot.LockLost):
            with self.cluster.lock(self.key, on_loss=told.put, **options) as held:
                waiter = in_background(held.lost.wait)
                lose()
                self.assertIs(told.get(timeout=PATIENCE_S), held)
                self.assertTrue(waiter.result(PATIENCE_S))
                await_true("the log", lambda: logs.output)
        self.assertEqual(len(logs.output), 1, logs.output)
        self.assertIn(self.key, logs.output[0])
        self.assertIn(cause, logs.output[0])
        self.assertTrue(told.empty())

    def test_a_revocation(self):
        self.check_loss("enough", lambda: self.cluster.revoke(self.key, "enough"))

    def test_an_expiry(self):
        self.check_loss("(expired)", ttl=2, renew=False)

    def test_the_end_of_a_maximum_hold(self):
        self.check_loss("hold_at_most", ttl=2, hold_at_most=2)

    def test_a_failure_of_the_clients_thread(self):
        self.check_loss("thread has failed", lambda: self.cluster._driver().post(None))

    def test_a_loss_in_the_test_double(self):
        self.cluster = self.enterContext(cachalot.testing.Cluster())
        self.check_loss("(stolen)", lambda: self.cluster.lose(self.key, "stolen"))

    def test_a_loss_is_logged_by_the_end_of_its_block(self):
        with self.assertLogs("cachalot") as logs, self.assertRaises(cachalot.LockLost):
            with self.cluster.lock(self.key) as held:
                self.cluster.revoke(self.key, "enough")
                held.lost.wait(PATIENCE_S)
        self.assertIn("is lost", logs.output[0])

    def test_a_close_sets_the_event_and_a_release_does_not(self):
        with self.assertNoLogs("cachalot"):
            with self.cluster.lock(self.key) as released:
                self.assertFalse(released.lost.wait(0.01))
            held = self.cluster.lock(self.key)
            self.cluster.close()
        self.assertEqual([released.lost.is_set(), held.lost.is_set()], [False, True])

    def test_a_task_awaits_a_loss(self):
        async def main():
            async with self.cluster.lock_async(self.key) as held:
                waiting = asyncio.ensure_future(held.lost)
                self.assertFalse(await held.lost.wait_async(0.01))
                self.cluster.revoke(self.key, "enough")
                self.assertTrue(await asyncio.wait_for(waiting, PATIENCE_S / 2))

        with self.assertLogs("cachalot"), self.assertRaises(cachalot.LockLost):
            asyncio.run(main())

    def test_a_blocked_log_or_callback_delays_nothing(self):
        may_go_on = threading.Event()
        handler = mock.Mock(level=0, handle=lambda record: may_go_on.wait())
        self.enterContext(mock.patch.object(logging.getLogger("cachalot"), "handlers", [handler]))
        self.addCleanup(may_go_on.set)
        for key in self.key + "/a", self.key + "/b":
            held = self.cluster.lock(key, on_loss=lambda held: may_go_on.wait())
            self.cluster.revoke(key, "enough")
            self.assertTrue(held.lost.wait(PATIENCE_S))

    def test_a_callback_does_not_keep_a_dropped_lock(self):
        with self.assertLogs("cachalot"):
            self.cluster.lock(self.key, 3600, on_loss=print)
        self.cluster.lock(self.key, wait=PATIENCE_S).release()

    def test_a_greenlet_can_log_while_a_loss_is_logged(self):
        self.run_program(
            """
            from gevent import monkey; monkey.patch_all()
            import gevent, logging
            class Slow(logging.Handler):
                def emit(self, record):
                    is_emitting.set()
                    monkey.get_original("time", "sleep")(0.2)
            is_emitting = cachalot.Signal(lambda: False)
            logging.getLogger().addHandler(Slow())
            held = cluster.lock(key)
            cluster.revoke(key, "enough")
            is_emitting.wait()
            print(gevent.spawn(logging.warning, "stopping").get())
            """,
            "None\n",
        )


class OwnerTest(AgentTest):
    def test_the_default_owner_names_the_process_also_after_a_fork(self):
        self.run_program(
            """
            def check():
                with cluster.lock(key):
                    print(cluster.get(key).holders[0].owner.endswith(f":{os.getpid()}"), flush=True)
            check()
            if os.fork() == 0:
                check()
                os._exit(0)
            os.wait()
            """,
            "True\nTrue\n",
        )

    def test_a_delay_and_a_campaign_have_no_default_owner(self):
        cluster = self.enterContext(cachalot.connect(self.agent.socket))
        own = f"{socket.gethostname()[:53]}:{os.getpid()}"
        for options, owner in ({}, own), ({"delay": 1}, ""), ({"owner": ""}, ""):
            with cluster.lock(self.key, **options):
                self.assertEqual(cluster.get(self.key).holders[0].owner, owner)
        election = cluster.election(self.key)
        with election.campaign():
            self.assertEqual(election.leader().label, "hub")
        election.lead(lambda held, stop: self.assertEqual(election.leader().label, own))


if __name__ == "__main__":
    unittest.main()
