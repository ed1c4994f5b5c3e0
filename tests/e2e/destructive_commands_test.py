#!/usr/bin/env python3
"""A destructive command refuses an ambiguous name, and previews the end of a cluster."""

import contextlib
import json
import os
import re
import select
import shlex
import signal
import subprocess
import sys
import unittest
from collections.abc import Iterator

sys.path.insert(0, os.getcwd())

from tests.e2e.runbook import PROGRAM, RunbookTest  # noqa: E402
from tests.released.survey import PATIENCE_S, Agent, await_true, output_of, run  # noqa: E402
from tests.runner.needs import skip_without  # noqa: E402

LOSS = "Stored values that go out of service: 1 (kept)"


def states_of(agent: Agent, name: str) -> dict[str, str]:
    members = agent.ask("members", "--all").get("members", [])
    return {each["id"]: each["state"] for each in members if each["name"] == name}


def await_spare_voter(agent: Agent) -> None:
    await_true("three voters", lambda: '"deaths":1' in agent.run("status").stdout)


class KickTest(RunbookTest):
    def rebuild(self, old: Agent, join: Agent, address: str | None) -> Agent:
        flags = "--data-dir", self.folder / "rebuilt"
        new = Agent(PROGRAM, self.folder, old.name, *flags, join=join, address=address)
        self.enterContext(new).await_grants()
        return new

    def test_the_name_of_a_rebuilt_machine_is_refused_with_a_command_for_each_member(self) -> None:
        first, _, old = self.start_cluster(3)
        await_spare_voter(first)
        old_id = old.ask("status")["id"]
        old.end()
        new = self.rebuild(old, first, old.address)
        new_id = new.ask("status")["id"]
        await_spare_voter(new)
        await_true("the failure", lambda: states_of(first, "n3").get(old_id) == "failed")

        refusal = run(PROGRAM, "kick", "n3", "--agent", first.socket)
        self.assertEqual(refusal.returncode, 1, refusal.stdout)
        listed = re.findall(r"`cachalot kick (\w+)` \(\S+, (\w+)\)", refusal.stderr)
        self.assertEqual(dict(listed), {old_id: "failed", new_id: "alive"})
        for _ in range(2):
            self.assertEqual(first.ask("kick", old_id)["voters"], 3)
        self.assertEqual(states_of(first, "n3")[new_id], "alive")
        self.assertEqual(first.ask("kick", "n3")["id"], new_id)

    def test_a_failed_voter_counts_after_the_others_have_restarted(self) -> None:
        first, second, old = self.start_cluster(3)
        await_spare_voter(first)
        await_spare_voter(second)
        old_id = old.ask("status")["id"]
        for agent in (old, first, second):
            agent.end()
        first.start()
        second.start()
        self.rebuild(old, first, None)
        refusal = first.ask("kick", "n3")
        self.assertEqual(refusal["outcome"], "refused")
        self.assertIn(f"cachalot kick {old_id}", json.dumps(refusal))


class RevokeTest(RunbookTest):
    def setUp(self) -> None:
        super().setUp()
        self.pki = self.folder / "our pki"
        self.assertEqual(self.cert("ca").returncode, 0)

    def cert(self, *words: str) -> subprocess.CompletedProcess:
        return run(PROGRAM, "cert", *words, "--dir", self.pki)

    def issue(self, name: str) -> str:
        """Returns the serial number."""
        self.assertEqual(self.cert("node", name).returncode, 0)
        shown = output_of("openssl", "x509", "-noout", "-serial", "-in", self.pki / f"{name}.pem")
        return shown.strip().removeprefix("serial=")

    def revoked(self) -> set[str]:
        shown = output_of("openssl", "crl", "-noout", "-text", "-in", self.pki / "crl.pem")
        return set(re.findall(r"Serial Number: (\w+)", shown))

    def test_a_name_with_two_certificates_is_refused_with_a_command_for_each(self) -> None:
        old, new = self.issue("n3"), self.issue("n3")
        refusal = self.cert("revoke", "n3")
        self.assertEqual(refusal.returncode, 1)
        self.assertEqual(self.revoked(), set())
        for_old, for_new, for_all = refusal.stderr.splitlines()[1:]
        self.assertRegex(for_new, f"--serial {new} .* the latest")
        output_of(PROGRAM, *shlex.split(for_old, comments=True)[1:])
        self.assertEqual(self.revoked(), {old})
        output_of(PROGRAM, *shlex.split(for_all)[1:])
        self.assertEqual(self.revoked(), {old, new})

    def test_a_revoked_certificate_makes_no_name_ambiguous(self) -> None:
        serials = set()
        for _ in range(2):
            serials.add(self.issue("n3"))
            for _ in range(2):
                self.assertEqual(self.cert("revoke", "n3").returncode, 0)
            self.assertEqual(self.revoked(), serials)

    def test_a_refused_name_does_not_keep_the_others_from_being_revoked(self) -> None:
        single = self.issue("n1")
        self.issue("n3")
        self.issue("n3")
        result = self.cert("revoke", "n3", "n1")
        self.assertEqual(result.returncode, 1)
        self.assertIn("revoked n1;", result.stdout)
        self.assertEqual(self.revoked(), {single})

    def test_a_serial_number_may_have_any_form_that_openssl_prints(self) -> None:
        serial = self.issue("n3")
        self.issue("n3")
        colons = ":".join(re.findall("..", serial.lower()))
        for typed in (f"serial={serial}", colons, hex(int(serial, 16))):
            self.assertEqual(self.cert("revoke", "n3", "--serial", typed).returncode, 0, typed)
            self.assertEqual(self.revoked(), {serial})

    def test_a_wrong_selection_revokes_nothing(self) -> None:
        own, other = self.issue("n3"), self.issue("n1")
        for words in (
            ("revoke", "n3", "--serial", other),
            ("revoke", "n3", "--serial", ""),
            ("revoke", "n3", "--serial="),
            ("revoke", "n3", "--serial", own, "--serial", "typo"),
            ("revoke", "n3", "--serial", own, "--all"),
            ("revoke", "n3", "n1", "--serial", own),
            ("node", "n3", "--all"),
        ):
            self.assertEqual(self.cert(*words).returncode, 2, words)
            self.assertEqual(self.revoked(), set(), words)


