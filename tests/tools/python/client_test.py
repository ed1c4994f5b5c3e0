"""cachalot.connect() beside an agent that stays up."""

import asyncio
import concurrent.futures
import contextlib
import inspect
import itertools
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import threading
import time
import unittest
import unittest.mock

import cachalot
import cachalot.testing
from tests.released.survey import PATIENCE_S, await_true, free_address
from tests.tools.python.agents import PROGRAM, AgentTest, await_waiters, in_background, make_folder

HOUR = 3600
LIST_CONFIG = """
[ca]
default_ca = it
[it]
database = index
default_md = default
default_crl_days = 1
[point]
authorityKeyIdentifier = keyid:always, issuer:always
issuingDistributionPoint = critical, fullname:URI:http://localhost/list, onlyuser:TRUE
[authorities]
issuingDistributionPoint = critical, onlyCA:TRUE
"""


class ClientTest(AgentTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(cachalot.connect(self.agent.socket))

    def assert_becomes_free(self):
        self.cluster.lock(self.key, wait=PATIENCE_S).release()

    def last_event(self):
        return self.cluster.get(self.key, events=True).events[-1].kind


class Locks(ClientTest):
    def test_a_client_takes_the_arguments_of_a_member(self):
        def parameters(function):
            return [(p.name, p.kind, p.default) for p in function.parameters.values()]

        for name in ("lock", "lock_async", "verify", "election", "connect", "close"):
            ours, theirs = getattr(cachalot.Client, name), getattr(cachalot.Member, name)
            self.assertEqual(*(parameters(inspect.signature(each)) for each in (ours, theirs)))

    def test_a_block_holds_the_lock(self):
        self.cluster.connect(PATIENCE_S)
        with self.cluster.lock(self.key, 20, owner="python") as held:
            self.assertIsInstance(held, cachalot.Lock)
            self.assertTrue(0 < held.remaining <= 20)
            self.cluster.verify(self.key, held.token)
            with self.assertRaisesRegex(cachalot.AlreadyHeld, r"hub \(owner python\)"):
                self.cluster.lock(self.key, wait=0)
            with self.assertRaises(cachalot.NotGrantedInTime):
                self.cluster.lock(self.key, wait=0.02)
        self.assertEqual((held.remaining, self.last_event()), (0, "released"))
        for call in (held.renew, held.release, lambda: self.cluster.verify(self.key, held.token)):
            self.assertRaises(cachalot.LockLost, call)

    def test_waiters_are_served_in_order_unless_the_lock_is_handed_over(self):
        held = self.cluster.lock(self.key)
        waiters = []
        for owner in "abc":
            waiters.append(in_background(self.cluster.lock, self.key, owner=owner))
            await_waiters(self.cluster, self.key, len(waiters))
        self.assertRaisesRegex(cachalot.Error, "1 to 64 bytes", held.hand_over, "")
        self.assertTrue(held.hand_over("c"))
        self.assertFalse(waiters[2].result(PATIENCE_S).hand_over("nobody"))
        waiters[0].result(PATIENCE_S).release()
        waiters[1].result(PATIENCE_S).release()

    def test_modes_permits_and_holding(self):
        lock = self.cluster.lock
        with lock("page", mode="SHARED") as reads:
            lock("page", mode="shared", wait=0).release()
            self.assertRaises(cachalot.AlreadyHeld, lock, "page", wait=0)
            lock("page", holding=reads, wait=0).release()
        with lock("pool", permits=3, takes=2), lock("pool", permits=3, wait=0):
            self.assertRaises(cachalot.AlreadyHeld, lock, "pool", permits=3, wait=0)
            self.assertEqual([each.takes for each in self.cluster.get("pool").holders], [2, 1])

    def test_a_deadlock_is_raised(self):
        with self.cluster.lock("left") as left, self.cluster.lock("right") as right:
            waiter = in_background(self.cluster.lock, "right", holding=left)
            await_waiters(self.cluster, "right", 1)
            self.assertRaises(cachalot.Deadlock, self.cluster.lock, "left", holding=right)
            right.release()
            waiter.result(PATIENCE_S).release()

    def test_keys_and_values_may_be_any_bytes(self):
        key = b"\xff\0 &+=%\n"
        with self.cluster.lock("é", also=[key], owner=b"\xfe") as held:
            held.set_value("ü", stays=True)
            held.set_value(b"\0\xff", key=key, stays=True)
            with self.assertRaisesRegex(cachalot.Error, "4096"):
                held.set_value(b"x" * 4097)
            [holder] = self.cluster.locks(key[:2])
            self.assertEqual((os.fsencode(holder.key), os.fsencode(holder.owner)), (key, b"\xfe"))
        self.assertEqual(self.cluster.get(holder.key).value, b"\0\xff")
        with self.cluster.lock("é", also={key: "shared"}) as held:
            self.assertEqual((held.value(), held.value(key)), ("ü".encode(), b"\0\xff"))

    def test_a_list_has_all_its_pages(self):
        keys = [f"many/{number:04}" for number in range(1024)]
        held = [self.cluster.lock(keys[i], also=keys[i + 1:i + 16]) for i in range(0, 1024, 16)]
        self.assertEqual([each.key for each in self.cluster.locks("many/")], keys)
        self.assertEqual([member.name for member in self.cluster.members()], ["hub"])
        self.cluster.close()
        self.assertEqual({each.remaining for each in held}, {0})

    def test_only_a_lock_that_asks_for_it_is_renewed(self):
        ttl = 1
        renewed = self.cluster.lock("renewed", ttl)
        working = self.cluster.lock("working", ttl, must_progress=True)
        by_hand = self.cluster.lock("by-hand", ttl, renew=False)
        by_hand.renew(HOUR)
        stuck = self.cluster.lock("stuck", ttl, must_progress=True)
        fixed = self.cluster.lock("fixed", 1.5 * ttl, renew=False)
        await_true("the expiry", lambda: working.made_progress() or fixed.remaining == 0)
        self.assertEqual(stuck.remaining, 0)
        self.assertRaisesRegex(cachalot.LockLost, "expired", fixed.renew)
        for held in (renewed, working, by_hand):
            held.release()

    def test_a_wait_longer_than_the_ttl_ends_with_a_valid_lock(self):
        for renew in (True, False):
            first = self.cluster.lock(self.key, 0.5, renew=False)
            with self.cluster.lock(self.key, 0.4, renew=renew) as second:
                self.assertEqual(first.remaining, 0)
                self.assertGreater(second.remaining, 0)

    def test_a_revoked_lock_passes_on_when_its_block_has_ended(self):
        with self.assertRaisesRegex(cachalot.LockLost, "revoked.*wanted"):
            with self.cluster.lock(self.key, HOUR) as held:
                self.cluster.revoke(self.key, "wanted", token=held.token)
                held.lost.wait(PATIENCE_S)
                self.assertEqual(held.remaining, 0)
                self.assertEqual(self.cluster.get(self.key).holders[0].revoked, "wanted")
        self.cluster.lock(self.key, wait=5).release()
        self.assertRaises(cachalot.LockLost, self.cluster.revoke, self.key, "again")

    def test_a_watch_has_the_events_since_its_start(self):
        cursor = self.cluster.get("w/a").cursor
        watch = self.cluster.watch("w/", prefix=True)
        with self.cluster.lock("w/a", owner="me") as held:
            held.set_value("v", stays=True)
        events = list(itertools.islice(watch, 3))
        self.assertEqual(events[1], ("value-set", "w/a", held.token, "hub", "me", b"v", ""))
        self.assertEqual(list(self.cluster.watch("w/a", cursor=cursor, wait=0.02)), events)

    def test_a_cancelled_watch_frees_its_place(self):
        def watches():
            return self.agent.ask("status")["limits"]["client_watches"]["used"]

        with cachalot.connect(self.agent.socket) as client:
            await_true("earlier watches to end", lambda: watches() == 0)
            cancel = threading.Event()
            event = in_background(next, client.watch(self.key, cancel=cancel))
            await_true("the watch", lambda: watches() == 1)
            cancel.set()
            self.assertRaises(cachalot.Cancelled, event.result, PATIENCE_S)
            client.get(self.key)  # follows the withdrawal
            self.assertEqual(watches(), 0)

    def test_an_election_is_shared_with_the_command(self):
        election = self.cluster.election("boss", label="python")
        leaders = election.observe()
        self.assertIsNone(next(leaders))
        with election.campaign() as held:
            election.proclaim(held, "here")
            self.assertEqual(next(leaders), (held.token, "python", b"here"))
            words = self.agent.command("elect", "boss")
            with subprocess.Popen(words, stdout=subprocess.PIPE) as observer:
                line = observer.stdout.readline()
                observer.kill()
            self.assertEqual(json.loads(line)["value"], "here")
        with self.cluster.election("boss").campaign() as held:
            self.assertEqual(next(leaders), (held.token, "hub", b""))
        self.assertIsNone(election.leader())

    def test_threads_exclude_each_other(self):
        tokens = []

        def work(_):
            with self.cluster.lock(self.key) as held:
                tokens.append(held.token)
                time.sleep(0)
                self.assertEqual(tokens[-1], held.token)

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(work, range(200)))
        self.assertEqual(tokens, sorted(set(tokens)))

    def test_a_wait_ends_by_cancel_interrupt_or_close(self):
        def when_waiting(action):
            await_waiters(self.cluster, self.key, 0)
            in_background(lambda: (await_waiters(self.cluster, self.key, 1), action()))

        other = cachalot.connect(self.agent.socket)
        with self.cluster.lock(self.key):
            cancel = threading.Event()
            when_waiting(cancel.set)
            self.assertRaises(cachalot.Cancelled, other.lock, self.key, cancel=cancel)
            with self.assertRaises(cachalot.Cancelled):
                next(other.watch("quiet", cancel=cancel))
            when_waiting(lambda: os.kill(os.getpid(), signal.SIGINT))
            self.assertRaises(KeyboardInterrupt, other.lock, self.key)
            when_waiting(other.close)
            self.assertRaisesRegex(cachalot.Error, "closed", other.lock, self.key)
            await_waiters(self.cluster, self.key, 0)
        self.assertRaisesRegex(cachalot.Error, "closed", other.get, self.key)

    def test_the_end_of_a_client_fails_a_block_of_its_own_thread(self):
        other = cachalot.connect(self.agent.socket)
        with self.assertRaises(cachalot.LockLost), other.lock(self.key, HOUR):
            other.close()

    def test_a_block_exits_with_success_after_a_close_only_while_its_lock_is_kept(self):
        for error in SystemExit, cachalot.LockLost:
            other = cachalot.connect(self.agent.socket)
            with self.assertRaises(error), other.lock(self.key, 3) as held:
                other.close()
                self.assertEqual(held.remaining, 0)
                if error is cachalot.LockLost:
                    self.cluster.revoke(self.key, "enough")
                    self.cluster.lock(self.key, wait=PATIENCE_S).release()
                raise SystemExit(0)

    def test_a_close_frees_no_lock_before_its_holder_has_ended(self):
        other = cachalot.connect(self.agent.socket)
        entered, told, stopped = (threading.Event() for _ in range(3))

        def work():
            with other.lock(self.key, HOUR) as held:
                entered.set()
                held.lost.wait(PATIENCE_S)
                told.set()
                stopped.wait(PATIENCE_S)

        worker, plain = in_background(work), other.lock("plain", HOUR)
        entered.wait(PATIENCE_S)
        other.close()
        self.assertTrue(told.wait(PATIENCE_S))
        self.assertEqual(plain.remaining, 0)
        self.cluster.verify("plain", plain.token)
        self.assertRaisesRegex(cachalot.LockLost, "closed", plain.release)
        self.cluster.lock("plain", wait=PATIENCE_S).release()
        self.assertRaises(cachalot.AlreadyHeld, self.cluster.lock, self.key, wait=0)
        stopped.set()
        self.assertRaisesRegex(cachalot.LockLost, "closed", worker.result, PATIENCE_S)
        self.cluster.lock(self.key, wait=5).release()
        self.assertEqual(self.last_event(), "released")

    def test_a_close_takes_over_the_renewals_of_a_block(self):
        other = cachalot.connect(self.agent.socket)
        with self.assertRaises(cachalot.LockLost), other.lock(self.key, 1, renew=False):
            other.close()
            self.assertRaises(cachalot.NotGrantedInTime, self.cluster.lock, self.key, wait=2)
        self.assert_becomes_free()

    def test_a_close_does_not_take_over_the_renewals_of_a_plain_lock(self):
        with cachalot.connect(self.agent.socket) as other:
            held = other.lock(self.key, 1, renew=False)
        self.cluster.lock(self.key, wait=PATIENCE_S / 2).release()
        self.assertEqual(held.remaining, 0)

    def test_a_close_binds_the_remote_lock_of_a_block_to_its_connection(self):
        cluster = cachalot.testing.Cluster()
        agent = cluster._driver().agent
        with self.assertRaises(cachalot.LockLost), cluster.lock(self.key, HOUR):
            with unittest.mock.patch.object(agent, "send", wraps=agent.send) as send:
                cluster.close()
            bodies = [each["body"] for call in send.call_args_list for each in call.args[0]]
            self.assertTrue(any(each.get("release_on_disconnect") for each in bodies), bodies)

    def test_an_interrupt_at_any_moment_leaves_nothing_locked(self):
        def interrupt(number, frame):
            raise InterruptedError

        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, interrupt))
        self.enterContext(unittest.mock.patch("sys.unraisablehook"))
        self.enterContext(unittest.mock.patch("cachalot._library.logger"))
        for step in range(400):
            try:
                signal.setitimer(signal.ITIMER_REAL, 3e-6 * (1 + step))
                self.cluster.lock(self.key, HOUR).release()
                signal.setitimer(signal.ITIMER_REAL, 0)
            except InterruptedError:
                pass
        self.assert_becomes_free()

    def test_a_dropped_lock_is_released_with_a_warning(self):
        with self.assertLogs("cachalot", "WARNING"):
            self.cluster.lock(self.key, HOUR)
        self.assert_becomes_free()

    def test_errors_say_what_is_wrong(self):
        for text, options in [
            ("key", {"key": ""}),
            ("mode", {"key": "k", "mode": "mine"}),
            ("permits", {"key": "k", "takes": 2}),
            ("delay", {"key": "k", "delay": 61}),
            ("Member", {"key": "k", "cache": True}),
        ]:
            self.assertRaisesRegex(cachalot.Error, text, self.cluster.lock, **options)
        self.assertRaises(TypeError, self.cluster.lock, 7)
        self.assertRaises(ValueError, self.cluster.lock, "k", wait=-1)


