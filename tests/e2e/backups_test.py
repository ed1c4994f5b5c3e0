#!/usr/bin/env python3
"""Only its continuation replaces a backup, and a restore happens or is reported."""

import os
import shutil
import sys
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.runbook import PROGRAM, RunbookTest, values_in  # noqa: E402
from tests.released.survey import await_true, output_of, run  # noqa: E402


class BackupsTest(RunbookTest):
    def start_with_value(self, name, value, *flags):
        agent = self.start(name, *flags)
        agent.await_grants()
        self.store(agent, "k", value)
        return agent

    def kept(self):
        return sorted(values_in(path)["k"] for path in self.folder.glob("backup.kept-*"))

    def test_one_cluster_has_one_file_through_restarts(self):
        self.backup.touch()
        for value in "first", "second":
            with self.start_with_value("n1", value) as agent:
                self.assertEqual(self.save(agent).stderr, "")
            output_of(PROGRAM, "snapshot", "save", self.backup, "--from", self.folder / "n1")
        self.assertEqual((values_in(self.backup), self.kept()), ({"k": "second"}, []))

    def test_the_last_backup_of_each_earlier_cluster_is_kept(self):
        first = self.start_with_value("n1", "first")
        self.save(first)
        for name in "second", "third":
            agent = self.start_with_value(name, name)
            self.assertIn("backup.kept-", self.save(agent).stderr)
            self.assertEqual(self.save(agent).stderr, "")
        self.succeed(first, "snapshot", "save", self.backup, "--force")
        self.assertEqual(self.kept(), ["first", "second"])

    def test_tokens_alone_do_not_continue_a_whole_backup(self):
        agent = self.start_with_value("n1", "whole")
        self.save(agent)
        for _ in range(2):
            self.succeed(agent, "snapshot", "save", self.backup, "--tokens-only")
        self.assertEqual(self.kept(), ["whole"])

    def test_a_damaged_backup_is_kept(self):
        agent = self.start_with_value("n1", "v")
        self.save(agent)
        damaged = self.backup.read_bytes()[:-1]
        self.backup.write_bytes(damaged)
        self.save(agent)
        self.assertEqual([path.read_bytes() for path in self.folder.glob("backup.*")], [damaged])

    def test_an_earlier_state_of_the_cluster_does_not_continue_a_later_one(self):
        self.start_with_value("n1", "old").end()
        copy = shutil.copytree(self.folder / "n1", self.folder / "copy")
        for _ in range(3):
            with self.start_with_value("n1", "new") as agent:
                self.save(agent)
        result = run(PROGRAM, "snapshot", "save", self.backup, "--from", copy)
        self.assertNotEqual(result.returncode, 0)
        self.assertIn("may be older", result.stderr)
        self.assertEqual(values_in(self.backup), {"k": "new"})
        reverted = self.start("copy")
        reverted.await_grants()
        self.save(reverted)
        self.assertEqual((values_in(self.backup), self.kept()), ({"k": "old"}, ["new"]))

    def test_a_restore_does_not_replace_another_that_waits(self):
        agent = self.start_with_value("n1", "first")
        self.save(agent)
        restore = PROGRAM, "snapshot", "restore", self.backup, self.folder / "new"
        output_of(*restore)
        (self.folder / "new/memory").unlink()
        self.store(agent, "k", "second")
        self.save(agent)
        self.assertIn("not empty", run(*restore).stderr)

    def test_the_commands_find_the_name_of_the_cluster(self):
        self.start_with_value("n1", "v", "--cluster", "orders").end()
        output_of(PROGRAM, "journal", "verify", self.folder / "n1")
        for source in self.folder / "n1", max(self.folder.glob("n1/journal.?")):
            output_of(PROGRAM, "snapshot", "save", self.backup, "--from", source)
        self.assertEqual(values_in(self.backup), {"k": "v"})
        restore = PROGRAM, "snapshot", "restore", self.backup, self.folder / "new"
        self.assertNotEqual(run(*restore, "--cluster", "cachalot").returncode, 0)
        output_of(*restore)

    def assert_restore_is_reported(self, running):
        self.store(running, "k", "bad")
        output_of(PROGRAM, "snapshot", "restore", self.backup, self.folder / "late")
        late = self.start("late", join=running)
        await_true("the problem", lambda: "was not restored" in late.run("status").stdout)
        await_true("the log", lambda: "was not restored" in late.log.read_text())
        self.assertNotIn("are restored", late.log.read_text())
        self.assertEqual(values_in(*late.ask("status")["orphaned_values"]), {"k": "good"})

    def test_a_restore_that_meets_the_old_cluster_is_reported(self):
        agent = self.start_with_value("n1", "good")
        self.save(agent)
        self.assert_restore_is_reported(agent)

    def test_a_restore_that_meets_an_earlier_one_of_its_backup_is_reported(self):
        with self.start_with_value("n1", "good") as agent:
            self.save(agent)
        self.assert_restore_is_reported(self.restore("n2"))

    def test_a_restore_announces_that_it_overrides_a_hold(self):
        (agent,) = self.start_cluster(1)
        self.succeed(agent, "upgrade", "hold")
        self.save(agent)
        result = run(PROGRAM, "snapshot", "restore", self.backup, self.folder / "new")
        self.assertIn("upgrade hold", result.stderr)


if __name__ == "__main__":
    unittest.main()