class LeaveTest(RunbookTest):
    def start_with_value(self, size: int = 1, *flags: str) -> list[Agent]:
        agents = self.start_cluster(size, *flags)
        self.store(agents[0], "kept", "stored")
        return agents

    def leave(self, agent: Agent, *flags: str) -> subprocess.CompletedProcess:
        result = run(PROGRAM, "leave", "--agent", agent.socket, *flags)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result

    @contextlib.contextmanager
    def leave_at_terminal(self, agent: Agent) -> Iterator[subprocess.Popen]:
        """Yields the command when it has shown its preview."""
        skip_without(self, "terminal")
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        words = [PROGRAM, "leave", "--agent", agent.socket]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=terminal) as command:
            shown = b""
            while b"Ctrl+C" not in shown:
                self.assertTrue(select.select([screen], [], [], PATIENCE_S)[0], shown)
                shown += os.read(screen, 4096)
            self.assertIn(LOSS, shown.decode())
            yield command

    def test_a_dry_run_changes_nothing_and_a_script_still_ends_the_cluster(self) -> None:
        (agent,) = self.start_with_value()
        preview = self.leave(agent, "--dry-run").stdout
        self.assertIn("Cluster that ends: " + agent.ask("status")["cluster"][:8], preview)
        self.assertIn(LOSS, preview)
        self.assertFalse(agent.ask("leave", "--dry-run")["is_done"])
        self.assertEqual(agent.ask("value", "kept")["value"], "stored")
        result = self.leave(agent)
        self.assertEqual(result.stdout, "left\n0 voters remain, so the cluster has ended\n")
        self.assertIn(LOSS, result.stderr)
        self.assertEqual(agent.process.wait(PATIENCE_S), 0)

    def test_only_the_last_leave_reports_a_loss(self) -> None:
        first, second = self.start_with_value(2)
        self.assertIn("may end", first.ask("leave", "--dry-run", "--force")["text"])
        self.assertNotIn("text", first.ask("leave", "--dry-run"))
        self.assertEqual(self.leave(first).stderr, "")
        await_true("the departure", lambda: second.ask("status")["members_alive"] == 1)
        answer = second.ask("leave", "--yes")
        self.assertTrue(answer["is_done"])
        self.assertIn(LOSS, answer["text"])

    def test_a_cluster_without_values_ends_without_a_preview(self) -> None:
        (agent,) = self.start_cluster(1)
        self.assertEqual(self.leave(agent).stderr, "")

    def test_a_caller_that_may_not_read_is_warned_without_the_keys(self) -> None:
        rules = self.folder / "rules"
        rules.write_text("user:* administer *\nuser:* acquire probe\nuser:* acquire kept\n")
        (agent,) = self.start_with_value(1, "--access-file", str(rules))
        warning = self.leave(agent).stderr
        self.assertIn("cannot be listed", warning)
        self.assertNotIn("kept", warning)

    def test_at_a_terminal_an_interrupt_keeps_the_cluster_and_silence_ends_it(self) -> None:
        (agent,) = self.start_with_value()
        with self.leave_at_terminal(agent) as command:
            command.terminate()
            self.assertEqual(command.wait(PATIENCE_S), -signal.SIGTERM)
        self.assertEqual(agent.ask("value", "kept")["value"], "stored")
        with self.leave_at_terminal(agent) as command:
            self.assertEqual(command.wait(PATIENCE_S), 0)
        self.assertEqual(agent.process.wait(PATIENCE_S), 0)

    def test_a_refused_stop_counts_the_values_that_are_only_in_memory(self) -> None:
        flags = "--state-dir", self.folder / "n1"
        agent = self.enterContext(Agent(PROGRAM, self.folder, "n1", *flags))
        agent.await_grants()
        self.store(agent, "kept", "stored")
        self.assertIn("stored values at stake: 1", agent.run("stop").stdout)


if __name__ == "__main__":
    unittest.main()