class Connecting(ClientTest):
    def test_the_first_agent_that_answers_is_used(self):
        missing = self.folder / "missing.sock"
        for agents in (f"{missing}, {self.agent.socket}", [missing, self.agent.socket]):
            with cachalot.connect(agents) as cluster:
                cluster.lock(self.key, wait=0).release()

    def test_a_wait_does_not_hide_that_there_is_no_agent(self):
        with cachalot.connect(self.folder / "missing.sock", timeout=0.05) as cluster:
            for call in (cluster.lock, cluster.get, cluster.watch):
                self.assertRaisesRegex(cachalot.Unavailable, "missing.sock: No such", call, "k")
            self.assertRaises(cachalot.NotGrantedInTime, cluster.connect, 0.01)

    def test_the_default_sockets_are_those_of_the_command(self):
        with unittest.mock.patch("pwd.getpwuid") as entry:
            entry.return_value.pw_dir = "/h"
            self.assertEqual(
                cachalot._transport.default_sockets(7, 9),
                ["/run/user/7/cachalot/9.sock", "/h/.cachalot/9.sock", "/run/cachalot/9.sock"],
            )
        self.assertEqual(cachalot._transport.default_sockets(0, 9), ["/run/cachalot/9.sock"])

    def test_a_client_stays_with_the_default_socket_that_it_has_found(self):
        paths = [str(self.folder / "first.sock"), self.agent.socket]
        with unittest.mock.patch("cachalot._transport.default_sockets", return_value=paths):
            cluster = self.enterContext(cachalot.connect(port=1))
        with cluster.lock("a"), socket.create_server(paths[0], family=socket.AF_UNIX):
            cluster.lock("b", wait=0).release()

    def test_a_socket_that_others_could_replace_is_refused(self):
        self.folder.chmod(0o777)
        self.addCleanup(self.folder.chmod, 0o700)
        self.assertRaisesRegex(cachalot.Error, "others may write", self.cluster.lock, "k")

    def test_an_agent_of_another_user_must_be_named(self):
        with unittest.mock.patch("cachalot._transport._user_of", lambda *_: 4321):
            self.assertRaisesRegex(cachalot.Error, "agent_user=4321", self.cluster.lock, "k")
            with cachalot.connect(self.agent.socket, agent_user="4321") as cluster:
                cluster.lock(self.key).release()

    def test_another_kind_of_server_is_reported(self):
        path = str(self.folder / "other.sock")
        server = self.enterContext(socket.create_server(path, family=socket.AF_UNIX))
        with cachalot.connect(path, timeout=0.3) as cluster:
            answer = in_background(cluster.members)
            with server.accept()[0] as connection:
                connection.sendall(b"hello\r\n\r\n")
                self.assertRaisesRegex(cachalot.Unavailable, "hello", answer.result, PATIENCE_S)


