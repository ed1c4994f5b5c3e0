"""Client.drain(), and the error of a closed client."""

import asyncio
import contextlib
import contextvars
import signal
import threading
import unittest
from unittest import mock

import cachalot
import cachalot.testing
from tests.released.survey import PATIENCE_S, await_true
from tests.tools.python.agents import AgentTest, await_waiters, in_background, silence

HOUR = 3600


class DrainTest(AgentTest):
    def setUp(self):
        super().setUp()
        self.other = self.enterContext(cachalot.connect(self.agent.socket))
        self.cluster = self.enterContext(cachalot.connect(self.agent.socket))

    def begin_drain(self):
        driver = self.cluster._driver()
        draining = in_background(self.cluster.drain, HOUR)
        await_true("the drain", lambda: driver.is_draining)
        return draining

    def assert_refused(self, function, *arguments):
        self.assertRaisesRegex(cachalot.Closed, "draining", function, *arguments)

    def test_it_ends_waits_and_refuses_new_ones(self):
        ticket = self.other.lock("detached").detach()
        with self.other.lock(self.key), contextlib.ExitStack() as stack:
            # Outside its block, this thread is no holder.
            stack.callback(self.cluster.lock("kept").release)
            events, leaders = self.cluster.watch("idle"), self.cluster.election("idle").observe()
            next(leaders)
            waits = [in_background(next, each) for each in (events, leaders)]
            waits.append(in_background(self.cluster.lock, self.key))
            await_waiters(self.other, self.key, 1)
            draining = self.begin_drain()
            for wait in waits:
                self.assert_refused(wait.result, PATIENCE_S)
            await_waiters(self.other, self.key, 0)
            self.assert_refused(self.cluster.lock, "free")
            self.assert_refused(self.cluster.election("free").campaign)
            self.assert_refused(self.cluster.adopt, ticket)
            self.assert_refused(self.cluster.watch, "idle")
        self.assertEqual(draining.result(PATIENCE_S), [])
        self.assert_refused(self.cluster.get, self.key)
        self.other.adopt(ticket).release()

    def test_a_block_takes_further_locks_but_begins_no_other_work(self):
        ticket, blocker = self.other.lock("passed").detach(), self.other.lock("further")
        with self.cluster.lock(self.key):
            waiter = in_background(contextvars.copy_context().run, self.cluster.lock, "further")
            await_waiters(self.other, "further", 1)
            draining = self.begin_drain()
            self.cluster.lock("free").release()
            self.assert_refused(self.cluster.election("free").campaign)
            self.assert_refused(self.cluster.adopt, ticket)
            with self.assertRaisesRegex(cachalot.Closed, "holding"):
                contextvars.Context().run(self.cluster.lock, "free")
        self.assert_refused(self.cluster.lock, "free")
        blocker.release()
        with waiter.result(PATIENCE_S):
            self.assertFalse(draining.done())
        self.assertEqual(draining.result(PATIENCE_S), [])
        self.other.adopt(ticket).release()

    def test_neither_a_lost_lock_nor_that_of_another_client_makes_a_holder(self):
        kept = self.cluster.lock("kept")
        with self.assertLogs("cachalot"), self.assertRaises(cachalot.LockLost):
            with self.other.lock("foreign") as foreign, self.cluster.lock(self.key) as lost:
                draining = self.begin_drain()
                self.other.revoke(self.key, "enough")
                self.assertTrue(lost.lost.wait(PATIENCE_S))
                self.assert_refused(lambda: self.cluster.lock("free", holding=[lost, foreign]))
        kept.release()
        self.assertEqual(draining.result(PATIENCE_S), [])

    def test_only_the_task_in_a_block_and_its_children_are_holders(self):
        async def take():
            async with self.cluster.lock_async("free"):
                pass

        async def take_later(event):
            await event.wait()
            await take()

        async def main():
            has_begun = asyncio.Event()
            other_task = asyncio.create_task(take_later(has_begun))
            async with self.cluster.lock_async(self.key):
                draining = self.begin_drain()
                has_begun.set()
                with self.assertRaises(cachalot.Closed):
                    await other_task
                await take()
                await asyncio.gather(take())
            return draining

        self.assertEqual(asyncio.run(main()).result(PATIENCE_S), [])

    def test_the_work_of_a_leader_takes_further_locks(self):
        def work(held, stop):
            drains.append(self.begin_drain())
            locks.append(self.cluster.lock("further"))

        drains, locks = [], []
        self.cluster.election(self.key).lead(work)
        locks[0].release()
        self.assertEqual(drains[0].result(PATIENCE_S), [])

    def test_a_grant_that_its_caller_has_not_got_is_released(self):
        blocker = self.other.lock(self.key)
        attempt = self.cluster.lock_async(self.key)._call._attempt
        self.assertIsNone(attempt.poll(0))
        blocker.release()
        self.assertIsNotNone(attempt._owner.job.granted.wait(PATIENCE_S))
        self.assertEqual(self.cluster.drain(HOUR), [])
        self.assert_refused(attempt.poll, 0)
        self.assertEqual(self.other.locks(self.key), [])

    def test_holders_are_not_disturbed(self):
        on_loss = mock.Mock()
        with self.assertNoLogs("cachalot"):
            with self.cluster.lock(self.key, 3, on_loss=on_loss) as held:
                draining = self.begin_drain()
                lease = held._handle._lease
                deadline = lease.valid_until
                await_true("a renewal", lambda: lease.valid_until > deadline)
                held.set_value("done")
                self.cluster.verify(self.key, held.token)
                self.assertEqual(self.cluster.get(self.key).value, b"done")
                self.assertFalse(draining.done())
            self.assertEqual(draining.result(PATIENCE_S), [])
        self.assertFalse(held.lost.is_set() or on_loss.called)
        self.assertEqual(self.other.locks(self.key), [])

    def test_a_real_loss_is_told(self):
        with self.assertLogs("cachalot"), self.assertRaises(cachalot.LockLost):
            with self.cluster.lock(self.key) as held:
                draining = self.begin_drain()
                self.other.revoke(self.key, "enough")
                self.assertTrue(held.lost.wait(PATIENCE_S))
        self.assertEqual(draining.result(PATIENCE_S), [])

    def test_anchors_and_long_minimum_holds_do_not_count(self):
        self.cluster.lock(self.key, hold_at_least=2 * HOUR).release()
        locks = [self.cluster.lock(f"many/{number:02}", 4) for number in range(20)]
        await_true("an anchor", lambda: self.cluster._driver().holder.leases._anchors)
        with self.assertLogs("cachalot"):
            self.assertEqual(self.cluster.drain(0), [held.key for held in locks])
        for held in locks:
            self.assertRaises(cachalot.LockLost, held.release)
        self.assertEqual(self.cluster.drain(HOUR), [])

    def test_no_lock_passes_on_at_the_timeout_or_in_a_later_close(self):
        held = self.cluster.lock(self.key, HOUR)
        with self.assertLogs("cachalot", "WARNING") as logs:
            self.assertEqual(self.cluster.drain(0.05), [self.key])
        self.assertIn(self.key, logs.output[0])
        self.assertEqual(held.remaining, 0)
        self.cluster.close()
        self.other.verify(self.key, held.token)
        self.assertRaises(cachalot.LockLost, held.release)
        self.other.lock(self.key, wait=PATIENCE_S).release()

    def test_it_can_be_repeated_and_follow_a_close(self):
        self.assertEqual([self.other.drain(HOUR), self.other._drivers], [[], {}])
        self.assert_refused(self.other.lock, self.key)
        self.cluster.lock(self.key).release()
        self.cluster.close()
        drains = [in_background(self.cluster.drain, HOUR) for _ in range(3)]
        self.assertEqual([each.result(PATIENCE_S) for each in drains], [[]] * 3)
        self.assertRaises(ValueError, self.cluster.drain, -1)

    def test_it_does_not_wait_for_the_block_of_its_caller(self):
        driver = self.cluster._driver()
        with self.cluster.lock(self.key) as held:
            with self.assertLogs("cachalot", "WARNING"):
                self.assertEqual(self.cluster.drain(HOUR), [self.key])
            held.set_value("still usable")
        await_true("the close", lambda: driver.end is not None)

    def test_a_signal_handler_ends_the_wait_that_it_has_interrupted(self):
        with self.other.lock(self.key):
            process = self.start_program(
                """
                import signal
                signal.signal(signal.SIGTERM, lambda *_: print(cluster.drain(3600)))
                try:
                    cluster.lock(key)
                except cachalot.Closed:
                    print("refused")
                """
            )
            await_waiters(self.other, self.key, 1)
            process.send_signal(signal.SIGTERM)
            self.assertEqual(process.communicate(timeout=PATIENCE_S), ("[]\nrefused\n", ""))

    def test_it_awaits_the_answer_to_a_release_until_its_timeout(self):
        cluster = cachalot.testing.Cluster()
        held, holder = cluster.lock(self.key, HOUR), cluster._driver().holder
        looks = threading.Semaphore(0)
        with silence(cluster):
            releasing = in_background(held.release)
            await_true("the request", lambda: holder.calls.open)
            with mock.patch.object(holder.leases, "granted", lambda: looks.release() or []):
                draining = in_background(cluster.drain, HOUR)
                self.assertTrue(all(looks.acquire(timeout=PATIENCE_S) for _ in range(3)))
            self.assertFalse(holder.is_closed)
            with self.assertLogs("cachalot"):
                self.assertEqual(cluster.drain(0.05), [])
        self.assertEqual([each.result(PATIENCE_S) for each in (draining, releasing)], [[], None])

    def test_it_names_the_releases_that_it_awaits_and_that_stay_unconfirmed(self):
        cluster = cachalot.testing.Cluster()
        held, holder = cluster.lock(self.key, HOUR), cluster._driver().holder
        with self.assertLogs("cachalot", "WARNING") as logs, silence(cluster):
            in_background(held.release)
            await_true("the request", lambda: holder.calls.open)
            draining = in_background(cluster.drain, HOUR)
            await_true("the log", lambda: logs.output)
            cluster._driver().post(lambda: holder.calls.give_up(*holder.calls.open))
            self.assertEqual(draining.result(PATIENCE_S), [])
        waits, ends = logs.output
        self.assertRegex(waits, f"waits for .* release of '{self.key}'")
        self.assertRegex(ends, f"not confirmed the release of '{self.key}'")

    def test_a_later_close_does_not_wait_for_the_same_releases(self):
        cluster = cachalot.testing.Cluster()
        held, driver = cluster.lock(self.key, HOUR), cluster._driver()
        with silence(cluster):
            in_background(held.release)
            await_true("the request", lambda: driver.holder.calls.open)
            with mock.patch("cachalot._drain.logger") as logger:
                self.assertEqual(cluster.drain(0.05), [])
            # The exit waits for the same future.
            self.assertIsNotNone(driver.close().wait(PATIENCE_S))
            self.assertTrue(driver.holder.calls.open)
        self.assertIn(repr(self.key), logger.warning.call_args.args)

    def test_the_errors_of_a_close_match_their_former_classes(self):
        with self.other.lock(self.key):
            waiter = in_background(self.cluster.lock, self.key)
            await_waiters(self.other, self.key, 1)
            self.cluster.close()
        for kind in cachalot.Closed, cachalot.OutcomeUnknown:
            self.assertIsInstance(waiter.exception(PATIENCE_S), kind)
        self.assertRaisesRegex(cachalot.Closed, "is closed", self.cluster.lock, self.key)


if __name__ == "__main__":
    unittest.main()
