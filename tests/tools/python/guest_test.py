"""The Python package in programs that exit, fork, or run other schedulers."""

import os
import pathlib
import subprocess
import sys
import tempfile
import textwrap
import unittest

from tests.released.survey import PATIENCE_S, Agent, await_true

PRELUDE = """
import contextlib, os, subprocess, sys, time

def join(**options):
    import cachalot
    return cachalot.Member("127.0.0.1:0", os.environ["SEED"], session_ttl=600, **options)

@contextlib.contextmanager
def loss():
    import cachalot
    try:
        yield
    except cachalot.LockLost:
        return
    sys.exit("the block has succeeded")

def revoke(key):
    words = [os.environ["CACHALOT_PROGRAM"], "release", key, "--force", "--reason", "test"]
    subprocess.run(words, check=True, stdout=subprocess.DEVNULL)
"""


class GuestTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        flags = ["--state-dir", self.folder / "state", "--voters", "1"]
        program = os.path.abspath(os.environ["CACHALOT_PROGRAM"])
        self.agent = self.enterContext(Agent(program, self.folder, "agent", *flags))
        self.agent.await_grants()

    def run_program(self, text, expected=""):
        result = subprocess.run(
            [sys.executable, "-c", PRELUDE + textwrap.dedent(text), self.folder],
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
            env=os.environ | {"SEED": self.agent.address, "CACHALOT_AGENT": self.agent.socket},
        )
        self.assertEqual((result.returncode, result.stdout), (0, expected), result.stderr)
        self.assertNotIn("Traceback", result.stderr)
        return result.stderr

    def assert_has_left(self):
        self.assertEqual(self.agent.run("try", "k").returncode, 0)
        await_true("its departure", lambda: len(self.agent.ask("members")["members"]) == 1)

    def test_a_member_leaves_at_exit(self):
        said = self.run_program('member = join(); held = member.lock("k")')
        self.assertEqual(said, "")
        self.assert_has_left()

    def test_a_member_outlives_exit_handlers_that_precede_the_import(self):
        self.run_program(
            """
            import atexit
            atexit.register(lambda: print(held.remaining > 0, held.release()))
            held = join().lock("k")
            """,
            "True None\n",
        )
        self.assert_has_left()

    def test_a_member_that_is_dropped_leaves(self):
        # The log thread may hold the last reference, so the program waits for the departure.
        self.run_program(
            """
            join().lock("k")
            words = [os.environ["CACHALOT_PROGRAM"], "members", "--json"]
            while subprocess.check_output(words).count(b'"address"') > 1:
                pass
            os._exit(0)
            """
        )
        self.assert_has_left()

    def test_a_member_leaves_at_the_end_of_a_worker_process(self):
        self.run_program(
            """
            import multiprocessing
            def work():
                global held
                held = join().lock("k")
            worker = multiprocessing.Process(target=work)
            worker.start()
            worker.join()
            """
        )
        self.assert_has_left()

    def test_the_lock_of_a_daemon_thread_does_not_pass_on_at_exit(self):
        self.run_program(
            """
            import threading
            member, is_held = join(), threading.Event()
            def work():
                with member.lock("k", 600):
                    is_held.set()
                    time.sleep(600)
            threading.Thread(target=work, daemon=True).start()
            is_held.wait()
            """
        )
        self.assertEqual(self.agent.run("try", "k").returncode, 1)

    def test_a_lock_outside_a_block_does_not_pass_on_at_exit_while_a_daemon_thread_runs(self):
        self.run_program(
            """
            import threading
            held = join().lock("k", 600)
            threading.Thread(target=time.sleep, args=[600], daemon=True).start()
            """
        )
        self.assertEqual(self.agent.run("try", "k").returncode, 1)

    def test_the_close_of_a_member_keeps_the_lock_of_its_caller(self):
        self.run_program(
            """
            member = join()
            with member.lock("k", 600) as held:
                member.close()
                words = [os.environ["CACHALOT_PROGRAM"], "try", "k"]
                print(held.remaining, subprocess.run(words, capture_output=True).returncode)
                sys.exit(0)
            """,
            "0 1\n",
        )

    def test_a_member_leaves_only_after_the_block_of_another_thread(self):
        said = self.run_program(
            """
            import cachalot, threading
            is_held = threading.Event()
            def work():
                try:
                    with member.lock("k", 600) as held:
                        is_held.set()
                        while held.remaining:
                            time.sleep(0.01)
                        words = [os.environ["CACHALOT_PROGRAM"], "try", "k"]
                        print(subprocess.run(words, capture_output=True).returncode)
                except cachalot.LockLost as error:
                    print(error)
            with join() as member:
                threading.Thread(target=work).start()
                is_held.wait()
            """,
            "1\nclosed\n",
        )
        self.assertIn("waits for the blocks of these locks to end: 'k'", said)
        self.assert_has_left()

    def test_a_block_keeps_its_lock_beyond_the_end_of_its_member(self):
        self.run_program(
            """
            import threading
            def work():
                with loss(), member.lock(end, 1) as held:
                    is_held.set()
                    has_ended.wait()
                    words = [os.environ["CACHALOT_PROGRAM"], "run", end, "--wait=2s", "--", "true"]
                    print(held.remaining, subprocess.run(words, capture_output=True).returncode > 0)
            for end in "leave", "close":
                member, is_held, has_ended = join(), threading.Event(), threading.Event()
                worker = threading.Thread(target=work)
                worker.start()
                is_held.wait()
                getattr(member, end)()
                has_ended.set()
                worker.join()
            """,
            "0 True\n0 True\n",
        )
        await_true("one departure", lambda: len(self.agent.ask("members")["members"]) <= 2)

    def test_a_member_that_ends_within_a_block_leaves_after_it(self):
        self.run_program(
            """
            import cachalot, signal
            def run(*words):
                return subprocess.run([os.environ["CACHALOT_PROGRAM"], *words], capture_output=True)
            for end in "leave", "shutdown":
                with join() as member:
                    signal.signal(signal.SIGTERM, lambda *_: getattr(member, end)())
                    with loss(), member.lock(end, 600) as held:
                        signal.raise_signal(signal.SIGTERM)
                        member.shutdown()
                        try:
                            member.lock("other")
                        except cachalot.Error:
                            print(held.remaining, run("try", end).returncode)
                    print(run("try", end).returncode)
            """,
            "0 1\n0\n" * 2,
        )
        self.assert_has_left()

    def test_a_member_that_ends_within_a_block_stops_that_block(self):
        self.run_program(
            """
            import cachalot, signal
            signal.signal(signal.SIGTERM, lambda *_: member.shutdown())
            for name, use in {
                "end": lambda: None,
                "write": lambda: held.set_value("v"),
                "renewal": lambda: held.renew(),
            }.items():
                try:
                    with join() as member:
                        with member.lock("k", 600) as held:
                            signal.raise_signal(signal.SIGTERM)
                            use()
                            print(name, "went on")
                except cachalot.LockLost as error:
                    print(name, error)
            """,
            "end went on\nend left\nwrite left\nrenewal left\n",
        )
        self.assert_has_left()

    def test_a_member_that_leaves_does_not_fail_a_block_that_has_released(self):
        self.run_program(
            """
            member = join()
            with member.lock("k") as held:
                held.release()
                member.leave()
            """
        )
        self.assert_has_left()

    def test_a_child_of_fork_cannot_leave_within_an_inherited_block(self):
        self.run_program(
            """
            import cachalot
            member = join()
            with member.lock("k"):
                if os.fork() == 0:
                    try:
                        member.leave()
                    except cachalot.Error:
                        print("refused", flush=True)
                    os._exit(0)
                os.wait()
            """,
            "refused\n",
        )

    def test_a_member_leaves_after_a_block_whose_lock_was_revoked(self):
        self.run_program(
            """
            member = join()
            with loss(), member.lock("k", 600) as held:
                revoke("k")
                while held.remaining > 0:
                    time.sleep(0.01)
                member.leave()
            """
        )
        self.assert_has_left()

    def test_a_member_that_leaves_after_its_block_gives_up_its_place(self):
        self.run_program(
            """
            member = join(data_dir=sys.argv[1] + "/data")
            with loss(), member.lock("k", 600):
                member.leave()
            """
        )
        self.assert_has_left()

    def test_a_member_whose_last_block_never_ends_leaves_at_exit(self):
        self.run_program(
            """
            with join() as member:
                held = member.lock("k", 600).__enter__()
            """
        )
        self.assert_has_left()

    def test_an_async_block_ends_while_the_default_executor_waits_for_its_lock(self):
        self.run_program(
            """
            import asyncio, concurrent.futures
            member = join()
            async def main():
                loop = asyncio.get_running_loop()
                loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(1))
                async with member.lock_async("k") as held:
                    waiter = loop.run_in_executor(None, member.lock, "k")
                    await held.set_value_async("v")
                print((await waiter).value())
            asyncio.run(main())
            """,
            "b'v'\n",
        )

    def test_an_async_block_needs_no_main_thread_and_leaves_no_thread(self):
        self.run_program(
            """
            import asyncio, threading
            member = join()
            async def work():
                async with member.lock_async("k") as held:
                    await held.set_value_async("v")
                print([each for each in threading.enumerate() if not each.daemon] == threads)
            def later():
                threading.main_thread().join()
                asyncio.run(work())
            threads = [threading.main_thread(), threading.Thread(target=later)]
            threads[1].start()
            """,
            "True\n",
        )

    def test_a_member_does_not_leave_under_the_block_of_another_task(self):
        self.run_program(
            """
            import asyncio
            member = join()
            async def leave():
                member.leave()
            async def main():
                async with member.lock_async("k", 600) as held:
                    await asyncio.create_task(leave())
                    print(held.remaining)
            with loss():
                asyncio.run(main())
            """,
            "0\n",
        )
        self.assertEqual(self.agent.run("try", "k").returncode, 1)

    def test_the_exit_of_a_forked_child_leaves_the_parent_alone(self):
        said = self.run_program(
            """
            import warnings
            warnings.filterwarnings("ignore", ".*multi-threaded, use of fork")  # since Python 3.12
            member = join()
            held = member.lock("k")
            if os.fork() == 0:
                join().lock("other").release()
                sys.exit(0)
            print(os.wait()[1], member.verify("k", held.token))
            """,
            "0 None\n",
        )
        self.assertEqual(said, "")

    def test_recording_does_not_fork(self):
        self.run_program(
            """
            import ctypes, glob
            forks = []
            handler = ctypes.CFUNCTYPE(None)(lambda: forks.append(1))
            getattr(ctypes.CDLL(None), "__register_atfork")(handler, None, None, None)
            with join(record_dir=sys.argv[1] + "/record") as member:
                member.lock("k").release()
            print(forks)
            """,
            "[]\n",
        )
        replay = [self.agent.program, "replay", self.folder / "record"]
        self.assertEqual(subprocess.run(replay, timeout=PATIENCE_S).returncode, 0)

    def test_a_loss_is_never_silent(self):
        said = self.run_program(
            """
            member = join()
            member.lock("dropped")
            with loss(), member.lock("revoked") as held:
                revoke("revoked")
                while held.remaining:
                    pass
            """
        )
        self.assertIn("'dropped' is released because its Lock object was dropped", said)
        self.assertIn("lock_lost", said)

    def test_a_loss_is_logged_within_its_block(self):
        self.run_program(
            """
            import cachalot, logging, logging.handlers, queue
            records = queue.Queue()
            logging.getLogger("cachalot").addHandler(logging.handlers.QueueHandler(records))
            member = join()
            with loss(), member.lock("k", 600) as held:
                revoke("k")
                while records.get().cachalot_event != "lock_lost":
                    pass
                print(held.lost.is_set())
            """,
            "True\n",
        )

    def test_the_log_goes_to_logging(self):
        self.run_program(
            """
            import logging, logging.handlers, queue
            records = queue.Queue()
            logging.basicConfig(level="INFO", handlers=[logging.handlers.QueueHandler(records)])
            member = join()
            while (record := records.get()).cachalot_event != "cluster_joined":
                pass
            print(record.name, record.levelname)
            """,
            "cachalot INFO\n",
        )

    def test_an_error_names_a_seed_that_refuses_the_member(self):
        key = self.folder / "key"
        subprocess.run([self.agent.program, "key", "generate", "--key-file", key], check=True)
        self.run_program(
            """
            import cachalot
            member = join(key_file=sys.argv[1] + "/key")
            error = ""
            while "key_refused" not in error:
                try:
                    member.connect(0.1)
                except cachalot.Error as problem:
                    error = str(problem)
            print(os.environ["SEED"] in error.partition("key_refused")[2])
            """,
            "True\n",
        )

    def test_a_loss_interrupts_the_task_that_holds_the_lock(self):
        self.run_program(
            """
            import asyncio, cachalot
            member = join()
            async def plain():
                with member.lock("a", raise_on_loss=True):
                    revoke("a")
                    await asyncio.sleep(600)
            async def awaited():
                async with member.lock_async("b", raise_on_loss=True):
                    revoke("b")
                    await asyncio.sleep(600)
            async def main():
                holders = asyncio.gather(plain(), awaited(), return_exceptions=True)
                while not holders.done():
                    time.sleep(0.01)  # The bystander is what runs when the loss comes.
                    await asyncio.sleep(0)
                print(holders.result())
            asyncio.run(main())
            """,
            "[LockLost('revoked'), LockLost('revoked')]\n",
        )

    def test_tasks_wait_for_each_other_and_can_be_cancelled(self):
        self.run_program(
            """
            import asyncio
            member, steps = join(), []
            async def work():
                async with member.lock_async("k"):
                    steps.append("in")
                    await asyncio.sleep(0.01)
                    steps.append("out")
            async def main():
                await asyncio.gather(work(), work())
                held = await member.lock_async("k")
                try:
                    await asyncio.wait_for(work(), 0.05)
                except TimeoutError:
                    held.release()
                await work()
            asyncio.run(main())
            print(*steps)
            """,
            "in out in out in out\n",
        )

    def test_greenlets_wait_for_each_other_and_get_their_own_loss(self):
        self.run_program(
            """
            from gevent import monkey
            monkey.patch_all()
            import cachalot, gevent
            member = join()
            def hold():
                try:
                    with member.lock("k", raise_on_loss=True):
                        waiters.append(gevent.spawn(lambda: member.lock("k").release()))
                        revoke("k")
                        time.sleep(600)
                except cachalot.LockLost as error:
                    print(error)
            waiters = []
            gevent.spawn(hold).get()
            waiters[0].get()
            """,
            "revoked\n",
        )

    def test_an_unknown_scheduler_gets_the_loss_at_the_end_of_the_block(self):
        said = self.run_program(
            """
            import cachalot, types
            pause = types.coroutine(lambda: (yield))
            async def hold():
                with join().lock("k", raise_on_loss=True) as held:
                    revoke("k")
                    while held.remaining:
                        await pause()
            try:
                for _ in hold().__await__():
                    time.sleep(0.01)
            except cachalot.LockLost as error:
                print(error)
            """,
            "revoked\n",
        )
        self.assertIn("raised at the end of the block", said)

    def test_a_member_can_ask_for_a_vote_or_decline_it(self):
        self.run_program(
            """
            import cachalot
            try:
                join(vote="always")
            except cachalot.Error as error:
                print(error)
            with join(vote="never") as member:
                member.lock("k").release()
            with join(vote="Prefer", name="favourite"):
                members = [os.environ["CACHALOT_PROGRAM"], "members"]
                while not any(
                    "favourite" in line and "leader" in line
                    for line in subprocess.check_output(members, text=True).splitlines()
                ):
                    time.sleep(0.1)
            """,
            "vote must be auto, never or prefer\n",
        )

    def test_a_member_names_its_zone(self):
        self.run_program(
            """
            import cachalot
            try:
                join(leader_zone="north")
            except cachalot.Error as error:
                print("leader_zone" in str(error))
            with join(zone="north") as member:
                member.lock("k").release()
                members = [os.environ["CACHALOT_PROGRAM"], "members", "--json"]
                print("north" in subprocess.check_output(members, text=True))
            """,
            "True\nTrue\n",
        )

    def test_the_usual_types_are_accepted(self):
        self.run_program(
            """
            import cachalot, datetime, pathlib
            host, port = os.environ["SEED"].split(":")
            minute = datetime.timedelta(minutes=1)
            for seeds in (f" {host}:{port}, ", (host, int(port)), {(host, int(port))}):
                state = pathlib.Path(sys.argv[1]) / type(seeds).__name__
                with cachalot.Member((host, 0), seeds, state_dir=state) as member:
                    member.connect(minute)
            member = join()
            with member.lock("k", minute, wait=minute, also=["b"], delay=minute) as held:
                held.set_value("é", key="b", stays=True)
                member.verify("b", str(held.token))
            with member.lock(b"k", also="b", mode="SHARED") as held:
                member.lock("k", holding=held).release()
                print(held.value("b").decode())
            for wrong in ({"key": 7}, {"key": "k", "ttl": "30s"}):
                try:
                    member.lock(**wrong)
                except TypeError as error:
                    print(error)
            """,
            "é\nexpected str or bytes, not int: 7\n"
            "a duration is a number of seconds or a timedelta, not '30s'\n",
        )


if __name__ == "__main__":
    unittest.main(verbosity=2)
