#!/usr/bin/env python3
"""What will go wrong is reported before it does."""

import os
import pathlib
import signal
import sys
import tempfile
import unittest

sys.path.insert(0, os.getcwd())

from tests.released.survey import Agent, await_true, free_address, output_of, run  # noqa: E402
from tests.runner.needs import skip_without  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")


class WarningsTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))

    def write(self, name, text):
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(0o700)
        return self.folder / name

    def start(self, *flags, program=PROGRAM):
        flags = "--state-dir", "", "--bootstrap", *flags
        agent = self.enterContext(Agent(program, self.folder, "n1", *flags))
        agent.program = PROGRAM
        agent.await_grants()
        return agent

    def problems(self, agent):
        return " ".join(agent.ask("status")["problems"])

    def test_a_user_who_is_gone_is_reported_and_does_not_prevent_a_start(self):
        skip_without(self, "user-namespaces")
        users = self.write("passwd", "departed:x:0:0::/:/bin/false\n")
        rules = self.write("access", "user:departed acquire,administer *\n")
        script = f'mount --bind {users} /etc/passwd && exec {PROGRAM} "$@"'
        program = self.write("own", f"#!/bin/sh\nexec unshare -rm sh -c '{script}' - \"$@\"\n")
        agent = self.start("--access-file", rules, program=program)
        self.assertEqual(self.problems(agent), "")

        users.write_text("")
        await_true("the report", lambda: '"departed"' in self.problems(agent))
        # It may be a directory server that fails, so a reload changes nothing either.
        rules.write_text(rules.read_text() + "user:late read *\n")
        await_true("the reload", lambda: '"late"' in self.problems(agent))
        self.assertEqual(agent.run("run", "k", "--", "true").returncode, 0)

        agent.end()
        agent.start()
        await_true("the start", lambda: "allow nothing" in agent.run("status").stdout)
        self.assertIn("access denied", agent.run("try", "k").stdout)
        self.assertIn(" read *", agent.run("snapshot", "save", f"{rules}.backup").stderr)
        self.assertEqual(run(PROGRAM, "access", "check", rules).returncode, 2)

    def test_what_cannot_be_undone_is_logged(self):
        agent = self.start()
        for command in "raise-tokens 7", "end-quarantine --yes", "upgrade finalize --yes":
            agent.run(*command.split())
            line = command.removesuffix(" --yes") + ", requested by"
            await_true(line, lambda: line in agent.log.read_text())

    def test_a_hold_says_that_nothing_is_left_to_hold(self):
        hold = PROGRAM, "upgrade", "hold", "--agent", self.start().socket
        await_true("the note", lambda: "applies to the next" in run(*hold).stderr)

    def test_a_name_service_that_hangs_delays_only_the_rules_that_need_it(self):
        skip_without(self, "user-namespaces")
        groups = self.folder / "group"
        os.mkfifo(groups)  # its reader waits for a writer
        rules = "user:root acquire,administer *\ngroup:staff read *\ncert:* read *\n"
        script = f'mount --bind {groups} /etc/group && exec {PROGRAM} "$@"'
        program = self.write("own", f"#!/bin/sh\nexec unshare -rm sh -c '{script}' - \"$@\"\n")
        flags = "--access-file", self.write("access", rules)
        agent = self.start_with_certificates(*flags, program=program)
        self.assertIn('does not answer for the group "staff"', self.problems(agent))
        files = output_of(PROGRAM, "cert", "client", "web-1", "--dir", self.folder).split()
        # Without the list, so that the agent is the one that refuses.
        remote = PROGRAM, "locks", "--agent", self.clients, *files[:files.index("--crl")]
        output_of(*remote)
        agent.process.send_signal(signal.SIGHUP)
        output_of(PROGRAM, "cert", "revoke", "web-1", "--dir", self.folder)
        await_true("the revocation", lambda: "revoked" in run(*remote).stderr)
        agent.end(signal.SIGTERM)
        self.assertEqual(agent.process.returncode, 0)

    def start_with_certificates(self, *flags, program=PROGRAM):
        output_of(PROGRAM, "cert", "ca", "--dir", self.folder)
        files = output_of(PROGRAM, "cert", "node", "n1", "--dir", self.folder).split()
        self.clients = free_address()
        return self.start(*files, "--clients", self.clients, *flags, program=program)

    def test_a_client_certificate_near_its_end_is_reported_until_it_is_renewed(self):
        agent = self.start_with_certificates()
        for days, is_near in ("1", True), ("365", False):
            issue = "cert", "client", "web-1", "--days", days, "--dir", self.folder
            files = output_of(PROGRAM, *issue).split()
            said = output_of(PROGRAM, "status", "--agent", self.clients, *files)
            self.assertEqual("web-1 at" in said, is_near, said)
            self.assertEqual("web-1 at" in self.problems(agent), is_near)

    def test_a_leader_zone_without_a_member_is_reported_until_one_joins(self):
        agent = self.start("--zone", "west", "--leader-zone", "east")
        self.assertRegex(self.problems(agent), 'zone "east" of --leader-zone.*are west')
        flags = "--state-dir", "", "--zone", "east", "--leader-zone", "east"
        self.enterContext(Agent(PROGRAM, self.folder, "n2", *flags, join=agent))
        await_true("the end of the report", lambda: not self.problems(agent))

    def test_a_configuration_that_disables_openssl_is_named(self):
        self.start_with_certificates()
        files = output_of(PROGRAM, "cert", "client", "web-1", "--dir", self.folder).split()
        key = self.write("key", output_of(PROGRAM, "key", "generate"))
        text = "openssl_conf = a\n[a]\nalg_section = b\n[b]\ndefault_properties = provider=none\n"
        broken = self.write("broken.cnf", text)
        agent = "agent", "--bind", free_address(), "--socket", self.folder / "n2.sock"
        for words in (
            ["cert", "ca", "--dir", self.folder / "other"],
            ["key", "generate"],
            ["key", "list", "--key-file", key],
            ["status", "--agent", self.clients, *files],
            ["run", "k", "--agent", self.clients, *files, "--", "true"],
            [*agent, "--dev", "--dev-certs", self.folder / "dev", "--http", free_address()],
            [*agent, "--bootstrap", "--state-dir", ""],
            [*agent, "--bootstrap", "--state-dir", "", "--key-file", key],
        ):
            result = run("env", f"OPENSSL_CONF={broken}", PROGRAM, *words)
            self.assertIn(str(broken), result.stderr, words)
            self.assertGreater(result.returncode, 0, words)

    def test_a_client_may_insist_on_another_cipher_suite(self):
        self.start_with_certificates()
        output_of(PROGRAM, "cert", "client", "web-1", "--dir", self.folder)
        files = "--cert", self.folder / "web-1.pem", "--key", self.folder / "web-1.key"
        for suite in "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256":
            curl = "curl", "--insecure", "--noproxy", "*", "--tls13-ciphers", suite, *files
            self.assertIn('"ready":true', output_of(*curl, f"https://{self.clients}/v1/hello"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
