#!/usr/bin/env python3
"""An operator's slips with real agents lose no stored value."""

import fcntl
import os
import pathlib
import shutil
import signal
import sys
import unittest
import urllib.request

sys.path.insert(0, os.getcwd())

from tests.e2e.runbook import PROGRAM, RunbookTest, values_in  # noqa: E402
from tests.released.survey import (  # noqa: E402
    PATIENCE_S, await_true, free_address, output_of, run)


def flip_a_bit(path):
    data = bytearray(path.read_bytes())
    data[50] ^= 1
    path.write_bytes(data)


class StoredValuesTest(RunbookTest):
    def start_with_value(self, name, *flags):
        agent = self.start(name, *flags)
        agent.await_grants()
        self.store(agent, "kept", name)
        return agent

    def test_a_missing_backup_is_named_with_what_to_pass(self):
        result = run(PROGRAM, "snapshot", "show", self.backup)
        self.assertNotEqual(result.returncode, 0)
        self.assertIn("does not exist; pass a file that `snapshot save`", result.stderr)

    def test_a_used_replacement_joins_when_told_and_reports_its_values_until_their_removal(self):
        first, second, third = self.start_cluster(3)
        await_true("three voters", lambda: '"deaths":1' in first.run("status").stdout)
        self.store(first, "kept", "ours")
        cluster = first.ask("status")["cluster"]
        third.__exit__()
        self.assertEqual(first.ask("kick", "n3")["voters"], 1)
        self.start_with_value("n4").__exit__()
        http = free_address()
        newcomer = self.start("n4", "--http", http, join=first)
        for agent in (first, newcomer):
            await_true("the report", lambda at=agent: "neither dis" in at.run("status").stdout)
        with urllib.request.urlopen(f"http://{http}/metrics", timeout=PATIENCE_S) as metrics:
            self.assertIn(b"\ncachalot_other_clusters 1\n", metrics.read())
        self.assertIn("out of service: 1 (kept)", newcomer.ask("dissolve")["text"])
        self.assertEqual(newcomer.run("dissolve", "--into", "other", "--yes").returncode, 1)
        self.assertEqual(newcomer.ask("value", "kept")["value"], "n4")
        self.succeed(newcomer, "dissolve", "--into", cluster[:8], "--yes")
        await_true("the file", lambda: "orphaned-values" in newcomer.run("status").stdout)
        await_true("only that file", lambda: len(newcomer.ask("status")["orphaned_values"]) == 1)
        status = newcomer.ask("status")
        self.assertEqual(status["cluster"], cluster)
        self.assertEqual(newcomer.ask("value", "kept")["value"], "ours")
        (path,) = status["orphaned_values"]
        self.assertIn(path, " ".join(status["problems"]))
        with urllib.request.urlopen(f"http://{http}/metrics", timeout=PATIENCE_S) as metrics:
            self.assertIn(b"\ncachalot_orphaned_value_files 1\n", metrics.read())
        pathlib.Path(path).rename(self.backup)
        await_true("the end of the report", lambda: not newcomer.ask("status")["orphaned_values"])
        self.assertEqual(self.restore("n5").ask("value", "kept")["value"], "n4")

        self.backup.unlink()
        (journal,) = (self.folder / "n4").glob("given-up-journal.*")
        output_of(PROGRAM, "snapshot", "save", self.backup, "--from", journal)
        self.assertEqual(values_in(self.backup), {"kept": "n4"})
        await_true("three voters again", lambda: '"deaths":1' in first.run("status").stdout)
        self.assertIn("1 voter remains", output_of(PROGRAM, "leave", "--agent", second.socket))

    def test_a_recovery_that_a_restart_interrupts_is_reported(self):
        first = self.start_with_value("n1")
        second = self.start("n2", join=first)
        second.await_grants()
        second.words[second.words.index("--birth-delay") + 1] = "1m"
        second.restart(signal.SIGTERM)
        await_true("the log", lambda: "n1" in second.run("value", "kept", "--local").stdout)
        first.__exit__()
        await_true("the order", lambda: second.run("recover", "--yes").returncode == 0)
        await_true("its save", (self.folder / "n2" / "values").exists)
        second.restart(signal.SIGTERM)
        await_true("the report", lambda: "interrupted the recovery" in second.run("status").stdout)

    def test_a_log_stays_until_its_values_can_be_saved(self):
        self.start_with_value("n1").__exit__()
        obstacle = self.folder / "n1" / "values.salvaged.new"
        obstacle.mkdir()
        self.assertNotEqual(self.start("n1", "--force-bootstrap").process.wait(PATIENCE_S), 0)
        obstacle.rmdir()
        agent = self.start("n1", "--force-bootstrap")
        self.end_quarantine(agent)
        self.assertEqual(agent.ask("value", "kept")["value"], "n1")

    def test_a_backup_that_would_not_be_whole_leaves_the_former_one(self):
        rules = self.folder / "rules"
        rules.write_text("user:* acquire,administer *\n")
        agent = self.start_with_value("n1", "--access-file", rules)
        self.save(agent)

        def assert_refused(agent, cause):
            result = agent.run("snapshot", "save", self.backup)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(cause, result.stderr)
            self.assertEqual(values_in(self.backup), {"kept": "n1"})

        with open(f"{self.backup}.cachalot-draft", "w") as other_writer:
            fcntl.flock(other_writer, fcntl.LOCK_EX)
            assert_refused(agent, "another process")
        rules.write_text("user:* administer *\nuser:* acquire kept\n")
        await_true("the narrower rule", lambda: agent.run("locks").returncode != 0)
        assert_refused(agent, "--tokens-only")
        self.succeed(agent, "snapshot", "save", self.backup, "--tokens-only")
        restored = run(PROGRAM, "snapshot", "restore", self.backup, self.folder / "new")
        self.assertIn("no values", restored.stderr)

    def test_a_backup_leaves_a_file_with_a_similar_name(self):
        agent = self.start_with_value("n1")
        other = self.backup.with_name(f"{self.backup.name}.new")
        self.succeed(agent, "snapshot", "save", other)
        self.save(agent)
        self.assertEqual(values_in(other), {"kept": "n1"})

    def test_a_backup_can_be_restored_into_a_new_file_system(self):
        self.save(self.start_with_value("n1"))
        (self.folder / "volume" / "lost+found").mkdir(parents=True)
        result = run(PROGRAM, "snapshot", "restore", self.backup, self.folder / "volume")
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_an_order_to_end_reaches_only_the_first_agent_of_a_list(self):
        agent = self.start_with_value("n1")
        gone = self.folder / "gone.sock"
        for order in ("leave", "stop"):
            result = run(PROGRAM, order, "--force", "--agent", f"{gone},{agent.socket}")
            self.assertIn("gone.sock", result.stderr)
        result = run(PROGRAM, "stop", "--force", "--agent", f"{agent.socket},{gone}")
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_only_an_administrator_holds_an_upgrade(self):
        rules = self.folder / "rules"
        rules.write_text("user:* administer *\nuser:* acquire probe\n")
        (agent,) = self.start_cluster(1, "--access-file", rules)
        for command, is_held in [(["hold"], True), (["finalize"], True), (["resume"], False),
                                 (["hold"], True), (["finalize", "--yes"], False)]:
            self.succeed(agent, "upgrade", *command)
            self.assertEqual(agent.ask("upgrade")["held"], is_held, command)
        rules.write_text("cert:admin administer *\nuser:* acquire *\n")
        await_true("the other rule", lambda: agent.run("locks").returncode == 0)
        for command in [["hold"], ["resume"], ["finalize", "--yes"]]:
            self.assertEqual(agent.run("upgrade", *command).returncode, 2, command)

    def test_verify_accepts_the_directories_from_which_an_agent_starts(self):
        for _ in range(2):
            self.start_with_value("n1").__exit__()
        changes = {
            "intact": (True, lambda copy: None),
            "no-metadata": (True, lambda copy: (copy / "memory").unlink()),
            "no-journal": (True, lambda copy: [each.unlink() for each in copy.glob("journal.*")]),
            "bad-old-journal": (True, lambda copy: (copy / "journal.1").write_text("x")),
            "bad-new-journal": (False, lambda copy: (copy / "journal.99").write_text("x")),
            "bad-metadata": (False, lambda copy: flip_a_bit(copy / "memory")),
            "bad-values": (False, lambda copy: (copy / "values").write_text("x")),
            "bad-lock": (False, lambda copy: [(copy / "lock").unlink(), (copy / "lock").mkdir()]),
            "open-to-all": (False, lambda copy: copy.chmod(0o777)),
        }
        for name, (starts, change) in changes.items():
            with self.subTest(name):
                change(shutil.copytree(self.folder / "n1", self.folder / name))
                verdict = run(PROGRAM, "journal", "verify", self.folder / name)
                self.assertEqual(verdict.returncode == 0, starts, verdict.stderr)
                with self.start(name) as agent:
                    if starts:
                        await_true("the agent", lambda: agent.run("status").returncode == 0)
                    else:
                        self.assertGreater(agent.process.wait(PATIENCE_S), 0)


if __name__ == "__main__":
    unittest.main()
