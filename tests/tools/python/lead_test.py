"""Election.lead(), in threads, asyncio and gevent."""

import asyncio
import queue
import signal
import subprocess
import sys
import threading
import unittest
from unittest import mock

import cachalot
import cachalot.testing
from tests.released.survey import PATIENCE_S, await_true
from tests.tools.python.agents import (
    Agent, AgentTest, await_waiters, in_background, make_folder, silence,
)

KEY = "election/boss"
HOUR = 3600


def leave(held, seconds):
    """Leaves the lock so much of a confirmation of one hour."""
    lease, now = held._handle._lease, held._handle._driver.clock.read()
    lease.valid_until = now + seconds
    lease.confirmed_for = HOUR


class Work:
    """Reports each term and its signal, and then returns when it is allowed to."""

    def __init__(self, error=None):
        self.terms, self.stops = queue.Queue(), queue.Queue()
        self.may_return = threading.Semaphore(0)
        self.error = error

    def __call__(self, held, stop):
        self.terms.put((held, stop))
        self.stops.put(stop.wait(PATIENCE_S))
        self.may_return.acquire(timeout=PATIENCE_S)
        if self.error is not None:
            raise self.error

    def next_term(self):
        return self.terms.get(timeout=PATIENCE_S)

    def was_stopped(self):
        return self.stops.get(timeout=2 * PATIENCE_S)


