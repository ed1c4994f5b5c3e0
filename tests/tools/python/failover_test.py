"""cachalot.connect() while agents restart, hang and leave, locally and over TLS."""

import asyncio
import contextlib
import itertools
import os
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import unittest

import cachalot
from tests.released.survey import PATIENCE_S, await_true, free_address, output_of
from tests.tools.python.agents import PROGRAM, Agent, AgentTest, await_waiters, in_background

HOUR = 3600


def await_holder(cluster, key, member):
    def has_moved():
        return [holder.member for holder in cluster.get(key).holders] == [member]

    await_true(f"the lock to be at {member}", has_moved)


class OnlyAgent(AgentTest):
    @classmethod
    def agent_flags(cls):
        return ["--data-dir", cls.folder / "data"]

    def test_holders_waiters_and_watches_outlive_a_restart(self):
        cluster = self.enterContext(cachalot.connect(self.agent.socket, timeout=PATIENCE_S))
        for number in (signal.SIGTERM, signal.SIGKILL):
            with self.subTest(number):
                held = cluster.lock(self.key, HOUR)
                waiter = in_background(cluster.lock, self.key, HOUR)
                await_waiters(cluster, self.key, 1)
                watch = cluster.watch(self.key)
                event = in_background(next, (e for e in watch if e.kind in ("value-set", "missed")))
                self.agent.restart(number)
                held.set_value("after")
                cluster.verify(self.key, held.token)
                event.result(PATIENCE_S)
                self.assertFalse(waiter.done())
                held.release()
                with waiter.result(PATIENCE_S) as successor:
                    self.assertGreater(successor.token, held.token)

    def test_an_overdue_answer_is_awaited_and_counts_from_its_request(self):
        cluster = self.enterContext(cachalot.connect(self.agent.socket, timeout=1.1))
        with cluster.lock(self.key, 10, renew=False) as held:
            self.agent.freeze()
            self.assertRaises(cachalot.OutcomeUnknown, held.renew, 20)
            self.agent.thaw()
            await_true("the late answer", lambda: held.remaining > 10)
            self.assertLess(held.remaining, 19.5)
            cluster.verify(self.key, held.token)