class DefaultUser(ClientTest):
    """The agent seems to belong to user 4321, and so does `home`, which stands for its folder."""

    def setUp(self):
        super().setUp()
        self.run_folder = pathlib.Path(self.enterContext(make_folder()))
        self.home = self.run_folder / "cachalot"
        try:
            os.chown(self.run_folder, 4321, -1)
            os.chown(self.run_folder, 0, -1)
        except OSError:
            self.skipTest("only root can give a folder away")
        self.enterContext(unittest.mock.patch("cachalot._transport._RUN", str(self.run_folder)))
        self.enterContext(unittest.mock.patch("cachalot._transport._user_of", lambda *_: 4321))

    def make_home(self):
        self.home.mkdir(0o755)
        os.chown(self.home, 4321, -1)
        (self.home / "agent.sock").symlink_to(self.agent.socket)

    def assert_refused(self, text="agent_user=4321", agent=None, **options):
        with cachalot.connect(agent or self.agent.socket, **options) as cluster:
            self.assertRaisesRegex(cachalot.Error, text, cluster.lock, self.key)

    def test_the_owner_is_trusted_once_the_folder_exists(self):
        self.assertRaisesRegex(cachalot.Error, "agent_user=4321", self.cluster.lock, self.key)
        self.make_home()
        self.cluster.lock(self.key).release()
        with cachalot.connect(self.home / "agent.sock") as cluster:
            cluster.lock(self.key).release()
        self.home.chmod(0o777)
        self.assert_refused("others may write", self.home / "agent.sock")

    def test_a_named_user_replaces_the_owner(self):
        self.make_home()
        for user in (0, "root", 1234):
            self.assert_refused(agent_user=user)

    def test_only_root_may_have_made_the_folder(self):
        self.make_home()
        for mode in (0o775, 0o757, 0o1777):
            self.run_folder.chmod(mode)
            self.assert_refused()
        self.run_folder.chmod(0o755)
        os.chown(self.run_folder, 4321, -1)
        self.assert_refused()

    def test_a_link_does_not_count(self):
        self.make_home()
        self.home.symlink_to(self.home.rename(self.run_folder / "other"))
        os.lchown(self.home, 4321, -1)
        self.assert_refused()

    def test_a_folder_that_appears_during_an_attempt_does_not_count_for_it(self):
        def appear(_):
            self.make_home()
            return 4321

        with unittest.mock.patch("cachalot._transport._user_of", appear):
            self.assert_refused()


