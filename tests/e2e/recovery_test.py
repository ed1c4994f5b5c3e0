#!/usr/bin/env python3
"""The runbooks for leaving, recovery and restore, with real agents."""

import os
import pwd
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.runbook import PROGRAM, RunbookTest  # noqa: E402
from tests.released.survey import PATIENCE_S, await_true  # noqa: E402


class RecoveryTest(RunbookTest):
    def test_values_stay_and_tokens_rise_through_recovery_and_restore(self):
        agents = self.start_cluster(3)
        await_true("three voters", lambda: '"deaths":1' in agents[2].run("status").stdout)
        self.store(agents[0], "kept", "stored")
        await_true("its copy", lambda: "stored" in agents[2].run("why", "kept", "--local").stdout)
        tokens = [self.token(agents[0])]
        for agent in agents:
            agent.__exit__()
        for journal in (self.folder / "n3").glob("journal.*"):
            os.utime(journal, (0, journal.stat().st_mtime - 5 * 3600))
        survivor = self.start("n3", join=agents[0])
        await_true("the loss", lambda: "Values kept: 1;" in survivor.run("recover").stdout)
        missing = survivor.ask("status")["outage"]["missing"]
        self.assertCountEqual([voter["name"] for voter in missing], ["n1", "n2"])
        self.assertIn("may lack the writes of the last 5h", self.save(survivor).stderr)
        self.succeed(survivor, "recover", "--yes")
        self.end_quarantine(survivor)
        for name in ("first", "second", None):
            self.assertEqual(survivor.ask("value", "kept")["value"], "stored")
            tokens.append(self.token(survivor))
            survivor.__exit__()
            survivor = self.restore(name) if name else self.start("empty")
        survivor.await_grants()
        tokens.append(self.token(survivor))
        self.assertEqual(tokens, sorted(set(tokens)))

    def test_raised_tokens_stay_raised_in_a_restored_cluster(self):
        [agent] = self.start_cluster(1)
        floor = self.token(agent) + 10**14
        self.succeed(agent, "raise-tokens", f" {floor}\r")  # as a database shell prints it
        self.save(agent)
        raised = self.token(agent)
        self.assertGreater(raised, floor)
        self.assertGreater(agent.ask("status")["token_lead_ms"], 10**7)
        for bad in ("many", str(2**63 - 1)):
            self.assertEqual(agent.run("raise-tokens", bad).returncode, 2)
        agent.__exit__()
        self.assertGreater(self.token(self.restore("new")), raised)

    def test_no_tick_runs_twice_after_a_restore(self):
        ticks = self.folder / "ticks"
        ticks.touch()

        def run_ticks(agent):
            enough = len(ticks.read_text().split()) + 2
            command = [PROGRAM, "cron", "bill", "@every 1s", "--missed", "all"]
            command += ["--agent", agent.socket, "--", "printenv", "CACHALOT_TICK"]
            with ticks.open("a") as out, subprocess.Popen(command, stdout=out) as cron:
                try:
                    await_true("ticks", lambda: len(ticks.read_text().split()) >= enough)
                finally:
                    cron.terminate()

        [agent] = self.start_cluster(1)
        run_ticks(agent)
        self.save(agent)
        run_ticks(agent)
        agent.__exit__()
        run_ticks(self.restore("new"))
        ran = ticks.read_text().split()
        self.assertEqual(ran, sorted(set(ran)))

    def test_a_backup_needs_only_the_right_to_read(self):
        [agent] = self.start_cluster(1)
        self.store(agent, "kept", "stored")
        agent.__exit__()
        rules = self.folder / "rules"
        rules.write_text(f"user:{pwd.getpwuid(os.getuid()).pw_name} read,administer *\n")
        agent = self.start("n1", "--access-file", rules)
        await_true("a leader", lambda: agent.run("locks").returncode == 0)
        self.assertIn("values saved: 1", self.save(agent).stdout)

    def test_the_only_voter_leaves_only_by_force_while_its_learner_is_paused(self):
        voter, learner = self.start_cluster(2, "--leave-timeout", "1s")
        self.store(voter, "kept", "stored")
        learner.process.send_signal(signal.SIGSTOP)
        await_true("a suspicion", lambda: voter.ask("status")["members_alive"] == 1)
        refusal = voter.run("leave")
        self.assertEqual(refusal.returncode, 1)
        self.assertIn("keeps its vote", refusal.stdout)
        voter.await_grants()
        self.assertEqual(voter.ask("value", "kept")["value"], "stored")
        self.succeed(voter, "leave", "--force")
        self.assertEqual(voter.process.wait(PATIENCE_S), 0)


if __name__ == "__main__":
    unittest.main()
