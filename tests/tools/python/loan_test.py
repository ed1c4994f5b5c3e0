"""Callers that borrow the client's connection (cachalot/_loan.py), and what a pair may cost."""

import collections
import gc
import itertools
import sys
import unittest
from unittest import mock

import cachalot
from cachalot import _loan
from tests.released.survey import PATIENCE_S, await_true
from tests.tools.python.agents import AgentTest, await_waiters, in_background


class LoanTest(AgentTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(cachalot.connect(self.agent.socket))
        self.driver = self.cluster._driver()
        self.addCleanup(sys.settrace, None)
        self.await_loan()

    def await_loan(self):
        self.cluster.lock(self.key + "/warm").release()
        await_true("a loan", lambda: self.driver.loan is not None and self.driver.loan.is_at_rest)

    def lock_directly(self, *arguments, **options):
        for _ in range(100):
            self.await_loan()
            held = self.cluster.lock(self.key, *arguments, **options)
            if held._handle._owner.job.acquisition is None:
                return held
            held.release()
        self.fail("the driver took part in every acquire")

    def test_validity_is_what_the_agent_confirms_and_not_the_lease(self):
        with self.lock_directly(ttl=3600) as held:
            self.assertLessEqual(held.remaining, 60)

    def run_at_line(self, number, action):
        """Runs a pair with `action` at one of its lines, as a signal handler might be run.
        False if it has fewer lines."""
        lines = itertools.count()

        def trace(frame, event, argument):
            # An exception does not leave a finalizer.
            if frame.f_code.co_name == "__del__" or "cachalot" not in frame.f_globals["__name__"]:
                return None
            if event == "line" and next(lines) == number:
                action()
            return trace

        self.await_loan()
        sys.settrace(trace)
        try:
            self.cluster.lock(self.key, 60, wait=PATIENCE_S).release()
        finally:
            sys.settrace(None)
        return next(lines) > number

    def test_a_pair_stays_within_its_budget(self):
        def count():
            calls = collections.Counter()

            def profile(frame, event, function):
                calls[function.__name__ if event == "c_call" else event] += 1

            self.await_loan()
            self.cluster.lock(self.key).release()
            sys.setprofile(profile)
            with self.cluster.lock(self.key):
                pass
            sys.setprofile(None)
            return calls

        # A busy machine may make any one reply late, and the driver then reads it.
        direct = [
            calls["call"]
            for calls in (count() for _ in range(50))
            if [calls[name] for name in ("send", "poll", "recv")] == [2, 2, 2]
        ]
        self.assertTrue(direct)
        self.assertLessEqual(min(direct), 125)

    def test_the_driver_renews_and_watches_what_a_caller_has_acquired(self):
        held = self.lock_directly(3)
        lease = held._handle._lease
        first_end = lease.valid_until
        self.assertLessEqual(held.remaining, 3)
        await_true("a renewal", lambda: lease.valid_until > first_end)
        with cachalot.connect(self.agent.socket) as other:
            other.revoke(self.key, "enough")
        await_true("the notice", lambda: held.remaining == 0)
        self.assertRaisesRegex(cachalot.LockLost, "enough", held.release)

    def test_a_close_keeps_what_a_caller_has_acquired(self):
        held = self.lock_directly()
        self.cluster.close()
        self.assertEqual(held.remaining, 0)
        with cachalot.connect(self.agent.socket) as other:
            other.verify(self.key, held.token)
            self.assertRaises(cachalot.LockLost, held.release)
            other.lock(self.key, wait=PATIENCE_S).release()

    def test_a_refusal_is_not_in_doubt_and_a_waiter_keeps_its_place(self):
        with cachalot.connect(self.agent.socket) as other:
            held = other.lock(self.key)
            self.assertRaises(cachalot.AlreadyHeld, self.cluster.lock, self.key, wait=0)
            self.await_loan()
            with self.assertRaises(cachalot.Error) as refused:
                self.cluster.lock("k" * 2000)
            self.assertNotIsInstance(refused.exception, cachalot.OutcomeUnknown)
            self.await_loan()
            waiting = in_background(lambda: self.cluster.lock(self.key))
            await_waiters(other, self.key, 1)
            held.release()
            self.assertGreater(waiting.result(PATIENCE_S).token, held.token)

    @mock.patch.object(_loan, "_PATIENCE", 0.02)
    def test_an_interrupt_at_any_line_is_raised_and_leaves_nothing_locked(self):
        def interrupt():
            raise TimeoutError

        for number in itertools.count():
            try:
                was_reached = self.run_at_line(number, interrupt)
            except TimeoutError:
                gc.collect()
                continue
            self.assertFalse(was_reached, f"the interrupt at line {number} was swallowed")
            break
        self.assertGreater(number, 100)

    @mock.patch.object(_loan, "_PATIENCE", 0.02)
    def test_a_signal_handler_can_use_the_client_at_any_line(self):
        def handle():
            self.cluster.lock(self.key + "/other", wait=PATIENCE_S).release()

        number = 0
        while self.run_at_line(number, handle):
            number += 1
        self.assertGreater(number, 100)
        await_true("all releases", lambda: not self.cluster.locks(self.key))


if __name__ == "__main__":
    unittest.main()