class OverTls(AgentTest):
    @classmethod
    def agent_flags(cls):
        cls.pki, cls.clients = cls.folder / "pki", free_address()
        for words in (["ca"], ["node", "hub"], ["client", "client"]):
            cls.cert(cls.pki, *words)
        flags = ["--cert", cls.pki / "hub.pem", "--key", cls.pki / "hub.key"]
        flags += ["--ca", cls.pki / "ca.pem", "--clients", cls.clients]
        return super().agent_flags() + flags

    @staticmethod
    def cert(folder, *words):
        subprocess.run([PROGRAM, "cert", *words, "--dir", folder], check=True, capture_output=True)

    def setUp(self):
        super().setUp()
        self.copy = shutil.copytree(self.pki, self.folder / self.key)

    def lock(self, agent=None, **options):
        with cachalot.connect(agent or self.clients, **options) as cluster:
            cluster.lock(self.key).release()

    def assert_refused(self, text, agent=None, **options):
        self.assertRaisesRegex(cachalot.Error, text, self.lock, agent, **options)

    def test_a_folder_is_enough(self):
        (self.copy / "crl.pem").unlink()
        with contextlib.chdir(self.folder):
            for folder in (self.copy, f"{self.copy}/", bytes(self.copy), self.key):
                self.lock(cert_file=folder)
        with unittest.mock.patch.dict(os.environ, CACHALOT_CLIENT_CERT=str(self.copy)):
            self.lock()

    def test_the_list_of_a_folder_counts_once_it_exists(self):
        self.cert(self.copy, "revoke", "hub")
        aside = (self.copy / "crl.pem").rename(self.copy / "aside.pem")
        with cachalot.connect(self.clients, cert_file=self.copy) as cluster:
            aside.rename(self.copy / "crl.pem")
            self.assertRaisesRegex(cachalot.Error, "revoked", cluster.lock, self.key)

    def test_settings_take_precedence_over_a_folder(self):
        for name in ("client.key", "ca.pem", "crl.pem"):
            (self.copy / name).write_text("")
        files = {"private_key_file": self.pki / "client.key", "crl_file": self.pki / "crl.pem"}
        with unittest.mock.patch.dict(os.environ, CACHALOT_CLIENT_CA=str(self.pki / "ca.pem")):
            self.lock(cert_file=self.copy, **files)

    def test_a_missing_file_is_named(self):
        self.assert_refused("absent is not a folder", cert_file=self.copy / "absent")
        (self.copy / "crl.pem").unlink()
        (self.copy / "crl.pem").symlink_to("absent")
        for name in ("crl.pem", "ca.pem", "client.key", "client.pem"):
            if name != "crl.pem":
                (self.copy / name).unlink()
            self.assert_refused(f"No such file.*{name}", cert_file=self.copy)

    def test_a_list_is_verified_whatever_its_scope_its_age_and_its_signature(self):
        def openssl(words):
            subprocess.run(["openssl", *words.split()], check=True, capture_output=True)

        def make_authority(name, key):
            fields = "-subj /CN=x -addext keyUsage=keyCertSign"
            openssl(f"req -x509 -newkey {key} -nodes {fields} -out {name} -keyout {name}.key")

        def make_list(signer, options):
            files = f"-config config -cert {signer} -keyfile {signer}.key -out list"
            openssl(f"ca -gencrl {files} {options}")
            return self.copy / "list"

        self.enterContext(contextlib.chdir(self.copy))
        (self.copy / "index").touch()
        (self.copy / "config").write_text(LIST_CONFIG)
        expired = "-crl_lastupdate 20200101000000Z -crl_nextupdate 20200201000000Z"
        for key, options in [
            ("ed25519", expired),
            ("ec -pkeyopt ec_paramgen_curve:P-384", "-crlexts point"),
            ("ed25519", "-crlexts authorities"),
            ("rsa:2048", "-sigopt rsa_padding_mode:pss"),
        ]:
            make_authority("true", key)
            make_authority("false", key)
            texts = [(self.copy / name).read_text() for name in ("true", "ca.pem")]
            (self.copy / "both").write_text("".join(texts))
            files = {"cert_file": self.copy, "ca_file": "both"}
            self.lock(**files, crl_file=make_list("true", options))
            self.assert_refused("not signed", **files, crl_file=make_list("false", options))

    def test_only_an_https_url_names_an_agent(self):
        for url in ("https://{}", "HTTPS://{}/"):
            self.lock(url.format(self.clients), cert_file=self.pki)
        for url in ("http://{}", "tcp://{}", "https://{}/v1", "https://me@{}", "https://localhost"):
            with self.assertRaisesRegex(cachalot.Error, "give HOST:PORT or the path of a socket"):
                cachalot.connect(url.format(self.clients), cert_file=self.pki)


