"""What a client costs with many locks and many waiters."""

import asyncio
import collections
import multiprocessing
import signal
import threading
import unittest
from unittest import mock

import cachalot
from cachalot import _futex
from cachalot._driver import Driver
from tests.released.survey import PATIENCE_S, await_true
from tests.tools.python.agents import Agent, AgentTest, await_waiters, in_background


def await_attached(agent, count):
    def attached():
        return agent.ask("status")["limits"]["client_attached_locks"]["used"]

    await_true(f"{count} attached locks", lambda: attached() == count)


class SharedLeases(AgentTest):
    def test_many_locks_share_a_lease_and_each_keeps_its_own_fate(self):
        count, ttl = 600, 8
        flags = ["--state-dir", "", "--vote", "never"]
        first = self.enterContext(Agent(self.folder, "first", *flags, join=self.agent))
        first.await_grants()
        cluster = self.enterContext(cachalot.connect([first.socket, self.agent.socket]))
        other = self.enterContext(cachalot.connect(self.agent.socket))
        locks = [cluster.lock(f"key{number}", ttl) for number in range(count)]
        await_attached(first, count)
        first.end(signal.SIGKILL)
        await_attached(self.agent, count)

        locks[0].set_value("written")
        locks[1].release()
        other.lock("key1", wait=0).release()
        other.revoke("key2", "it hangs")
        await_true("the revocation", lambda: locks[2].remaining == 0)
        self.assertRaisesRegex(cachalot.LockLost, "it hangs", locks[2].release)
        cluster.lock("key3", holding=locks[3], wait=0).release()
        other.adopt(locks[4].detach()).release()

        other.lock("clock", ttl, renew=False, hold_at_least=ttl).release()
        other.lock("clock").release()
        self.assertTrue(all(0 < each.remaining <= ttl for each in locks[5:]))
        self.assertEqual(len(other.locks("key")), count - 3)
        cluster.close()
        self.assertEqual(len(other.locks("key")), count - 3)
        locks.clear()
        await_true("the releases", lambda: not other.locks())
        await_attached(self.agent, 0)

    def test_a_close_and_an_exit_free_the_attached_locks_of_daemon_threads(self):
        process = self.start_program(
            """
            import threading
            def work(number):
                with cluster.lock(f"{key}{number}", 12):
                    time.sleep(600)
            for number in range(20):
                threading.Thread(target=work, args=[number], daemon=True).start()
            sys.stdin.read()
            cluster.close()
            """
        )
        await_attached(self.agent, 20)
        process.communicate(timeout=PATIENCE_S)
        with cachalot.connect(self.agent.socket) as other:
            keys = [f"{self.key}{number}" for number in range(1, 16)]
            other.lock(f"{self.key}0", also=keys, wait=4).release()


class Waiters(AgentTest):
    def test_a_waiter_sleeps_until_its_result(self):
        async def task():
            async with cluster.lock_async(self.key, cancel=cancel):
                pass

        def count(driver, future, *others):
            waits.append(future)
            return begin_wait(driver, future, *others)

        cluster = self.enterContext(cachalot.connect(self.agent.socket))
        cluster.lock(self.key, 0.1, hold_at_least=2.5).release()
        waits, begin_wait, cancel = [], Driver._begin_wait, threading.Event()
        with mock.patch.object(Driver, "_begin_wait", count):
            thread = in_background(lambda: cluster.lock(self.key, cancel=cancel).release())
            asyncio.run(task())
            thread.result(PATIENCE_S)
        self.assertLessEqual(max(collections.Counter(waits).values()), 3)

    def test_any_event_cancels_a_sleeping_waiter(self):
        async def task(cancel):
            await cluster.lock_async(self.key, cancel=cancel)

        with cachalot.connect(self.agent.socket) as cluster, cluster.lock(self.key):
            for cancel in threading.Event(), multiprocessing.Event():
                waiters = [
                    in_background(lambda: cluster.lock(self.key, cancel=cancel)),
                    in_background(asyncio.run, task(cancel)),
                    in_background(lambda: list(cluster.watch("other", cancel=cancel))),
                ]
                await_waiters(cluster, self.key, 2)
                cancel.set()
                for waiter in waiters:
                    self.assertRaises(cachalot.Cancelled, waiter.result, PATIENCE_S)
                await_waiters(cluster, self.key, 0)

    @mock.patch.object(_futex, "CROWD", 3)
    def test_many_waiting_threads_get_a_larger_futex_table(self):
        with cachalot.connect(self.agent.socket) as cluster, cluster.lock(self.key):
            if _futex.count_slots() <= 0:
                self.skipTest("this kernel has one table for all processes")
            for _ in range(4):
                in_background(cluster.lock, self.key)
            await_true("more slots", lambda: _futex.count_slots() >= 8192)

    def test_the_failure_of_the_driver_wakes_its_waiters(self):
        cluster = cachalot.connect(self.agent.socket)
        with cachalot.connect(self.agent.socket) as other, other.lock(self.key):
            waiter = in_background(cluster.lock, self.key)
            await_waiters(other, self.key, 1)
            with mock.patch("sys.unraisablehook"):
                cluster._driver().post(lambda: 1 / 0)
                self.assertRaisesRegex(cachalot.OutcomeUnknown, "failed", waiter.result, 30)

    def test_each_outage_is_reported_once(self):
        cluster = self.enterContext(cachalot.connect(self.agent.socket, timeout=0.2))
        cluster.connect(PATIENCE_S)
        for key in "first", "second":
            with self.assertLogs("cachalot", "WARNING") as logs:
                self.agent.freeze()
                try:
                    waiters = [in_background(cluster.lock, key, mode="shared") for _ in range(20)]
                    await_true("the warning", lambda: logs.output)
                    self.assertRaises(cachalot.Error, cluster.lock, "clock", wait=1)
                finally:
                    self.agent.thaw()
                held = [each.result(PATIENCE_S) for each in waiters]
            self.assertEqual(len(logs.output), 1, logs.output)
            self.assertRegex(logs.output[0], f"still waiting for the lock '{key}'.*no answer")
            for each in held:
                with each:
                    pass
            await_true("all releases", lambda: not cluster._driver().holder.calls.open)


if __name__ == "__main__":
    unittest.main(verbosity=2)
