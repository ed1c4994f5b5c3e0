"""No block runs without its lock, and the package needs nothing that only Linux has."""

import _thread
import asyncio
import base64
import concurrent.futures
import contextlib
import os
import pickle
import signal
import unittest

import cachalot
import cachalot.testing
from tests.released.survey import PATIENCE_S, await_true, free_address, output_of
from tests.tools.python.agents import PROGRAM, Agent, AgentTest


class Blocks(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(cachalot.testing.Cluster())

    def test_a_block_that_outlasts_its_task_is_warned_of_a_loss(self):
        async def body(said):
            async with contextlib.AsyncExitStack() as stack:
                lock = self.cluster.lock_async("task", raise_on_loss=True)
                await asyncio.gather(stack.enter_async_context(lock))
                self.cluster.revoke("task", "enough")
                await asyncio.to_thread(await_true, "two warnings", lambda: len(said.output) > 1)

        with self.assertLogs("cachalot", "WARNING") as said, self.assertRaises(cachalot.LockLost):
            asyncio.run(body(said))
        self.assertIn("the task that entered it has ended", "".join(said.output))

    def test_no_form_of_block_succeeds_after_its_loss(self):
        def block():
            with self.cluster.lock("k"):
                self.cluster.lose("k")

        async def block_async():
            async with self.cluster.lock_async("k"):
                self.cluster.lose("k")

        async def lose_async():
            self.cluster.lose("k")

        def campaign():
            election = self.cluster.election("boss")
            with election.campaign():
                self.cluster.lose(election.key)

        locked = self.cluster.locked("k")
        forms = [block, campaign, locked(lambda: self.cluster.lose("k"))]
        forms += [lambda: asyncio.run(block_async()), lambda: asyncio.run(locked(lose_async)())]
        for form in forms:
            self.assertRaisesRegex(cachalot.LockLost, "expired", form)

    def test_a_block_cannot_exit_with_success_after_its_loss(self):
        for code, error in (None, cachalot.LockLost), (0, cachalot.LockLost), (3, SystemExit):
            with self.assertRaises(error), self.cluster.lock("k"):
                self.cluster.lose("k")
                raise SystemExit(code)

    def test_the_error_of_a_block_outranks_its_loss(self):
        with self.assertRaises(ZeroDivisionError), self.cluster.lock("k"):
            self.cluster.lose("k")
            raise ZeroDivisionError()

    def test_a_lock_serves_one_block(self):
        with self.cluster.lock("k") as held:
            with self.assertRaisesRegex(cachalot.Error, "has been entered"), held:
                self.fail("the inner block has run")
            self.cluster.verify("k", held.token)
        with self.assertRaisesRegex(cachalot.LockLost, "one block"), held:
            self.fail("the second block has run")

    def test_a_lost_lock_cannot_be_entered(self):
        held = self.cluster.lock("k")
        self.cluster.lose("k")
        with self.assertRaisesRegex(cachalot.LockLost, "expired"), held:
            self.fail("the block has run")

    def test_a_timeout_of_none_is_the_default(self):
        with cachalot.connect("/absent/agent.sock", timeout=None) as client:
            self.assertEqual(client._settings.timeout, 10)

    def test_an_awaitable_needs_async_with(self):
        with self.assertRaises((TypeError, AttributeError)), self.cluster.lock_async("k"):
            self.fail("the block has run")

    def test_a_decorator_locks_the_keys_of_an_iterator_in_every_call(self):
        @self.cluster.locked("k", also=(key for key in "ab"))
        def count_holders():
            return [len(self.cluster.get(key).holders) for key in "ab"]

        self.assertEqual([count_holders(), count_holders()], [[1, 1], [1, 1]])

    def test_a_decorator_passes_the_held_locks_of_an_iterator_in_every_call(self):
        with self.cluster.lock("k") as held:
            reenter = self.cluster.locked("k", wait=0, holding=iter([held]))(lambda: True)
            self.assertTrue(reenter() and reenter())

    def test_a_decorated_function_runs_under_its_lock(self):
        @self.cluster.locked(lambda account: f"account/{account}", wait=0)
        def pay(account):
            self.cluster.verify(f"account/{account}", cachalot.current_lock().token)
            return account

        @self.cluster.locked("k")
        async def report():
            await asyncio.sleep(0)
            return self.cluster.get("k").holders[0].token == cachalot.current_lock().token

        self.assertEqual((pay(7), pay.__name__, asyncio.run(report())), (7, "pay", True))
        self.assertEqual(self.cluster.locks(), [])
        self.assertRaisesRegex(cachalot.Error, "decorated", cachalot.current_lock)

    def test_the_decorator_refuses_work_that_would_outlast_the_lock(self):
        def generate():
            yield

        locked = self.cluster.locked("k")
        self.assertRaisesRegex(TypeError, "generator", locked, generate)
        self.assertRaisesRegex(TypeError, "after the release", locked(lambda: asyncio.sleep(0)))
        self.assertRaises(TypeError, self.cluster.locked(generate), 1)
        self.assertRaises(TypeError, self.cluster.locked, "k", wiat=1)

    def test_the_decorator_refuses_every_deferred_body_when_it_is_called(self):
        def generate():
            yield

        async def generate_async():
            yield

        locked = self.cluster.locked("k")
        bodies = [generate, generate_async, lambda: asyncio.sleep(0)]
        bodies += [contextlib.contextmanager(generate)]
        bodies += [contextlib.asynccontextmanager(generate_async)]
        for body in bodies:

            async def coroutine():
                return body()

            for call in (locked(lambda: body()), lambda: asyncio.run(locked(coroutine)())):
                self.assertRaisesRegex(TypeError, "after the release", call)
        self.assertEqual(self.cluster.locks(), [])

    def test_the_decorator_warns_of_a_future_that_is_not_done(self):
        @self.cluster.locked("k")
        async def spawn():
            return asyncio.create_task(asyncio.sleep(PATIENCE_S))

        future = concurrent.futures.Future()
        submit = self.cluster.locked("k")(lambda: future)
        for call in (submit, lambda: asyncio.run(spawn())):
            with self.assertLogs("cachalot", "WARNING"):
                call()
        future.set_result(None)
        with self.assertNoLogs("cachalot"):
            submit()

    def test_a_blocking_wait_in_an_event_loop_is_not_silent(self):
        async def main():
            async with self.cluster.lock("k"):
                with self.assertRaisesRegex(cachalot.Deadlock, "lock_async"):
                    self.cluster.lock("other", also="k", mode="shared")
                with self.assertLogs("cachalot", "WARNING") as logs:
                    self.assertRaises(cachalot.NotGrantedInTime, self.cluster.lock, "k", wait=0.5)
                self.assertIn("blocks the event loop", logs.output[0])

        asyncio.run(main())
        self.cluster.lock("k", wait=PATIENCE_S).release()

    def test_another_scheduler_gets_a_clear_error_and_changes_nothing(self):
        held = self.cluster.lock("k")
        calls = [self.cluster.lock_async("other"), held.set_value_async("v"), held.release_async()]
        for call in (*calls, cachalot.AsyncClient(self.cluster).revoke("k", "why")):
            self.assertRaisesRegex(cachalot.Error, "need asyncio", call.send, None)
        self.assertEqual([(each.key, each.revoked) for each in self.cluster.locks()], [("k", "")])
        self.assertEqual(self.cluster.get("k").value, b"")
        held.release()

    def test_a_malformed_ticket_is_a_value_error(self):
        texts = ["[" * 50_000, "7", "[]", '{"token":"1"}', '{"key":"k"}', '{"key":"","token":"1"}']
        texts += ['{"key":"k","token":%s}' % each for each in ("1e999", "1.5", "true", "{}", "0")]
        for field in ("key", "key_base64", "mode", "also", "owner", "delay", "secret"):
            for value in ("5", "null", "[[]]", '{"a":1}', '[{"key":[]}]', r'"\ud800"'):
                texts.append('{"key":"k","token":"1","%s":%s}' % (field, value))
        tickets = ["cachalot1." + base64.b64encode(each.encode(), b"-_").decode() for each in texts]
        for ticket in [*tickets, None, b"cachalot1.", "cachalot1.é"]:
            with self.subTest(repr(ticket)[:80]):
                self.assertRaisesRegex(ValueError, "not a ticket", self.cluster.adopt, ticket)

    def test_text_of_other_clients_is_escaped_in_errors(self):
        held = self.cluster.lock("k", owner=b"a\x1b\n\xff")
        with self.assertRaises(cachalot.AlreadyHeld) as refusal:
            self.cluster.lock("k", wait=0)
        self.cluster.revoke("k", "b\x1b\n")
        await_true("the revocation", lambda: held.remaining == 0)
        with self.assertRaises(cachalot.LockLost) as loss:
            held.renew()
        self.assertTrue(f"{refusal.exception}{loss.exception}".isprintable())


class Interrupts(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(cachalot.testing.Cluster())

    async def hold_async(self):
        async with self.cluster.lock_async("k", raise_on_loss=True):
            yield

    def test_a_signal_at_the_end_of_a_block_releases_its_lock(self):
        former = signal.signal(signal.SIGUSR2, signal.default_int_handler)
        self.addCleanup(signal.signal, signal.SIGUSR2, former)
        with self.assertRaises(KeyboardInterrupt), self.cluster.lock("k") as held:
            # One call into C makes the signal pending, and then fails.
            list(map(_thread.interrupt_main, [signal.SIGUSR2, None]))
        self.assertEqual(held.remaining, 0)
        self.cluster.lock("k", wait=0).release()

    def test_an_exit_that_is_only_looked_up_releases_nothing(self):
        row = self.cluster.lock("row")
        method = row.__exit__
        row.__enter__()
        del method
        self.assertGreater(row.remaining, 0)

    def test_a_thread_is_not_interrupted_and_is_told_so(self):
        steps = []
        with self.assertLogs("cachalot") as logs, self.assertRaises(cachalot.LockLost):
            with self.cluster.lock("k", raise_on_loss=True) as held:
                self.cluster.revoke("k", "enough")
                held.lost.wait(PATIENCE_S)
                await_true("the log of the loss", lambda: len(logs.output) > 1)
                steps.append("after the loss")
        self.assertEqual(steps, ["after the loss"])
        self.assertIn("interrupts only asyncio and gevent", logs.output[0])

    def test_the_task_that_entered_a_block_is_cancelled(self):
        managed = contextlib.asynccontextmanager(self.hold_async)

        async def main():
            with self.assertRaises(cachalot.LockLost):
                async with contextlib.AsyncExitStack() as stack:
                    await stack.enter_async_context(managed())
                    self.cluster.lose("k")
                    await asyncio.sleep(PATIENCE_S)
                    self.fail("the block goes on")
            steps = self.hold_async()
            await anext(steps)
            self.cluster.lose("k")
            with self.assertRaises(asyncio.CancelledError):
                await asyncio.sleep(PATIENCE_S)
            with self.assertRaises(cachalot.LockLost):
                await anext(steps)

            # The task that entered this one has ended.
            steps = self.hold_async()
            await asyncio.ensure_future(anext(steps))
            self.cluster.lose("k")
            async with self.cluster.lock_async("other"):
                pass
            with self.assertRaises(cachalot.LockLost):
                await anext(steps)

        asyncio.run(main())


def adopt(cluster, ticket):
    with cluster.adopt(ticket) as held:
        return held.value()


class Processes(AgentTest):
    def test_a_used_client_and_a_ticket_pass_to_another_process(self):
        cluster = self.enterContext(cachalot.connect(self.agent.socket))
        held = cluster.lock(self.key)
        held.set_value("mine")
        self.assertRaisesRegex(TypeError, "detach", pickle.dumps, held)
        with concurrent.futures.ProcessPoolExecutor(1) as pool:
            self.assertEqual(pool.submit(adopt, cluster, held.detach()).result(PATIENCE_S), b"mine")
        self.assertRaisesRegex(ValueError, "not a ticket", cluster.adopt, "cachalot1.x")

    def test_a_ticket_outlasts_an_adopter_that_gives_up_and_exits(self):
        cluster = self.enterContext(cachalot.connect(self.agent.socket))
        ticket = cluster.lock(self.key).detach(3600)
        adopter = self.start_program(
            """
            cluster = cachalot.connect(timeout=3)
            cluster.connect()
            print(flush=True)
            cluster.adopt(input())
            """
        )
        adopter.stdout.readline()
        self.agent.freeze()
        try:
            _, errors = adopter.communicate(ticket, PATIENCE_S)
        finally:
            self.agent.thaw()
        self.assertIn("OutcomeUnknown", errors)
        cluster.adopt(ticket).release()

    def test_a_fork_that_bypasses_the_hooks_of_python_can_lock(self):
        self.run_program(
            """
            import ctypes
            cluster.lock(key).release()
            if ctypes.PyDLL(None).fork() == 0:
                cluster.lock(key, wait=30).release()
                os._exit(0)
            print(os.wait()[1])
            """,
            "0\n",
        )

    def test_a_move_does_not_prolong_a_lock(self):
        def holder():
            return self.agent.ask("locks", "--prefix", self.key)["locks"][0]

        flags = ["--state-dir", "", "--vote", "never"]
        first = self.enterContext(Agent(self.folder, "first", *flags, join=self.agent))
        first.await_grants()
        cluster = self.enterContext(cachalot.connect([first.socket, self.agent.socket]))
        with cluster.lock(self.key, 50, renew=False):
            await_true("it to age", lambda: holder()["lease_remaining_ms"] < 48_500)
            first.end(signal.SIGKILL)
            await_true("the move", lambda: "hub" in holder().values())
            self.assertLess(holder()["lease_remaining_ms"], 49_500)


HIDE = """
import os, select, _socket, sys, time
names = os.environ["HIDDEN"].split()
for module in (os, select, _socket, time):
    for name in names:
        if hasattr(module, name):
            delattr(module, name)
for name in ("pwd", "grp", "fcntl", "resource"):
    if name in names:
        sys.modules[name] = None
"""
LINUX = "CLOCK_BOOTTIME SO_PEERCRED TCP_USER_TIMEOUT TCP_KEEPIDLE epoll eventfd pidfd_open pipe2"
UNIX = """AF_UNIX SCM_RIGHTS socketpair poll fork register_at_fork geteuid getuid clock_gettime
clock_gettime_ns CLOCK_MONOTONIC CLOCK_MONOTONIC_RAW pwd grp fcntl resource"""


class OtherSystems(AgentTest):
    @classmethod
    def agent_flags(cls):
        for words in (["ca"], ["node", "hub"], ["client", "web"]):
            output_of(PROGRAM, "cert", *words, "--dir", cls.folder)
        cls.address = free_address()
        files = {"cert": "hub.pem", "key": "hub.key", "ca": "ca.pem"}
        flags = [f"--{flag}={cls.folder / file}" for flag, file in files.items()]
        return ["--state-dir", cls.folder / "state", f"--clients={cls.address}", *flags]

    def test_tls_and_the_test_cluster_work_without_what_macos_or_windows_lacks(self):
        (self.folder / "sitecustomize.py").write_text(HIDE)
        for hidden in (LINUX, f"{LINUX} {UNIX}"):
            self.run_program(
                """
                import cachalot.testing
                assert not hasattr(time, "CLOCK_BOOTTIME")
                for each in (cluster, cachalot.testing.Cluster()):
                    with each.lock(key) as held:
                        held.renew()
                        print(0 < held.remaining <= 30)
                """,
                "True\nTrue\n",
                HIDDEN=hidden,
                PYTHONPATH=f"{self.folder}:{os.environ['PYTHONPATH']}",
                CACHALOT_AGENT=self.address,
                CACHALOT_CLIENT_CERT=self.folder / "web.pem",
                CACHALOT_CLIENT_KEY=self.folder / "web.key",
                CACHALOT_CLIENT_CA=self.folder / "ca.pem",
            )


if __name__ == "__main__":
    unittest.main(verbosity=2)
