"""The suite fails each client, under the right rule, after a fault is planted in it."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

from tests.conformance import suite

# The rule, whether it has virtual time, the file, and the text with its replacement.
PYTHON = [
    ("1.1", True, "_leases.py", "lease.extend(sent_at,", "lease.extend(now,"),
    ("1.2", True, "_leases.py", "self.stop(lease, EXPIRED, is_gone=True)", "pass"),
    ("2.1", True, "_acquisition.py",
     "if not self._idempotency_key:\n            self._", "if True:\n            self._"),
    ("2.4", True, "_channel.py", "max(answer_by, lease_end), finish", "answer_by, finish"),
    ("3.2", True, "_chooser.py", "min(link.unready_since + patience, stalled_at)", "NEVER"),
    ("3.4", True, "_chooser.py", "and not may_succeed", "and False"),
    ("3.4", True, "_chooser.py", "if is_used and hello", "if hello"),
    ("5.2", True, "_leases.py", "_BATCH_LOCKS_MAX = 256", "_BATCH_LOCKS_MAX = 1"),
    ("1.7", False, "_acquisition.py", "self.body | channel.who,", "dict(self.body),"),
    ("2.3", False, "_holder.py", 'body["number"] = next(holder.channel.numbers)', "pass"),
    ("6.2", False, "_tls.py", "if not all(any(is_signed_by", "if False and all(any(is_signed_by"),
    ("1.1", False, "_clock.py", 'reader("CLOCK_BOOTTIME")', 'reader("CLOCK_MONOTONIC")'),
    ("3.6", False, "_tls.py", "next(self._turns) % len(addresses)", "0"),
    ("5.3", False, "_loan.py", "else:\n            self.pass_on",
     'elif "notices" not in reply.body:\n            self.pass_on'),
]
GO = [
    ("1.1", True, "internal/holder/leases.go", "Min(sentAt+promise", "Min(s.timers.Now+promise"),
    ("8.5", True, "internal/holder/shared.go", "if isLatest &&", "if (isLatest || true) &&"),
    ("2.2", True, "internal/holder/acquisition.go", "if !a.call.wasSent {\n\t\treturn",
     "if true {\n\t\treturn"),
    ("3.4", True, "internal/holder/chooser.go", "&& !maySucceed", "&& !maySucceed && false"),
    ("3.4", True, "internal/holder/chooser.go", "if isUsed && hello", "if hello"),
    ("6.1", False, "remote.go", "if c.revoked[", "if false && c.revoked["),
    ("1.1", False, "driver.go", "d.now, d.outages = boottime.Now,",
     "start := time.Now(); d.now, d.outages = func() time.Duration { return time.Since(start) },"),
    ("3.6", False, "agent.go", "(a.turn-1)%len(a.addresses)", "0"),
]
# Mutants of tests/mutants, in the holder of the library and of the commands.
CPP = [("1.3", "holder_releases_when_told"), ("3.4", "holder_changes_its_cluster")]


class Mutants(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(suite.open_site(os.environ["CACHALOT_PROGRAM"]))
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def plant(self, package, file, text, replacement):
        copy = self.folder / package
        shutil.copytree(package, copy, dirs_exist_ok=True, copy_function=shutil.copyfile)
        path = copy / file
        self.assertEqual(path.read_text().count(text), 1, text)
        path.write_text(path.read_text().replace(text, replacement))

    def assert_caught(self, rule, is_core, adapter):
        kinds, site = (["core"], None) if is_core else (["agents"], self.site)
        self.assertTrue(suite.run(adapter, kinds, site, rule), f"no rule {rule} is broken")

    def test_python(self):
        path = f"{self.folder}/tools/python:{os.getcwd()}"
        self.enterContext(unittest.mock.patch.dict(os.environ, PYTHONPATH=path))
        for rule, is_core, *fault in PYTHON:
            with self.subTest(fault):
                self.plant("tools/python/cachalot", *fault)
                module = f"tests.conformance.adapters.python_{'core' if is_core else 'client'}"
                self.assert_caught(rule, is_core, [sys.executable, "-m", module])

    def test_go(self):
        module, adapter = self.folder / "tests/tools/go", str(self.folder / "adapter")
        shutil.copytree("tests/tools/go", module)
        environment = {"CGO_ENABLED": "0", "GOCACHE": f"{self.folder}/cache", "GOENV": "off"}
        environment |= {"GOPATH": f"{self.folder}/path", "GOPROXY": "off"}
        for rule, is_core, *fault in GO:
            with self.subTest(fault):
                self.plant("tools/go", *fault)
                build = ["go", "build", "-buildvcs=false", "-o", adapter, "./adapter"]
                subprocess.run(build, cwd=module, env=os.environ | environment, check=True)
                self.assert_caught(rule, is_core, [adapter, *["--core"] * is_core])

    def test_the_library_and_the_commands(self):
        for rule, name in CPP:
            for role in ("--core", "--job-core"):
                with self.subTest((name, role)):
                    self.assert_caught(rule, True, [f"tests/conformance/adapters/cpp/{name}", role])


if __name__ == "__main__":
    unittest.main(verbosity=2)
