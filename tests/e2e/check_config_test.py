#!/usr/bin/python3
"""`cachalot agent --check-config` refuses what a start would, and changes nothing."""

import contextlib
import os
import pathlib
import sys
import tempfile
import unittest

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
        for name in "open", "damaged":
            os.mkdir(name, 0o700)
        os.chmod("open", 0o777)
        os.symlink("used", "link")
        pathlib.Path("damaged/memory").write_text("text")
        pathlib.Path("wrong").write_text("user:root everything *\n")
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