class Asyncio(ClientTest):
    def run_async(self, body):
        async def main():
            async with cachalot.connect(self.agent.socket) as cluster:
                await asyncio.wait_for(body(cluster), PATIENCE_S)

        asyncio.run(main())

    def test_tasks_exclude_each_other(self):
        async def work(cluster, steps):
            async with cluster.lock(self.key) as held:
                steps.append(held.token)
                await held.set_value_async("v")
                await held.renew_async()
                await cluster.verify(self.key, held.token)
                steps.append(held.token)

        async def body(cluster):
            steps = []
            await asyncio.gather(*(work(cluster, steps) for _ in range(50)))
            self.assertEqual((len(steps), steps), (100, sorted(steps)))
            self.assertEqual(await cluster.locks(self.key), [])

        self.run_async(body)

    def test_cancellation_at_any_moment_leaves_nothing_locked(self):
        async def work(cluster):
            async with cluster.lock(self.key, HOUR):
                await asyncio.sleep(0)

        async def body(cluster):
            tasks = []  # Their tracebacks stay alive.
            for step in range(200):
                tasks.append(asyncio.create_task(work(cluster)))
                end = time.monotonic() + step * 5e-6
                while time.monotonic() < end:
                    await asyncio.sleep(0)
                tasks[-1].cancel()
            await asyncio.wait(tasks)
            await work(cluster)

        self.run_async(body)

    def test_a_loss_interrupts_the_holder(self):
        async def body(cluster):
            with self.assertRaisesRegex(cachalot.LockLost, "revoked"):
                async with cluster.lock(self.key, 1, raise_on_loss=True):
                    await cluster.revoke(self.key, "wanted")
                    await asyncio.sleep(HOUR)
            self.assertFalse(await (await cluster.lock(self.key)).hand_over_async("nobody"))

        self.run_async(body)

    def test_watches_and_elections(self):
        async def body(cluster):
            election = cluster.election("async", label="task")
            events = cluster.watch(election.key, cursor=(await cluster.get(election.key)).cursor)
            leaders = election.observe()
            self.assertIsNone(await anext(leaders))
            async with election.campaign() as held:
                await election.proclaim(held, "here")
                self.assertEqual(await anext(leaders), (held.token, "task", b"here"))
                self.assertEqual((await anext(events)).token, held.token)
            self.assertIsNone(await election.leader())

        self.run_async(body)

    def test_a_cancelled_detachment_releases_its_lock(self):
        async def body(cluster):
            for has_ended in False, True:
                held = await cluster.lock(self.key, wait=5)
                task = asyncio.ensure_future(held.detach_async(HOUR))
                await asyncio.sleep(0)
                if has_ended:
                    await_true("the ticket", lambda: self.has_ticket(held))
                task.cancel()
                await asyncio.wait([task])
                # On a loaded machine, the answer can arrive before the task first waits.
                if not task.cancelled():
                    await (await cluster.adopt(task.result())).release_async()
            await (await cluster.lock(self.key, wait=5)).release_async()

        self.run_async(body)

    def has_ticket(self, held):
        return held._handle._lease.who != held._handle._holder.who

    def test_a_cancelled_wait_leaves_no_minimum_hold(self):
        async def body(cluster):
            task = asyncio.ensure_future(cluster.lock(self.key, hold_at_least=HOUR))
            await asyncio.sleep(0)
            # The loop is blocked, so the grant and the cancellation reach the task together.
            leases = cluster._client._driver().holder.leases.by_token
            await_true("the grant", lambda: any(it.is_confirmed for it in leases.copy().values()))
            task.cancel()
            await asyncio.wait([task])
            await (await cluster.lock(self.key, wait=5)).release_async()

        self.run_async(body)

    def test_a_ticket_works_again_after_a_cancelled_adoption(self):
        async def body(cluster):
            ticket = await (await cluster.lock(self.key)).detach_async(HOUR)
            self.agent.freeze()
            try:
                with self.assertRaises(asyncio.TimeoutError):
                    await asyncio.wait_for(cluster.adopt(ticket), 0.1)
            finally:
                self.agent.thaw()
            await (await cluster.adopt(ticket)).release_async()
            await (await cluster.lock(self.key, wait=5)).release_async()

        self.run_async(body)

    def test_the_loop_runs_while_the_agent_hangs(self):
        async def body(cluster):
            held = await cluster.lock(self.key)
            self.agent.freeze()
            asyncio.get_running_loop().call_later(0.05, self.agent.thaw)
            other, _, _ = await asyncio.gather(
                cluster.lock("other"), held.release_async(), cluster.members()
            )
            await other.release_async()

        self.run_async(body)


