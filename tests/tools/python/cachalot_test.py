"""The Python package, as a member beside a real agent."""

import json
import pathlib
import signal
import tempfile
import threading
import unittest
import unittest.mock

import cachalot
from tests.tools.python import agents


class Agent(agents.Agent):
    def command(self, *words):
        return [self.program, *words, "--agent", self.socket]


class PackageTest(unittest.TestCase):
    agent: Agent
    cluster: cachalot.Member

    @classmethod
    def setUpClass(cls) -> None:
        # The path of a socket must be short.
        folder = tempfile.TemporaryDirectory(dir="/tmp")
        cls.addClassCleanup(folder.cleanup)
        cls.agent = Agent(pathlib.Path(folder.name), "agent", "--state-dir", f"{folder.name}/state")
        cls.agent.await_grants()
        cls.cluster = cachalot.Member("127.0.0.1:0", seeds=[cls.agent.address])
        cls.cluster.connect(timeout=30)

    @classmethod
    def tearDownClass(cls) -> None:
        cls.cluster.close()
        cls.agent.end()

    def test_several_keys_come_with_their_values(self) -> None:
        with self.cluster.lock("from", also={"to": "exclusive"}) as held:
            held.set_value(b"a\0b", key="to", stays=True)
            self.cluster.verify("to", held.token)
            self.assertFalse(held.hand_over("nobody"))
        with self.assertRaises(cachalot.LockLost):
            self.cluster.verify("to", held.token)
        self.assertEqual(self.agent.run("value", "to").stdout, "a\0b")
        with self.cluster.lock("from", also={"to": "shared"}) as held:
            self.assertEqual((held.value(), held.value("to")), (b"", b"a\0b"))
        with self.assertRaisesRegex(cachalot.Error, "delay"):
            self.cluster.lock("from", delay=61)

    def test_a_cached_lock_is_taken_again_until_another_wants_it(self) -> None:
        with self.cluster.lock("cached", cache=True) as first:
            pass
        with self.cluster.lock("cached", cache=True) as second:
            self.assertEqual(second.token, first.token + 1)
        other = self.agent.run("lock", "cached", "--wait=5s", "--print-token")
        self.assertGreater(int(other.stdout), second.token)

    def test_a_block_holds_the_lock(self) -> None:
        with self.cluster.lock("block", ttl=30, owner="python") as held:
            self.assertGreater(held.remaining, 0)
            refused = self.agent.run("try", "block")
            self.assertIn("python", refused.stdout + refused.stderr)
            token = held.token
        self.assertEqual(held.remaining, 0)
        with self.cluster.lock("block") as held:
            self.assertGreater(held.token, token)

    def test_a_lock_of_another_is_waited_for(self) -> None:
        taken = self.agent.run("lock", "waited", "--ttl", "1h", "--json")
        self.assertEqual(taken.returncode, 0, taken.stderr)
        token = json.loads(taken.stdout)["token"]
        with self.assertRaises(cachalot.AlreadyHeld):
            self.cluster.lock("waited", wait=0)
        with self.assertRaises(cachalot.NotGrantedInTime):
            self.cluster.lock("waited", wait=0.05)
        released = threading.Timer(
            0.05, self.agent.run, ["release", "waited", "--token", token]
        )
        released.start()
        with self.cluster.lock("waited", wait=30) as held:
            self.assertGreater(held.token, int(token))
        released.join()

    def test_readers_share_a_lock(self) -> None:
        with self.cluster.lock("read", mode="shared") as first:
            with self.cluster.lock("read", mode="shared", wait=0) as second:
                self.assertGreater(second.token, first.token)
            with self.assertRaises(cachalot.AlreadyHeld):
                self.cluster.lock("read", wait=0)
        with self.assertRaisesRegex(cachalot.Error, "not a mode"):
            self.cluster.lock("read", mode="mine")

    def test_permits_are_for_so_many(self) -> None:
        with self.cluster.lock("pool", permits=3, takes=2):
            with self.cluster.lock("pool", permits=3, wait=0):
                with self.assertRaises(cachalot.AlreadyHeld):
                    self.cluster.lock("pool", permits=3, wait=0)

    def test_a_reader_becomes_a_writer(self) -> None:
        with self.cluster.lock("page", mode="shared") as reads:
            with self.assertRaises(cachalot.AlreadyHeld):
                self.cluster.lock("page", wait=0)
            with self.cluster.lock("page", holding=[reads]) as writes:
                self.assertGreater(writes.token, reads.token)
                self.assertGreater(reads.remaining, 0)

    def test_a_deadlock_is_raised(self) -> None:
        left = self.cluster.lock("left")
        right = self.cluster.lock("right")
        refused = []

        def take(own: cachalot.Lock, other: str) -> None:
            with own:
                try:
                    self.cluster.lock(other, wait=30, holding=[own]).release()
                except cachalot.Deadlock as error:
                    refused.append(str(error))

        thread = threading.Thread(target=take, args=[left, "right"])
        thread.start()
        take(right, "left")
        thread.join()
        # Whoever came second: the other one is granted what he gives up.
        self.assertEqual(len(refused), 1)
        self.assertIn("who waits for", refused[0])

    def test_waiting_can_be_ended(self) -> None:
        with self.cluster.lock("ended"):
            cancel = threading.Event()
            threading.Timer(0.05, cancel.set).start()
            with self.assertRaises(cachalot.Cancelled):
                self.cluster.lock("ended", cancel=cancel)
            threading.Timer(
                0.05, signal.raise_signal, [signal.SIGINT]
            ).start()
            with self.assertRaises(KeyboardInterrupt):
                self.cluster.lock("ended")
        with self.cluster.lock("ended", wait=10):
            pass

    def test_a_lock_that_comes_with_an_interrupt_is_given_back(self) -> None:
        library = cachalot._library.C
        real = library.cachalot_call_wait

        def wait(call, timeout, is_done, handle):  # type: ignore
            status = real(call, 30_000, is_done, handle)
            signal.raise_signal(signal.SIGINT)
            return status

        with unittest.mock.patch.object(library, "cachalot_call_wait", wait):
            with self.assertRaises(KeyboardInterrupt):
                self.cluster.lock("interrupted")
        with self.cluster.lock("interrupted", wait=5):
            pass

    def test_a_lock_keeps_its_member(self) -> None:
        seeds = [self.agent.address]
        with cachalot.Member("127.0.0.1:0", seeds=seeds).lock("kept") as held:
            self.assertGreater(held.remaining, 0)

    def test_an_interrupt_at_any_moment_leaves_nothing_locked(self) -> None:
        def interrupt(number: int, frame: object) -> None:
            raise InterruptedError

        before = signal.signal(signal.SIGALRM, interrupt)
        try:
            for i in range(400):
                try:
                    signal.setitimer(signal.ITIMER_REAL, 1e-5 * (1 + i))
                    self.cluster.lock("alarm", ttl=3600).release()
                    signal.setitimer(signal.ITIMER_REAL, 0)
                except InterruptedError:
                    pass
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
            signal.signal(signal.SIGALRM, before)
        with self.cluster.lock("alarm", wait=30):
            pass

    def test_threads_may_look_at_a_lock_that_is_released(self) -> None:
        held = [self.cluster.lock("looked-at")]
        is_over = threading.Event()

        def look() -> None:
            while not is_over.is_set():
                held[0].remaining

        thread = threading.Thread(target=look)
        thread.start()
        for _ in range(300):
            with held[0]:
                pass
            held[0] = self.cluster.lock("looked-at")
        is_over.set()
        thread.join()
        held[0].release()

    def test_a_member_can_be_closed_while_others_wait(self) -> None:
        member = cachalot.Member("127.0.0.1:0", seeds=[self.agent.address])
        errors = []

        def wait() -> None:
            try:
                member.lock("waits-for-ever")
            except cachalot.Error as error:
                errors.append(str(error))

        with self.cluster.lock("waits-for-ever"):
            thread = threading.Thread(target=wait)
            thread.start()
            while "1" not in self.agent.run(
                "locks", "--prefix", "waits-for-ever", "--json"
            ).stdout.partition('"waiters":')[2][:2]:
                pass
            member.close()
            thread.join(timeout=30)
        self.assertEqual(len(errors), 1)

    def test_connecting_can_be_interrupted(self) -> None:
        lonely = cachalot.Member("127.0.0.1:0", seeds=["127.0.0.1:1"])
        threading.Timer(0.05, signal.raise_signal, [signal.SIGINT]).start()
        with self.assertRaises(KeyboardInterrupt):
            lonely.connect()
        with self.assertRaisesRegex(cachalot.NotGrantedInTime, "127.0.0.1:1"):
            lonely.connect(timeout=0.15)
        lonely.close()

    def test_a_loss_is_raised_at_the_end_of_the_block(self) -> None:
        with self.assertRaisesRegex(cachalot.LockLost, "revoked"):
            with self.cluster.lock("lost") as held:
                taken = self.agent.run(
                    "release", "lost", "--force", "--reason", "wanted"
                )
                self.assertEqual(taken.returncode, 0, taken.stderr)
                while held.remaining:
                    pass

    def test_a_block_that_outlasts_its_lease_fails(self) -> None:
        with self.assertRaisesRegex(cachalot.LockLost, "expired"):
            with self.cluster.lock("alone", ttl=0.1, renew=False) as held:
                while held.remaining > 0:
                    pass
        with self.assertRaises(cachalot.LockLost):
            held.renew()

    def test_errors_say_what_is_wrong(self) -> None:
        with self.assertRaisesRegex(cachalot.Error, "bind address"):
            cachalot.Member("nowhere", seeds=["127.0.0.1:1"])
        with self.assertRaisesRegex(cachalot.Error, "key"):
            self.cluster.lock("")
        with self.assertRaisesRegex(cachalot.Error, "`permits` is not set"):
            self.cluster.lock("k", takes=2)
        forever = float("inf")
        for wrong in ({"permits": 2**32 + 1}, {"wait": -1}, {"ttl": forever}):
            with self.assertRaises(ValueError):
                self.cluster.lock("k", **wrong)
        self.cluster.lock("k", wait=forever).release()


if __name__ == "__main__":
    unittest.main(verbosity=2)
