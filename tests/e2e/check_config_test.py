#!/usr/bin/env python3
"""`cachalot agent --check-config` refuses what a start would, and changes nothing."""

import contextlib
import os
import pathlib
import sys
import tempfile
import unittest
import unittest.mock

sys.path.insert(0, os.getcwd())

from tests.released.survey import Agent, free_address, output_of, run  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")


class CheckConfigTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.enterContext(contextlib.chdir(self.folder))
        output_of(PROGRAM, "cert", "ca")
        output_of(PROGRAM, "cert", "node", "n1", "n2")
        pathlib.Path("access").write_text("user:* acquire,administer *\n")
        address = free_address()
        self.flags = {"--bind": address, "--join": address, "--socket": "n1.sock", "--name": "n1"}
        self.flags |= {"--cert": "n1.pem", "--key": "n1.key", "--ca": "ca.pem", "--crl": "crl.pem"}
        self.flags |= {"--access-file": "access", "--data-dir": "deep/data", "--record": "record"}

    def agent(self, changes, *more):
        flags = {name: value for name, value in (self.flags | changes).items() if value}
        return run(PROGRAM, "agent", *(f"{name}={value}" for name, value in flags.items()), *more)

    def check(self, changes, *more):
        before = {path: path.lstat().st_ctime_ns for path in self.folder.rglob("*")}
        result = self.agent(changes, *more, "--check-config")
        self.assertEqual({p: p.lstat().st_ctime_ns for p in self.folder.rglob("*")}, before)
        return result

    def test_a_valid_configuration_passes(self):
        result = self.check({"--clients": free_address(), "--http": free_address()})
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        self.assertIn("is valid", result.stdout)

    def test_it_passes_beside_the_running_agent(self):
        with Agent(PROGRAM, self.folder, "n1", "--data-dir", "data", "--bootstrap") as agent:
            agent.await_grants()
            self.assertIn("is valid", output_of(*agent.words, "--check-config"))

    def test_it_refuses_what_a_start_refuses(self):
        with Agent(PROGRAM, self.folder, "n2", "--data-dir", "used", "--bootstrap") as agent:
            agent.await_grants()
        for name in "open", "damaged", "half", "values", "locked", "locked/lock", "only-log":
            os.mkdir(name, 0o700)
        os.chmod("open", 0o777)
        os.symlink("used", "link")
        pathlib.Path("damaged/memory").write_text("text")
        pathlib.Path("wrong").write_text("user:root everything *\n")
        for name in "half/values.new", "values/values", "only-log/journal.1":
            pathlib.Path(name).write_text("text")
        pathlib.Path("quoted").write_text('config-version = "1"\n')
        pathlib.Path("returns").write_text("user:0 administer *\ruser:0 read *\r")
        pathlib.Path("comment").write_text("# rules\ruser:0 administer *\r")
        pathlib.Path("wide").write_text("user:0 administer *\n", encoding="utf-16")
        bind = self.flags["--bind"]
        no_certificates = dict.fromkeys(["--cert", "--key", "--ca", "--crl"])
        for cause, changes, *more in (
            ("no seeds", {"--join": None}),
            ("--voters", {"--voters": "2"}),
            ("--socket", {"--bind": "127.0.0.1:0", "--socket": None}),
            ("192.0.2.1", {"--bind": "192.0.2.1:1"}),
            ("192.0.2.1", {"--clients": "192.0.2.1:1"}),
            ("192.0.2.1", {"--http": "192.0.2.1:1"}),
            ("missing.pem", {"--cert": "missing.pem"}),
            ("does not match", {"--key": "n2.key"}),
            ("--name", {"--name": "n2"}),
            ("ca.pem", {"--crl": "ca.pem"}),
            ("access", no_certificates | {"--key-file": "access"}),
            ("everything", {"--access-file": "wrong"}),
            ("access/data", {"--data-dir": "access/data"}),
            ("others may write", {"--data-dir": "open"}),
            ("symbolic link", {"--data-dir": "link"}),
            ("damaged/memory", {"--data-dir": "damaged"}),
            ("cluster name", {"--data-dir": "used", "--cluster": "other"}),
            ("this member's log", {"--data-dir": None, "--state-dir": "used"}),
            ("first start", {"--data-dir": "used"}, "--bootstrap"),
            ("access", {"--record": "access"}),
            ("another name", {"--data-dir": "used"}),
            ("interrupted", {"--data-dir": "half"}),
            ("values/values", {"--data-dir": "values"}),
            ("cannot lock", {"--data-dir": "locked"}),
            ("cannot lock", {"--record": "locked"}),
            ("of its own", {"--data-dir": "twice", "--record": "./twice/"}),
            ("this member's log", {"--data-dir": None, "--state-dir": "only-log"}),
            ("both use port", {"--clients": bind}),
            ("both use port", {"--http": "0.0.0.0:" + bind.split(":")[1]}),
            ("port above 0", {"--clients": "127.0.0.1:0"}),
            ("without quotes", {"--config": "quoted"}),
            ("carriage return", {"--access-file": "returns"}),
            ("carriage return", {"--access-file": "comment"}),
            ("UTF-16", {"--access-file": "wide"}),
            ("1 MiB", {"--record-size": "1KiB"}),
            ("does not exist", {"--socket": "missing/n1.sock"}),
            ("others may write", {"--socket": "open/n1.sock"}),
            ("access", {"--socket": "access"}),
            ("no-such-group", {"--socket-group": "no-such-group"}),
        ):
            with self.subTest(changes):
                result = self.check(changes, *more)
                self.assertEqual(result.returncode, 2, result.stderr)
                self.assertIn(cause, result.stderr)
                self.assertNotEqual(self.agent(changes, *more).returncode, 0)

    def test_another_name_passes_where_the_member_does_not_resume(self):
        with Agent(PROGRAM, self.folder, "n2", "--data-dir", "used", "--bootstrap") as agent:
            agent.await_grants()
        self.assertEqual(self.check({"--data-dir": "used"}, "--force-bootstrap").stderr, "")
        for journal in self.folder.glob("used/journal.*"):
            journal.unlink()
        self.assertEqual(self.check({"--data-dir": "used"}).stderr, "")

    def test_a_policy_of_openssl_that_prevents_connections_is_named(self):
        output_of(PROGRAM, "key", "generate", "--key-file", "key")
        with_key = dict.fromkeys(["--cert", "--key", "--ca", "--crl"]) | {"--key-file": "key"}
        self.enterContext(unittest.mock.patch.dict(os.environ, OPENSSL_CONF="policy.cnf"))
        head = "openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n[c]\n"
        for policy, changes in (
            ("MaxProtocol = TLSv1.2", {}),
            ("Protocol = -TLSv1.3", with_key),
            ("SignatureAlgorithms = rsa_pss_rsae_sha256", {}),
        ):
            with self.subTest(policy):
                pathlib.Path("policy.cnf").write_text(f"{head}{policy}\n")
                self.assertRegex(self.check(changes).stderr, "no TLS 1.3.*policy.cnf")
                self.assertRegex(self.agent(changes).stderr, "no TLS 1.3.*policy.cnf")

    def test_it_reports_independent_faults_together(self):
        said = self.check({"--ca": "missing.pem", "--data-dir": "access/data"}).stderr
        self.assertRegex(said, "missing.pem.*\n.*access/data")

    def test_what_does_not_prevent_a_start_is_a_warning(self):
        output_of(PROGRAM, "cert", "node", "n1", "--days", "1")
        pathlib.Path("access").write_text("user:no-such-user administer *\n")
        result = self.check({})
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertRegex(result.stderr, "warning.*no-such-user.*\n.*warning.*n1.pem expires")


if __name__ == "__main__":
    unittest.main(verbosity=2)