class TwoAgents(AgentTest):
    """Clients prefer `first`, which has no vote."""

    def setUp(self):
        super().setUp()
        name = f"first-{len(list(self.folder.glob('first-*.log')))}"
        flags = ["--state-dir", "", "--vote", "never"]
        self.first = self.enterContext(Agent(self.folder, name, *flags, join=self.agent))
        self.first.await_grants()
        self.both = f"{self.first.socket},{self.agent.socket}"
        self.cluster = self.enterContext(cachalot.connect(self.both))
        self.observer = self.enterContext(cachalot.connect(self.agent.socket))

    def test_everything_moves_away_from_a_stopped_agent(self):
        held = self.cluster.lock(self.key, 4)
        busy = self.observer.lock("busy")
        waiter = in_background(self.cluster.lock, "busy")
        await_waiters(self.observer, "busy", 1)
        watch = self.cluster.watch(self.key)
        late = self.enterContext(cachalot.connect(self.both))
        self.first.freeze()
        event = in_background(next, (each for each in watch if each.kind == "value-set"))
        newcomer = in_background(late.lock, "new", wait=0)
        held.set_value("moved")
        await_holder(self.observer, self.key, "hub")
        busy.release()
        self.assertEqual(event.result(PATIENCE_S).value, b"moved")
        others = {"busy": waiter.result(PATIENCE_S), "new": newcomer.result(PATIENCE_S)}

        # The requests that it finds when it wakes up cost nobody a lock.
        self.first.thaw()
        self.first.await_grants()
        for key, lock in {self.key: held, **others}.items():
            lock.renew()
            self.observer.verify(key, lock.token)
            lock.release()
            self.observer.lock(key, wait=5).release()

    def test_a_move_does_not_prolong_a_lock(self):
        def lease_ms():
            return self.agent.ask("locks", "--prefix", self.key)["locks"][0]["lease_remaining_ms"]

        held = self.cluster.lock(self.key, 20, renew=False)
        await_true("it to age", lambda: lease_ms() < 19_300)
        self.first.end(signal.SIGKILL)
        await_holder(self.observer, self.key, "hub")
        self.assertLess(lease_ms(), 19_700)
        held.release()

    def test_a_grant_that_a_stopped_agent_cannot_deliver_is_released(self):
        cancel = threading.Event()
        with self.observer.lock(self.key):
            waiter = in_background(self.cluster.lock, self.key, HOUR, cancel=cancel)
            await_waiters(self.observer, self.key, 1)
            self.first.freeze()
        cancel.set()
        self.assertRaises(cachalot.Cancelled, waiter.result, PATIENCE_S)
        self.observer.lock(self.key, wait=20).release()

    def test_a_process_that_dies_after_a_move_frees_its_lock_at_once(self):
        program = "held = cluster.lock(key, 3600); print(flush=True); input(); held.renew()"
        process = self.start_program(f"{program}; print(flush=True); input()",
                                     CACHALOT_AGENT=self.both)
        process.stdout.readline()
        self.first.end(signal.SIGTERM)
        print(file=process.stdin, flush=True)
        process.stdout.readline()
        await_holder(self.observer, self.key, "hub")
        process.kill()
        process.wait(PATIENCE_S)
        self.observer.lock(self.key, wait=1).release()

    def test_a_lock_is_lost_before_another_gets_it_if_no_agent_answers(self):
        with cachalot.connect(self.first.socket, timeout=0.1) as cluster:
            held = cluster.lock(self.key, 1)
            self.first.freeze()
            self.assertRaisesRegex(cachalot.OutcomeUnknown, "no answer", held.set_value, "v")
            with self.observer.lock(self.key, wait=PATIENCE_S):
                self.assertEqual(held.remaining, 0)
            self.first.thaw()
            self.assertRaisesRegex(cachalot.LockLost, "expired", held.renew)

    def test_leave_ends_the_lock(self):
        with self.assertRaisesRegex(cachalot.LockLost, "is leaving the cluster"):
            with self.cluster.lock(self.key, 2, raise_on_loss=True):
                left = in_background(self.first.run, "leave")
                await_true("the interruption", lambda: False)
        self.assertEqual(left.result(PATIENCE_S).returncode, 0)
        self.cluster.lock(self.key, wait=5).release()

    def test_contenders_never_overlap_while_an_agent_is_killed(self):
        file = self.folder / "holds"
        file.touch()
        script = os.path.join(os.path.dirname(__file__), "counter_client.py")
        contenders = [
            subprocess.Popen(
                [sys.executable, script, style, self.key, file, "2"],
                env=os.environ | {"CACHALOT_AGENT": self.both},
            )
            for style in ("threads", "asyncio")
        ]
        for process in contenders:
            self.addCleanup(process.kill)
        await_true("some holds", lambda: file.read_text().count("\n") >= 4)
        self.first.end(signal.SIGKILL)
        before = file.read_text().count("\n")
        self.assertEqual([process.wait(PATIENCE_S) for process in contenders], [0, 0])
        holds = sorted(tuple(map(int, line.split()[:3])) for line in file.read_text().splitlines())
        self.assertGreater(len(holds), before)
        for earlier, later in itertools.pairwise(holds):
            self.assertTrue(earlier[0] < later[0] and earlier[2] < later[1], (earlier, later))


