"""What a Member has in common with a Client: lead(), drain() and `lost`."""

import asyncio
import concurrent.futures
import pathlib
import queue
import sys
import tempfile
import threading
import unittest
import unittest.mock

import cachalot
from cachalot import _native
from tests.released.survey import PATIENCE_S, await_true, free_address, output_of
from tests.runner.needs import skip_without
from tests.tools.python import agents


class MemberTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # The path of a socket must be short.
        folder = tempfile.TemporaryDirectory(dir="/tmp")
        cls.addClassCleanup(folder.cleanup)
        flags = ["--state-dir", f"{folder.name}/state", "--voters", "1"]
        cls.agent = agents.Agent(pathlib.Path(folder.name), "agent", *flags)
        cls.addClassCleanup(cls.agent.end)
        cls.agent.await_grants()

    def setUp(self):
        self.key = self.id().rpartition(".")[2]
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        self.client = self.enterContext(cachalot.connect(self.agent.socket))
        self.member = cachalot.Member("127.0.0.1:0", seeds=[self.agent.address])
        self.addCleanup(self.member.close)
        self.member.connect(timeout=PATIENCE_S)

    def test_blank_founders_bootstrap_on_init(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        addresses = {name: free_address() for name in ["ann", "bob"]}

        def start(name):
            member = cachalot.Member(addresses[name], addresses.values(), name=name,
                                     founders=addresses, data_dir=f"{folder}/{name}")
            self.addCleanup(member.close)
            return member

        ann = start("ann")
        with self.assertRaisesRegex(cachalot.NotGrantedInTime, "cachalot init"):
            ann.connect(timeout=0.1)
        with self.assertRaisesRegex(cachalot.NotGrantedInTime, "missing: bob"):
            ann.init(timeout=0.1)
        start("bob").init(timeout=PATIENCE_S)
        ann.lock(self.key, wait=PATIENCE_S).release()

    def test_a_founder_on_loopback_keeps_its_values_without_a_setting(self):
        skip_without(self, "user-namespaces")
        program = f"""if True:
            import cachalot
            with cachalot.Member("{(address := free_address())}", "{address}") as member:
                with member.lock("count", wait={PATIENCE_S}) as held:
                    print(held.value())
                    held.set_value("kept", stays=True)"""
        twice = 'mount -t tmpfs none /var/lib && "$@" && "$@"'
        output = output_of("unshare", "-rm", "sh", "-c", twice, "-", sys.executable, "-c", program)
        self.assertEqual(["kept" in line for line in output.splitlines()], [False, True])

    def test_a_member_beyond_loopback_needs_a_key(self):
        with self.assertRaisesRegex(cachalot.Error, "key_file"):
            cachalot.Member("0.0.0.0:0", seeds=[self.agent.address])

    def revoke(self, key):
        result = self.agent.run("release", key, "--force", "--reason", "test")
        self.assertEqual(result.returncode, 0, result.stderr)

    def await_waiter(self, key):
        await_true("a waiter", lambda: self.client.get(key).waiters)

    def test_lost_and_on_loss_report_a_loss(self):
        told = queue.Queue()
        held = self.member.lock(self.key, 2, on_loss=told.put)
        self.assertFalse(held.lost.is_set())
        self.revoke(self.key)
        self.assertTrue(held.lost.wait(PATIENCE_S))
        self.assertIs(told.get(timeout=PATIENCE_S), held)

    def test_a_task_can_await_a_loss(self):
        async def hold():
            held = await self.member.lock_async(self.key, 2)
            self.revoke(self.key)
            await asyncio.wait_for(held.lost, PATIENCE_S)
            return held.remaining

        self.assertEqual(asyncio.run(hold()), 0)

    def test_the_end_of_an_async_block_frees_a_revoked_lock(self):
        member = cachalot.Member("127.0.0.1:0", seeds=[self.agent.address], session_ttl=600)
        self.addCleanup(member.close)

        async def hold():
            with self.assertRaisesRegex(cachalot.LockLost, "revoked"):
                async with member.lock_async(self.key, 600) as held:
                    self.revoke(self.key)
                    await held.lost
            self.client.lock(self.key, wait=20).release()

        asyncio.run(asyncio.wait_for(hold(), PATIENCE_S))

    def test_a_release_is_no_loss(self):
        with self.member.lock(self.key) as held:
            lost = held.lost
        self.assertFalse(lost.is_set())

    def test_lead_campaigns_again_after_a_loss_and_ends_with_a_drain(self):
        election, terms = self.member.election(self.key, ttl=3), queue.Queue()

        def work(held, stop):
            terms.put(held.token)
            self.assertTrue(stop.wait(PATIENCE_S))

        leading = self.pool.submit(election.lead, work)
        first = terms.get(timeout=PATIENCE_S)
        self.revoke(election.key)
        self.assertGreater(terms.get(timeout=PATIENCE_S), first)
        self.assertEqual(self.member.drain(PATIENCE_S), [])
        leading.result(PATIENCE_S)
        self.assertFalse(self.client.get(election.key).holders)

    def test_lead_async_runs_the_work_under_the_leadership(self):
        election, seen = self.member.election(self.key, label="me"), []

        async def work(held, _):
            seen.append(self.client.election(self.key).leader() == (held.token, "me", b""))

        asyncio.run(asyncio.wait_for(election.lead_async(work), PATIENCE_S))
        self.assertEqual(seen, [True])
        self.assertFalse(self.client.get(election.key).holders)

    def test_a_drain_ends_waits_and_serves_holders_until_their_release(self):
        with self.client.lock(taken := self.key + "/taken"), self.member.lock(self.key) as held:
            waiting = self.pool.submit(self.member.lock, taken)
            self.await_waiter(taken)
            draining = self.pool.submit(self.member.drain, PATIENCE_S)
            self.assertRaises(cachalot.Closed, waiting.result, PATIENCE_S)
            new = self.pool.submit(self.member.lock, self.key + "/new")
            self.assertRaises(cachalot.Closed, new.result, PATIENCE_S)
            with self.member.lock(self.key + "/further"):
                held.set_value(b"done", stays=True)
            self.assertFalse(held.lost.is_set() or draining.done())
        self.assertEqual(draining.result(PATIENCE_S), [])
        self.assertEqual(self.client.get(self.key).value, b"done")

    def test_a_drain_that_times_out_tells_the_holder_and_keeps_its_lock(self):
        held = self.member.lock(self.key, 600)
        with self.assertLogs("cachalot", "WARNING"):
            self.assertEqual(asyncio.run(self.member.drain_async(0)), [self.key])
        self.assertTrue(held.lost.is_set())
        self.assertRaises(cachalot.AlreadyHeld, self.client.lock, self.key, wait=0)
        self.assertRaises(cachalot.LockLost, held.release)
        self.client.lock(self.key, wait=PATIENCE_S).release()

    def test_waiters_do_not_poll(self):
        look = _native.MemberAttempt._look

        async def wait():
            async with self.member.lock_async(self.key):
                pass

        with unittest.mock.patch.object(
            _native.MemberAttempt, "_look", autospec=True, side_effect=look
        ) as looks:
            with self.client.lock(self.key):
                waiting = self.pool.submit(asyncio.run, wait())
                self.await_waiter(self.key)
                before = looks.call_count
                # Only time without a look can show it.
                self.assertFalse(threading.Event().wait(0.5) or waiting.done())
                self.assertLessEqual(looks.call_count - before, 1)
            waiting.result(PATIENCE_S)


if __name__ == "__main__":
    unittest.main()