class Processes(ClientTest):
    def test_a_script_needs_neither_the_library_nor_slow_modules(self):
        self.run_program(
            """
            cluster.lock(key).release()
            print({"asyncio", "ssl", "inspect"} & set(sys.modules))
            import cachalot.testing
            cachalot.testing.Cluster().lock(key).release()
            try:
                cachalot.Member(":0")
            except ImportError as error:
                print("CACHALOT_LIBRARY" in str(error))
            """,
            "set()\nTrue\n",
        )

    def test_a_killed_process_frees_its_lock_although_its_children_live(self):
        process = self.start_program(
            """
            import subprocess
            held = cluster.lock(key, 3600)
            subprocess.Popen(["cat"], close_fds=False)
            if os.fork() == 0:
                print(held.remaining, flush=True)
            sys.stdin.read()
            """
        )
        self.assertEqual(process.stdout.readline(), "0\n")
        self.assertRaises(cachalot.AlreadyHeld, self.cluster.lock, self.key, wait=0)
        process.kill()
        process.wait(PATIENCE_S)
        self.cluster.lock(self.key, wait=1).release()

    def test_a_child_uses_the_client_and_leaves_the_parents_lock_alone(self):
        self.run_program(
            """
            with cluster.lock(key) as held:
                cluster.members()
                if os.fork() == 0:
                    cluster.lock("child").release()
                    sys.exit(0)
                print(os.wait()[1], cluster.verify(key, held.token), held.remaining > 0)
            """,
            "0 None True\n",
        )

    def test_a_lock_outlasts_the_exit_handlers_and_ends_with_the_process(self):
        errors = self.run_program(
            """
            import atexit
            held = cluster.lock(key, 3600)
            atexit.register(lambda: print(cluster.verify(key, held.token)))
            """,
            "None\n",
        )
        self.assertEqual(errors, "")
        self.assert_ends_with_its_process()

    def test_a_lock_outlasts_the_finalizers_of_its_process(self):
        process = self.start_program(
            """
            class LastWrite:
                def __del__(self, read=os.read, write=os.write):
                    write(1, b"writing\\n")
                    read(0, 1)
            last, held = LastWrite(), cluster.lock(key, 3600)
            """
        )
        self.assertEqual(process.stdout.readline(), "writing\n")
        self.assertRaises(cachalot.AlreadyHeld, self.cluster.lock, self.key, wait=0)
        self.assertEqual(process.communicate(timeout=PATIENCE_S), ("", ""))
        self.assert_ends_with_its_process()

    def assert_ends_with_its_process(self):
        await_true("its end", lambda: self.last_event() != "granted")
        self.assertEqual(self.last_event(), "lost")

    def test_an_open_block_does_not_delay_the_exit(self):
        errors = self.run_program("held = cluster.lock(key, 3600).__enter__()")
        self.assertEqual(errors, "")
        self.assert_ends_with_its_process()

    def test_a_lock_ends_with_its_worker_process(self):
        self.run_program(
            """
            import multiprocessing
            def work():
                global held
                held = cluster.lock(key, 3600)
            cluster.members()
            worker = multiprocessing.Process(target=work)
            worker.start()
            worker.join()
            """
        )
        self.assert_ends_with_its_process()

    def test_the_locks_of_a_worker_process_last_until_its_threads_end(self):
        self.run_program(
            """
            import concurrent.futures, multiprocessing, threading
            def outlast():
                threading.main_thread().join()
                print(held.remaining > 0, cluster.verify(key, held.token))
            def work():
                global held, idle_pool
                idle_pool = concurrent.futures.ThreadPoolExecutor()
                held = idle_pool.submit(cluster.lock, key, 3600).result()
                threading.Thread(target=outlast).start()
            worker = multiprocessing.get_context("fork").Process(target=work)
            worker.start()
            worker.join()
            """,
            "True None\n",
        )
        self.assert_ends_with_its_process()

    def test_the_lock_of_a_daemon_thread_ends_only_with_the_process(self):
        self.run_program(
            """
            import threading
            is_held = threading.Event()
            def work():
                held = cluster.lock(key, 3600)
                is_held.set()
                time.sleep(3600)
            threading.Thread(target=work, daemon=True).start()
            is_held.wait()
            """
        )
        self.assert_ends_with_its_process()

    def test_a_paused_process_knows_of_its_loss(self):
        process = self.start_program(
            """
            held = cluster.lock(key, 0.3)
            print(flush=True)
            sys.stdin.readline()
            print(held.remaining)
            """
        )
        process.stdout.readline()
        process.send_signal(signal.SIGSTOP)
        with self.cluster.lock(self.key, wait=PATIENCE_S):
            print(file=process.stdin, flush=True)
            process.send_signal(signal.SIGCONT)
            self.assertEqual(process.stdout.readline(), "0\n")

    def test_greenlets_wait_for_each_other(self):
        for patch in ("pass", "monkey.patch_all()"):
            self.run_program(
                f"""
                from gevent import monkey
                {patch}
                import gevent
                def work():
                    with cluster.lock(key) as held:
                        print("in")
                        held.set_value("v")
                        gevent.sleep(0.01)
                        print("out")
                gevent.joinall([gevent.spawn(work), gevent.spawn(work)], raise_error=True)
                """,
                "in\nout\nin\nout\n",
            )


if __name__ == "__main__":
    unittest.main(verbosity=2)