class Tls(AgentTest):
    @classmethod
    def agent_flags(cls):
        cls.pki = cls.folder / "pki"
        for words in (["ca"], ["node", "hub", "second"], ["client", "web"], ["client", "old"]):
            cls.cert(cls.pki, *words)
        cls.cert(cls.pki, "revoke", "old")
        cls.address = free_address()
        return ["--state-dir", cls.folder / "state", *cls.tls_flags("hub", cls.address)]

    @staticmethod
    def cert(folder, *words):
        output_of(PROGRAM, "cert", *words, "--dir", folder)

    @classmethod
    def tls_flags(cls, name, address):
        files = {"cert": f"{name}.pem", "key": f"{name}.key", "ca": "ca.pem", "crl": "crl.pem"}
        return [f"--{flag}={cls.pki / file}" for flag, file in files.items()] + [
            f"--clients={address}"
        ]

    def connect(self, agents=None, name="web", **options):
        files = {
            "cert_file": self.pki / f"{name}.pem",
            "private_key_file": self.pki / f"{name}.key",
            "ca_file": self.pki / "ca.pem",
            "crl_file": self.pki / "crl.pem",
        }
        return self.enterContext(cachalot.connect(agents or self.address, **files | options))

    def test_the_environment_names_the_agent_and_the_certificate(self):
        self.run_program(
            "held = cluster.lock(key, 3600); held.set_value(b'v' * 4096, stays=True)",
            CACHALOT_AGENT=self.address.replace("127.0.0.1", "localhost"),
            CACHALOT_CLIENT_CERT=self.pki / "web.pem",
            CACHALOT_CLIENT_KEY=self.pki / "web.key",
            CACHALOT_CLIENT_CA=self.pki / "ca.pem",
        )
        with self.connect().lock(self.key, wait=0) as held:
            self.assertEqual(held.value(), b"v" * 4096)

    def test_a_lock_moves_when_its_agent_is_killed(self):
        address = free_address()
        flags = ["--state-dir", "", "--vote", "never", *self.tls_flags("second", address)]
        second = self.enterContext(Agent(self.folder, "second", *flags, join=self.agent))
        second.await_grants()
        cluster = self.connect([address, self.address])
        with cluster.lock(self.key, raise_on_loss=True):
            await_holder(cluster, self.key, "second")
            second.end(signal.SIGKILL)
            await_holder(cluster, self.key, "hub")

    def test_an_abandoned_request_leaves_nothing_locked(self):
        async def main(cluster):
            for step in range(30):
                cancel = threading.Event()
                task = asyncio.ensure_future(cluster.lock_async(self.key, HOUR, cancel=cancel))
                await asyncio.sleep(0)
                time.sleep(step * 5e-5)  # The I/O thread gets further each time.
                cancel.set()
                with contextlib.suppress(cachalot.Cancelled):
                    await (await task).release_async()
                cluster.lock(self.key, wait=10).release()

        asyncio.run(main(self.connect()))

    def test_each_side_checks_the_other(self):
        other, revoked = self.folder / "other", self.folder / "revoked"
        self.cert(other, "ca")
        shutil.copytree(self.pki, revoked)
        self.cert(revoked, "revoke", "hub")
        for text, options in [
            ("its certificate is not accepted", {"ca_file": other / "ca.pem"}),
            ("its certificate is revoked", {"crl_file": revoked / "crl.pem"}),
            ("refuses the client's certificate", {"name": "old"}),
            ("cannot use", {"name": "missing"}),
            ("has no revocation list", {"crl_file": self.pki / "ca.pem"}),
        ]:
            with self.subTest(text), self.assertRaisesRegex(cachalot.Error, text) as raised:
                self.connect(**options).lock(self.key)
            self.assertIs(type(raised.exception), cachalot.Error)
        self.assertRaisesRegex(cachalot.Error, "cert_file", cachalot.connect, self.address)

    def test_a_certificate_without_the_usages_of_a_member_is_no_agent(self):
        cert, key = self.folder / "plain.pem", self.folder / "plain.key"
        output_of(
            *"openssl req -x509 -newkey ed25519 -nodes -subj /CN=plain".split(),
            *["-CA", self.pki / "ca.pem", "-CAkey", self.pki / "ca.key"],
            *["-out", cert, "-keyout", key],
        )
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(cert, key)
        listener = socket.create_server(("127.0.0.1", 0))
        server = self.enterContext(context.wrap_socket(listener, server_side=True))
        in_background(lambda: server.accept()[0].close())
        with self.assertRaisesRegex(cachalot.Error, "not a member's"):
            self.connect(server.getsockname()).members()

    def test_replaced_files_are_used_for_the_next_connection(self):
        def install(name):
            for suffix in (".pem", ".key"):
                shutil.copy(self.pki / f"{name}{suffix}", self.pki / f"mine{suffix}")

        def is_accepted():
            try:
                return cluster.members()
            except cachalot.Error:
                return False

        install("old")
        cluster = self.connect(name="mine")
        self.assertFalse(is_accepted())
        install("web")
        await_true("the new certificate", is_accepted)


if __name__ == "__main__":
    unittest.main(verbosity=2)