class WithDouble(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(cachalot.testing.Cluster())
        self.election = self.cluster.election("boss")
        self.shutdown = threading.Event()

    def lead(self, work, **options):
        return in_background(self.election.lead, work, self.shutdown, **options)

    def test_work_that_ends_by_itself_ends_the_call(self):
        with self.assertNoLogs("cachalot"):
            self.election.lead(lambda held, stop: self.assertIsInstance(stop, threading.Event))
            self.assertIsNone(self.election.leader())
            self.assertRaises(ZeroDivisionError, self.election.lead, lambda held, stop: 1 / 0)
            self.assertIsNone(self.election.leader())

    def test_a_loss_leads_to_a_new_term_with_a_new_signal(self):
        leading = self.lead(work := Work(KeyError("a step")))
        first, stop = work.next_term()
        with self.assertLogs("cachalot") as logs:
            self.cluster.lose(KEY, "revoked")
            self.assertTrue(stop.is_set())
            work.may_return.release(2)
            second, stop = work.next_term()
        self.assertRegex(logs.output[-1], r"(?s)campaigns again.*revoked.*KeyError")
        self.assertGreater(second.token, first.token)
        self.assertFalse(stop.is_set())
        self.shutdown.set()
        self.assertIs(leading.exception(PATIENCE_S), work.error)

    def test_an_error_whose_causes_form_a_cycle_is_passed_on(self):
        first, second = KeyError(), ValueError()
        first.__cause__, second.__cause__ = second, first
        self.assertRaises(KeyError, self.election.lead, mock.Mock(side_effect=first))

    def test_an_outage_that_fails_a_call_of_the_work_does_not_end_the_call(self):
        wrapped = RuntimeError("the step has failed")
        wrapped.__cause__ = cachalot.Unavailable("no leader")
        errors = [cachalot.OutcomeUnknown("no answer"), wrapped]

        def work(held, stop):
            if errors:
                raise errors.pop()

        async def work_async(held, stop):
            work(held, stop)

        with self.assertLogs("cachalot") as logs:
            self.election.lead(work)
            errors.append(cachalot.Unavailable("no leader"))
            asyncio.run(self.election.lead_async(work_async))
        self.assertEqual(["campaigns again" in line for line in logs.output], [True] * 3)

    def test_a_cancelled_call_of_the_work_is_no_error_at_a_shutdown(self):
        def work(held, stop):
            self.shutdown.set()
            self.cluster.lock(KEY, cancel=stop)

        self.assertIsNone(self.lead(work).result(PATIENCE_S))

    def test_a_cancelled_call_of_the_work_is_no_error_after_a_loss(self):
        def work(held, stop):
            if keys:
                self.cluster.lose(KEY)
                self.cluster.lock(keys.pop(), cancel=stop)
                self.fail("the acquire was not cancelled")

        keys = ["step"]
        with self.assertLogs("cachalot") as logs:
            self.lead(work).result(PATIENCE_S)
        self.assertIn("work, and campaigns again", logs.output[-1])
        self.assertNotIn("Traceback", "".join(logs.output))

    def test_an_acquire_that_a_drain_refuses_is_no_error_of_the_work(self):
        def work(held, stop):
            in_background(self.cluster.drain, PATIENCE_S)
            self.assertTrue(stop.wait(PATIENCE_S))
            self.cluster.election("other").campaign()
            self.fail("the acquire was not refused")

        self.assertIsNone(self.lead(work).result(PATIENCE_S))

    def test_a_shutdown_ends_a_campaign(self):
        with self.election.campaign():
            leading = self.lead(work := Work())
            await_waiters(self.cluster, KEY, 1)
            self.shutdown.set()
            leading.result(PATIENCE_S)
            await_waiters(self.cluster, KEY, 0)
        self.assertTrue(work.terms.empty())

    def test_the_work_does_not_start_after_the_signal(self):
        cluster = self.cluster

        class SetAtTheGrant(threading.Event):
            def is_set(self):
                return bool(cluster._driver().terms)

        self.election.lead(lambda held, stop: self.fail("it has started"), SetAtTheGrant())
        self.assertIsNone(self.election.leader())

    def test_it_returns_at_once_after_a_drain_or_a_close(self):
        for end in cachalot.Client.close, lambda cluster: cluster.drain(0):
            end(cluster := cachalot.testing.Cluster())
            cluster.election("boss").lead(lambda held, stop: self.fail("it has started"))

    def test_mistakes_end_the_call(self):
        async def coroutine(*_):
            pass

        self.assertRaisesRegex(cachalot.Error, "ttl", self.election.lead, Work(), ttl=0.01)
        self.assertRaises(TypeError, self.election.lead, coroutine)
        self.assertRaises(TypeError, self.election.lead, Work(), on_overrun=coroutine)

    def test_danger_stops_the_work_while_the_lock_is_valid_and_renewals_go_on(self):
        leading = self.lead(work := Work(), ttl=6, on_overrun=print)
        held, _ = work.next_term()
        with silence(self.cluster):
            self.assertTrue(work.was_stopped())
            self.assertTrue(0 < held.remaining <= 2)
        await_true("a renewal", lambda: held.remaining > 2)
        with self.assertLogs("cachalot") as logs:
            work.may_return.release(2)
            work.next_term()
        self.assertIn("in danger", logs.output[0])
        self.shutdown.set()
        leading.result(PATIENCE_S)

    def test_on_overrun_is_called_once_and_counts_from_the_last_confirmation(self):
        overruns = queue.Queue()

        def left(held):
            return held._handle._lease.valid_until - self.cluster._driver().clock.read()

        leading = self.lead(work := Work(), ttl=2, on_overrun=lambda held: overruns.put(left(held)))
        held, _ = work.next_term()
        with self.assertLogs("cachalot") as logs:
            self.cluster.revoke(KEY, "enough")
            self.assertLessEqual(overruns.get(timeout=PATIENCE_S), 0.2)
            await_true("the log", lambda: "has not returned" in logs.output[-1])
            # Until then the term is in danger, and a read fails.
            await_true("the end of the validity", lambda: left(held) < 0)
            await_true("the expiry", lambda: self.election.leader() is None)
        self.shutdown.set()
        self.assertFalse(leading.done())
        work.may_return.release()
        leading.result(PATIENCE_S)
        self.assertTrue(overruns.empty())


class InDanger(unittest.TestCase):
    """The tests set the validity of the leadership, and the client's timeout ends no call."""

    def setUp(self):
        self.cluster = self.enterContext(cachalot.testing.Cluster())
        self.cluster._settings = self.cluster._settings._replace(timeout=HOUR)
        self.enterContext(mock.patch.object(cachalot._library.logger, "disabled", True))
        self.driver, self.election = self.cluster._driver(), self.cluster.election("boss")
        self.shutdown, self.work = threading.Event(), Work()
        self.leading = in_background(
            self.election.lead, self.work, self.shutdown, ttl=HOUR, on_overrun=id
        )
        self.held, self.stop = self.work.next_term()
        self.addCleanup(self.work.may_return.release, 2)
        self.addCleanup(self.shutdown.set)

    def leave(self, seconds):
        leave(self.held, seconds)

    def lock(self, key):
        return self.cluster.lock(key, HOUR)

    def check_that_a_write_waits(self, held):
        self.assertIsNone(in_background(held.set_value, "confirmed").result(PATIENCE_S))

    def test_no_call_without_a_signal_waits_for_the_cluster(self):
        ticket = self.lock("ticket").detach()
        first, second, third, fourth, block = map(self.lock, "abcde")
        with silence(self.cluster):
            calls = [in_background(first.release)]
            await_true("the release", lambda: self.driver.holder.calls.open)
            self.shutdown.set()
            self.leave(HOUR / 4)
            calls += [
                in_background(second.hand_over, "heir"),
                in_background(third.set_value, "late"),
                in_background(third.renew, HOUR),
                in_background(fourth.detach),
                in_background(self.election.proclaim, self.held, "address"),
                in_background(self.cluster.adopt, ticket),
            ]
            for call in calls:
                with self.assertRaisesRegex(cachalot.OutcomeUnknown, f"{KEY}.*in danger"):
                    call.result(PATIENCE_S)
            with self.assertRaisesRegex(cachalot.Unavailable, "in danger"):
                in_background(self.cluster.get, "a").result(PATIENCE_S)
            in_background(block.__enter__().__exit__, None, None, None).result(PATIENCE_S)
        self.leave(HOUR)
        await_true("the releases", lambda: not any(map(self.cluster.locks, "abd")))
        self.assertEqual(self.cluster.get("c").value, b"late")

    def test_the_rule_holds_only_while_the_term_is_in_danger(self):
        inner = self.lock("inner")
        self.shutdown.set()
        self.assertTrue(self.work.was_stopped())
        self.check_that_a_write_waits(inner)
        for seconds in HOUR, 0:
            self.leave(HOUR / 4)
            self.assertRaises(cachalot.OutcomeUnknown, inner.set_value, "unconfirmed")
            self.leave(seconds)
            self.check_that_a_write_waits(inner)

    def test_calls_wait_while_a_revoked_leadership_runs_out(self):
        inner = self.lock("inner")
        self.cluster.revoke(KEY, "enough")
        self.assertTrue(self.work.was_stopped())
        self.leave(HOUR / 4)
        self.check_that_a_write_waits(inner)

    def test_the_rule_ends_with_the_work(self):
        inner = self.lock("inner")
        self.shutdown.set()
        self.leave(HOUR / 4)
        self.assertRaises(cachalot.OutcomeUnknown, inner.set_value, "unconfirmed")
        self.work.may_return.release()
        self.leading.result(PATIENCE_S)
        self.check_that_a_write_waits(inner)


class WithAsyncio(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.cluster = await self.enterAsyncContext(cachalot.testing.Cluster())
        self.election = self.cluster.election("boss")
        self.events, self.may_return = asyncio.Queue(), asyncio.Event()

    async def work(self, held, stop):
        self.events.put_nowait(stop)
        await asyncio.wait_for(stop.wait(), PATIENCE_S)
        self.events.put_nowait("stopped")
        await asyncio.wait_for(self.may_return.wait(), PATIENCE_S)

    async def next_event(self):
        return await asyncio.wait_for(self.events.get(), PATIENCE_S)

    async def test_it_campaigns_again_until_the_shutdown(self):
        self.may_return.set()
        leading = asyncio.create_task(self.election.lead(self.work, shutdown := asyncio.Event()))
        stop = await self.next_event()
        with self.assertLogs("cachalot"):
            self.cluster.lose(KEY)
            self.assertTrue(stop.is_set())
            self.assertEqual(await self.next_event(), "stopped")
            self.assertFalse((await self.next_event()).is_set())
        shutdown.set()
        await asyncio.wait_for(leading, PATIENCE_S)
        self.assertIsNone(await self.election.leader())

    async def test_a_cancellation_after_a_loss_is_no_error_of_the_work(self):
        async def cancelled_acquire(stop):
            await self.cluster.lock("step", cancel=stop)

        async def cancelled_task(stop):
            (step := asyncio.create_task(asyncio.sleep(HOUR))).cancel()
            await step

        async def work(held, stop):
            if steps:
                self.cluster.lose(KEY)
                await steps.pop()(stop)
                self.fail("the step was not cancelled")

        steps = [cancelled_acquire, cancelled_task]
        with self.assertLogs("cachalot") as logs:
            await asyncio.wait_for(self.election.lead(work), PATIENCE_S)
        self.assertEqual(sum("work, and campaigns again" in line for line in logs.output), 2)
        self.assertNotIn("Traceback", "".join(logs.output))

    async def test_a_cancelled_task_resigns_after_the_work(self):
        leading = asyncio.create_task(self.election.lead(self.work))
        await self.next_event()
        leading.cancel()
        self.assertEqual(await self.next_event(), "stopped")
        leading.cancel()
        self.assertIsNotNone(await self.election.leader())
        self.may_return.set()
        await asyncio.wait([leading], timeout=PATIENCE_S)
        self.assertTrue(leading.cancelled())
        self.assertIsNone(await self.election.leader())

    async def test_a_drain_awaits_the_work(self):
        leading = asyncio.create_task(self.election.lead(self.work))
        await self.next_event()
        draining = asyncio.create_task(self.cluster.drain(PATIENCE_S))
        self.assertEqual(await self.next_event(), "stopped")
        self.assertIsNotNone(await self.election.leader())
        self.may_return.set()
        self.assertEqual(await asyncio.gather(leading, draining), [None, []])

    async def test_a_danger_ends_the_acquire_and_the_release_of_the_work(self):
        async def work(held, stop):
            inner = await self.cluster.lock("inner")
            with silence(self.cluster._client):
                waiting = asyncio.create_task(self.cluster.lock("inner", cancel=stop))
                releasing = asyncio.create_task(inner.release_async())
                await asyncio.sleep(0)
                leave(held, HOUR / 4)
                with self.assertRaises(cachalot.Cancelled):
                    await waiting
                shutdown.set()
                await releasing

        shutdown = asyncio.Event()
        with self.assertRaisesRegex(cachalot.OutcomeUnknown, "in danger"):
            await asyncio.wait_for(self.election.lead(work, shutdown), PATIENCE_S)

    async def test_an_error_of_the_work_is_propagated(self):
        async def work(held, stop):
            raise KeyError

        with self.assertRaises(KeyError):
            await self.election.lead(work)
        self.assertIsNone(await self.election.leader())


class WithAgent(AgentTest):
    def setUp(self):
        super().setUp()
        self.other = self.enterContext(cachalot.connect(self.agent.socket))
        self.lock = f"election/{self.key}"

    def check_that_it_resigns_after_the_work(self, end):
        cluster = self.enterContext(cachalot.connect(self.agent.socket))
        shutdown = threading.Event()
        election = cluster.election(self.key, ttl=3)
        leading = in_background(election.lead, work := Work(), shutdown, on_overrun=print)
        held, _ = work.next_term()
        end(cluster, shutdown)
        self.assertTrue(work.was_stopped())
        lease = held._handle._lease
        deadline = lease.valid_until
        await_true("a renewal", lambda: lease.valid_until > deadline)
        self.other.verify(self.lock, held.token)
        self.assertFalse(leading.done())
        with self.assertNoLogs("cachalot"):
            work.may_return.release()
            leading.result(PATIENCE_S)
        self.assertEqual(self.other.get(self.lock, events=True).events[-1].kind, "released")

    def test_a_shutdown_resigns_after_the_work(self):
        self.check_that_it_resigns_after_the_work(lambda cluster, shutdown: shutdown.set())

    def test_a_close_resigns_after_the_work(self):
        self.check_that_it_resigns_after_the_work(lambda cluster, shutdown: cluster.close())

    def test_a_drain_that_times_out_resigns_after_the_work(self):
        def drain(cluster, shutdown):
            with self.assertLogs("cachalot"):
                self.assertEqual(cluster.drain(0), [self.lock])

        self.check_that_it_resigns_after_the_work(drain)

    def test_it_waits_for_the_first_agent(self):
        folder = type(self.folder)(self.enterContext(make_folder()))
        cluster = self.enterContext(cachalot.connect(folder / "late.sock", timeout=0.2))
        with self.assertLogs("cachalot") as logs:
            leading = in_background(cluster.election("boss").lead, lambda held, stop: None)
            await_true("a retry", lambda: any("is retried" in line for line in logs.output))
            flags = ["--bootstrap", "--voters", "1", "--state-dir", folder / "state"]
            self.enterContext(Agent(folder, "late", *flags))
            self.assertIsNone(leading.result(PATIENCE_S))

    def start_leader(self, before="", work="stop.wait()", after="", ttl=3600):
        process = self.start_program(
            "import atexit, logging, signal, threading\n"
            "shutdown = threading.Event()\n"
            f"{before}\n"
            "def work(held, stop):\n"
            "    print('leading', flush=True)\n"
            f"    {work}\n"
            f"cluster.election(key, ttl={ttl}).lead(work, shutdown)\n"
            f"{after}\n"
        )
        self.assertEqual(process.stdout.readline(), "leading\n")
        return process

    def end_leader(self, process, how):
        process.send_signal(how)
        output, errors = process.communicate(timeout=PATIENCE_S)
        self.assertEqual(self.other.get(self.lock, events=True).events[-1].kind, "released")
        return process.returncode, output, errors

    def test_a_signal_handler_sets_the_shutdown(self):
        handler = "signal.signal(signal.SIGTERM, lambda *_: shutdown.set())"
        process = self.start_leader(handler, after="print(cluster.drain(25))")
        self.assertEqual(self.end_leader(process, signal.SIGTERM), (0, "[]\n", ""))

    def test_a_signal_handler_drains(self):
        process = self.start_leader("signal.signal(signal.SIGTERM, lambda *_: cluster.drain(3600))")
        self.assertEqual(self.end_leader(process, signal.SIGTERM)[0], 0)

    def test_a_signal_handler_exits(self):
        process = self.start_leader("signal.signal(signal.SIGTERM, lambda *_: sys.exit(5))")
        self.assertEqual(self.end_leader(process, signal.SIGTERM), (5, "", ""))

    def test_ctrl_c_resigns(self):
        process = self.start_leader("signal.signal(signal.SIGINT, signal.default_int_handler)")
        self.assertIn("KeyboardInterrupt", self.end_leader(process, signal.SIGINT)[2])

    def test_an_exit_ends_the_process_beside_stuck_work(self):
        self.run_program(
            """
            import threading
            has_begun = threading.Event()
            work = lambda held, stop: (has_begun.set(), threading.Event().wait())
            threading.Thread(target=cluster.election(key).lead, args=[work], daemon=True).start()
            sys.exit(0 if has_begun.wait(60) else 1)
            """
        )

    def overrun(self, process, revokes=True, ends=(70, -signal.SIGKILL)):
        """On a busy machine, the kernel can come before the exit if the lease is short."""
        if revokes:
            self.other.revoke(self.lock, "enough")
        self.assertIn(process.wait(PATIENCE_S), ends)
        self.assertEqual(process.stdout.read(), "")
        return process.stderr.read()

    def test_an_overrun_ends_the_process_without_exit_hooks(self):
        process = self.start_leader("atexit.register(print, 'hook')", "time.sleep(3600)", ttl=10)
        self.assertIn("exit code 70", self.overrun(process, ends=[70]))

    def test_an_overrun_needs_no_gil(self):
        process = self.start_leader("import ctypes", "ctypes.PyDLL(None).sleep(3600)", ttl=2)
        self.overrun(process, revokes=False, ends=[-signal.SIGKILL])

    def test_the_kernel_spares_a_leader_that_is_renewed_or_has_resigned(self):
        process = self.start_leader(work="time.sleep(3.5)", after="time.sleep(3.5)", ttl=3)
        self.assertEqual(process.wait(PATIENCE_S), 0)

    def start_paused_leader(self, before="pass"):
        """Its clock jumps past the validity. That of the kernel does not."""
        jump = "clock._first = lambda read=clock._first: read() + 3600"
        work = f"clock = held._handle._driver.clock; {before}; {jump}; time.sleep(3600)"
        return self.start_leader("from unittest import mock", work)

    def test_an_overrun_after_a_pause_does_not_blame_the_work(self):
        errors = self.overrun(self.start_paused_leader(), revokes=False, ends=[70])
        self.assertIn("paused", errors)
        self.assertNotIn("sooner", errors)

    def test_an_overrun_needs_no_memory(self):
        before = (
            "stop.is_set = cachalot._unpatched.allocate_lock = mock.Mock(side_effect=MemoryError)"
        )
        self.overrun(self.start_paused_leader(before), revokes=False, ends=[70])

    def test_an_overrun_needs_neither_the_log_nor_the_clients_thread(self):
        work = "logging.lastResort.acquire(); cluster._driver().post(None); time.sleep(3600)"
        self.assertEqual(self.overrun(self.start_leader(work=work, ttl=2), revokes=False), "")

    def test_an_overrun_needs_no_event_loop(self):
        process = self.start_program(
            """
            import asyncio
            async def work(held, stop):
                print("leading", flush=True)
                time.sleep(3600)
            asyncio.run(cluster.election(key, ttl=2).lead_async(work))
            """
        )
        self.assertEqual(process.stdout.readline(), "leading\n")
        self.overrun(process)

    def test_greenlets_lead_drain_and_await_a_loss(self):
        program = """if True:
            from gevent import monkey; monkey.patch_all()
            import cachalot.testing, gevent, gevent.queue
            cluster, terms = cachalot.testing.Cluster(), gevent.queue.Queue()
            work = lambda held, stop: (terms.put(held), stop.wait())
            leading = gevent.spawn(cluster.election("boss").lead, work)
            first = terms.get()
            gevent.spawn(cluster.revoke, first.key, "enough")
            print(first.lost.wait(), terms.get().token > first.token)
            print(cluster.drain(3600), leading.get())
            """
        result = subprocess.run(
            [sys.executable, "-c", program], capture_output=True, text=True, timeout=PATIENCE_S
        )
        self.assertEqual(result.stdout, "True True\n[] None\n", result.stderr)


if __name__ == "__main__":
    unittest.main()
