"""A failure of one of the package's threads is not silent."""

import contextlib
import io
import threading
import unittest
from unittest import mock

import cachalot
from cachalot import _acquisition, _process, _tls
from cachalot._chooser import Link
from cachalot._future import Future
from cachalot._holder import Holder
from cachalot._wire import Reply
from tests.released.survey import PATIENCE_S, await_true
from tests.tools.python.agents import AgentTest, await_waiters, in_background


class DriverTest(AgentTest):
    def setUp(self) -> None:
        super().setUp()
        self.other = self.enterContext(cachalot.connect(self.agent.socket, timeout=PATIENCE_S))
        self.cluster = self.enterContext(cachalot.connect(self.agent.socket, timeout=PATIENCE_S))
        self.driver = self.cluster._driver()
        self.log = self.enterContext(mock.patch("cachalot._library.logger.handle"))
        self.addCleanup(await_true, "the log", lambda: self.log.called)

    def fail_with(self, error: BaseException) -> None:
        self.driver.post(mock.Mock(side_effect=error))

    def test_a_block_fails_and_its_lock_does_not_pass_on(self) -> None:
        with self.assertRaisesRegex(cachalot.LockLost, "thread has failed"):
            with self.cluster.lock(self.key, 3600) as held:
                self.fail_with(MemoryError())
                held.lost.wait(PATIENCE_S)
        self.assertEqual(held.remaining, 0)
        await_true("the log", lambda: self.log.called)
        self.assertIs(self.log.call_args.args[0].exc_info[0], MemoryError)
        self.other.verify(self.key, held.token)

    def test_a_block_that_has_released_its_lock_does_not_fail(self) -> None:
        with self.cluster.lock(self.key, 3600) as held:
            held.release()
            self.fail_with(MemoryError())
            await_true("the log", lambda: self.log.called)

    def check_that_calls_fail(self, error: BaseException) -> None:
        with self.other.lock(self.key, 3600):
            waiter = in_background(self.cluster.lock, self.key, 3600)
            await_waiters(self.other, self.key, 1)
            self.fail_with(error)
            self.assertIsInstance(waiter.exception(PATIENCE_S / 2), cachalot.OutcomeUnknown)
            await_waiters(self.other, self.key, 0)
        with self.assertRaisesRegex(cachalot.Error, "thread has failed") as later:
            self.cluster.get(self.key)
        self.assertIs(type(later.exception), cachalot.Error)

    def test_calls_fail_after_any_exception(self) -> None:
        self.check_that_calls_fail(SystemExit())

    def test_calls_fail_although_memory_is_short_for_a_while(self) -> None:
        set_reply, shortage = Future.set, [MemoryError() for _ in range(3)]

        def set_or_fail(future: Future, reply: Reply) -> None:
            if reply.is_unknown and shortage:
                raise shortage.pop()
            set_reply(future, reply)

        self.enterContext(mock.patch.object(Future, "set", set_or_fail))
        self.check_that_calls_fail(MemoryError())

    def test_a_call_fails_if_its_answer_cannot_be_taken_in(self) -> None:
        with mock.patch.object(_acquisition, "Lease", side_effect=KeyError("token")):
            caller = in_background(self.cluster.lock, self.key)
            self.assertIsInstance(caller.exception(PATIENCE_S / 2), cachalot.OutcomeUnknown)


class OtherThreadsTest(unittest.TestCase):
    def test_a_name_is_looked_up_again_after_a_lookup_that_failed(self) -> None:
        agent = _tls.RemoteAgent("127.0.0.1:1", mock.Mock())
        known = agent._find_addresses()
        with mock.patch.object(_tls, "start_thread", side_effect=RuntimeError) as start:
            self.assertEqual(agent._find_addresses(), known)
            start.side_effect = None
            agent._find_addresses()
            with mock.patch.object(agent, "_look_up", side_effect=MemoryError):
                self.assertRaises(MemoryError, start.call_args.args[0])
            agent._find_addresses()
        self.assertEqual(start.call_count, 3)

    def test_the_log_of_a_member_goes_on_after_a_handler_has_raised(self) -> None:
        life, has_gone_on = mock.Mock(), threading.Event()

        def pass_log_on() -> None:
            if life.pass_log_on.call_count == 1:
                raise ValueError("a broken handler")
            life.handle = None
            has_gone_on.set()

        life.pass_log_on.side_effect = pass_log_on
        with contextlib.redirect_stderr(io.StringIO()) as errors:
            _process._Process().add(life)
            self.assertTrue(has_gone_on.wait(PATIENCE_S))
        self.assertIn("a broken handler", errors.getvalue())


class ProblemTest(unittest.TestCase):
    def test_an_agent_that_is_not_ready_is_given_no_cause_but_its_own(self) -> None:
        chooser = Holder(["here"], 10, "secret").chooser
        chooser.active = link = Link(0, 0)
        link.unready_since = 0
        # As in a quarantine, during which the cluster has a leader.
        link.hello = {"ready": False}
        expected = "the agent at here: it is not ready; see `cachalot status`"
        self.assertEqual(chooser.problem(), expected)
        link.hello["text"] = "in quarantine"
        self.assertEqual(chooser.problem(), "the agent at here: in quarantine")


if __name__ == "__main__":
    unittest.main()
