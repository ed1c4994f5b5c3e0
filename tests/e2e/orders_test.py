#!/usr/bin/env python3
"""Real agents with data directories wait for an order, and say which one."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import types
import unittest
import urllib.request

sys.path.insert(0, os.getcwd())

from tests.e2e.runbook import PROGRAM, RunbookTest, values_in  # noqa: E402
from tests.released.survey import (  # noqa: E402
    PATIENCE_S, Agent, await_true, free_address, output_of, run)

FOUNDERS = ["n1", "n2", "n3"]


class OrdersTest(RunbookTest):
    def setUp(self) -> None:
        super().setUp()
        self.addresses = {name: free_address() for name in [*FOUNDERS, "n4"]}
        self.http = {name: free_address() for name in self.addresses}

    def start_member(self, name: str, *flags: str) -> Agent:
        seeds = types.SimpleNamespace(address=",".join(self.addresses.values()))
        agent = self.enterContext(Agent(
            PROGRAM, self.folder, name, "--data-dir", self.folder / name, "--http", self.http[name],
            "--founders", ",".join(FOUNDERS), *flags, join=seeds, address=self.addresses[name]))
        await_true("the agent", lambda: agent.run("status").returncode == 0)
        return agent

    def start_founders(self, *flags: str) -> list[Agent]:
        flags = flags or ("--await-init=false",)
        return [self.start_member(name, *flags) for name in FOUNDERS]

    def store_everywhere(self, agents: list[Agent], value: str) -> None:
        agents[0].await_grants()
        self.store(agents[0], "k", value)
        for agent in agents:
            await_true("the copy", lambda: value in agent.run("value", "k", "--local").stdout)

    def await_report(self, agent: Agent, kind: str, command: str, finding: str) -> None:
        """Waits until the log, the status and the metrics all report the awaited order."""
        await_true("the log", lambda: re.search(f"order_awaited.*{command}", agent.log.read_text()))
        await_true(finding, lambda: finding in agent.ask("status")["awaited_order"]["text"])
        status = agent.ask("status")
        order = status["awaited_order"]
        self.assertEqual((order["kind"], order["command"]), (kind, command))
        self.assertEqual(sum(f"`{command}`" in each for each in status["problems"]), 1, status)
        self.assertEqual(status["awaited_voters"], 0)
        sample = f'cachalot_awaited_order{{order="{kind}",command="{command.split()[1]}"}} 1'
        await_true("the metric", lambda: sample in self.read_metrics(agent))

    def read_metrics(self, agent: Agent) -> str:
        url = f"http://{self.http[agent.name]}/metrics"
        try:
            with urllib.request.urlopen(url, timeout=PATIENCE_S) as reply:
                return str(reply.read().decode())
        except OSError:
            return ""

    def assert_refused(self, result: subprocess.CompletedProcess[str], code: int, why: str) -> None:
        self.assertEqual(result.returncode, code, result.stdout)
        self.assertIn(why, result.stdout + result.stderr)

    def test_blank_founders_wait_for_init_and_again_when_their_volumes_are_missing(self) -> None:
        first, second = (self.start_member(name) for name in FOUNDERS[:2])
        self.await_report(first, "init", "cachalot init", "blank")
        self.assert_refused(first.run("try", "k"), 4, "cachalot init")
        self.assertNotIn("--bootstrap", first.run("recover").stdout)
        await_true("the second founder", lambda: first.ask("status")["members_alive"] == 2)
        self.assert_refused(first.run("init", "--timeout", "2s"), 4, "missing: n3")
        agents = [first, second, self.start_member("n3")]
        self.store_everywhere(agents, "kept")
        await_true("the end of the wait", lambda: "order_wait_ended" in first.log.read_text())
        cluster = first.ask("status")["cluster"]
        for agent in agents:
            self.assertTrue(agent.ask("init")["existed"])
            self.assertEqual(agent.ask("status")["awaited_order"]["kind"], "none")

        for agent in agents:
            agent.end()
            (self.folder / agent.name).rename(self.folder / f"{agent.name}.away")
        agents = self.start_founders("--await-init")
        for agent in agents:
            self.await_report(agent, "init", "cachalot init", "blank")
        for agent in agents:
            agent.end()
            shutil.rmtree(self.folder / agent.name)
            (self.folder / f"{agent.name}.away").rename(self.folder / agent.name)
        first, *_ = self.start_founders("--await-init")
        first.await_grants()
        self.assertEqual(first.ask("status")["cluster"], cluster)
        self.assertEqual(first.ask("value", "k")["value"], "kept")

    def test_init_names_the_founders_at_another_member(self) -> None:
        other = self.start_member("n4")
        self.assert_refused(other.run("init", "--timeout", "2s"), 1, "n1, n2, n3")

    def test_init_names_a_founder_with_another_list(self) -> None:
        first, _ = (self.start_member(name) for name in FOUNDERS[:2])
        for flags in [], ["--founders", "n1,n2,n3,n4"]:
            with Agent(PROGRAM, self.folder, "n3", "--data-dir", self.folder / "n3", *flags,
                       join=first, address=self.addresses["n3"]):
                await_true("the report", lambda: "that list: n3" in first.run("status").stdout)
                self.assert_refused(first.run("init", "--timeout", "2s"), 4, "that list: n3")

    def test_a_founder_that_awaits_no_init_passes_it_on(self) -> None:
        first = self.start_member("n1", "--await-init=false")
        for name in FOUNDERS[1:]:
            self.start_member(name)
        self.succeed(first, "init", "--timeout", "50s")
        self.assertTrue(first.ask("status")["has_leader"])

    def test_init_at_a_founder_in_memory_names_the_others(self) -> None:
        other, _ = (self.start_member(name) for name in FOUNDERS[1:])
        with Agent(PROGRAM, self.folder, "n1", "--state-dir=", "--founders", ",".join(FOUNDERS),
                   join=other) as first:
            await_true("the advice",
                       lambda: "one of n2, n3" in first.run("init", "--timeout", "1s").stdout)

    def test_status_and_init_name_a_key_that_differs(self) -> None:
        first = self.start_member("n1")
        self.start_member("n2", "--insecure")
        await_true("the report", lambda: "--insecure" in str(first.ask("status")["problems"]))
        self.assert_refused(first.run("init", "--timeout", "1s"), 4, "--insecure")

    def test_init_waits_for_an_agent_that_is_starting(self) -> None:
        init = self.enterContext(subprocess.Popen(
            [PROGRAM, "init", "--timeout", "50s", "--agent", self.folder / "n1.sock"]))
        self.start("n1", "--await-init")
        self.assertEqual(init.wait(PATIENCE_S), 0)

    def test_the_option_needs_a_data_directory(self) -> None:
        config, address = self.folder / "config", free_address()
        config.write_text(f'bind = "{address}"\njoin = ["{address}"]\nawait-init = true\n')
        check = [PROGRAM, "agent", "--config", config, "--check-config"]
        check += ["--socket", self.folder / "s"]
        self.assert_refused(run(*check, "--state-dir="), 2, "--await-init excludes --state-dir")
        self.assertIn("is valid", output_of(*check, "--data-dir", self.folder / "data"))

    def test_blank_founders_that_hear_a_survivor_wait_for_its_recovery(self) -> None:
        *founders, survivor = agents = [*self.start_founders(), self.start_member("n4")]
        self.store_everywhere(agents, "kept")
        cluster = survivor.ask("status")["cluster"][:8]
        for agent in founders:
            agent.end()
            shutil.rmtree(self.folder / agent.name)
        self.await_report(survivor, "recovery", "cachalot recover", cluster)
        first = self.start_member("n1")
        await_true("the survivor's answer", lambda: cluster in first.run("status").stdout)
        self.assertNotIn("missing:", first.run("status").stdout)
        for agent in [first, self.start_member("n2"), self.start_member("n3")]:
            self.await_report(agent, "recovery", "cachalot recover", cluster)
        self.assert_refused(first.run("init", "--timeout", "2s"), 1, "cachalot recover")
        self.assertRegex(first.ask("recover")["text"], f"NO VALUES.*{survivor.address}")
        self.succeed(survivor, "recover", "--yes")
        self.end_quarantine(survivor)
        first.await_grants()
        self.assertEqual(first.ask("value", "k")["value"], "kept")

    def lose_two_volumes(self) -> Agent:
        """Pauses the leader, and returns it after the other founders have lost their volumes."""
        agents = self.start_founders()
        self.store_everywhere(agents, "kept")
        await_true("three voters", lambda: all(
            each.ask("status")["survival"]["deaths"] == 1 for each in agents))
        status = agents[0].ask("status")
        survivor = next(each for each in agents if each.ask("status")["id"] == status["leader"])
        survivor.process.send_signal(signal.SIGSTOP)
        self.addCleanup(survivor.process.send_signal, signal.SIGCONT)
        for agent in agents:
            if agent is not survivor:
                agent.end()
                shutil.rmtree(self.folder / agent.name)
        return survivor

    def test_a_survivor_points_to_the_volumes_of_its_missing_voters(self) -> None:
        survivor = self.lose_two_volumes()
        survivor.process.send_signal(signal.SIGCONT)
        self.await_report(survivor, "recovery", "cachalot recover", "check their volumes")
        await_true("the isolation", lambda: survivor.ask("status")["outage"]["hears_nobody"])
        self.assertIn("check their volumes", survivor.ask("recover")["text"])
        table = output_of(PROGRAM, "status", "--agent", survivor.socket)
        self.assertRegex(table, r"members alive +(1|[23] when last heard)\n")
        for command in ["value", "k"], ["locks"], ["members"]:
            result = survivor.run(*command, "--timeout", "200ms")
            self.assert_refused(result, 4, "no answer from the cluster within 200ms; quorum lost")
        self.assertIn("quorum lost", survivor.run("try", "k", "--timeout", "200ms").stdout)

    def test_voters_that_rejoin_without_their_logs_are_named(self) -> None:
        survivor = self.lose_two_volumes()
        names = [name for name in FOUNDERS if name != survivor.name]
        blank, _ = (self.start_member(name) for name in names)
        survivor.process.send_signal(signal.SIGCONT)
        finding = f"without their logs, and so count as missing: {', '.join(names)}. Mount"
        await_true(finding, lambda: finding in survivor.run("status").stdout)
        await_true("the advice", lambda: "volume" in str(blank.ask("status")["problems"]))

    def test_founders_without_their_journals_wait(self) -> None:
        agents = self.start_founders()
        self.store_everywhere(agents, "lost")
        cluster = agents[0].ask("status")["cluster"][:8]
        for agent in agents:
            agent.end()
            for journal in (self.folder / agent.name).glob("journal.*"):
                journal.unlink()
        agents = self.start_founders()
        for agent in agents:
            self.await_report(agent, "recovery", "cachalot recover", cluster)
        self.succeed(agents[0], "recover", "--yes")
        self.end_quarantine(agents[0])
        agents[2].await_grants()

    def test_founders_with_different_backups_wait_and_name_the_latest(self) -> None:
        with self.start("old") as old:
            for value, names in ("earlier", ["n1", "n3"]), ("later", ["n2"]):
                self.store_everywhere([old], value)
                self.save(old)
                for name in names:
                    output_of(PROGRAM, "snapshot", "restore", self.backup, self.folder / name)
        first, latest, third = self.start_founders()
        for agent in first, latest, third:
            self.await_report(agent, "source", "cachalot recover", "those of n2 are the latest")
        self.assertIn("different values", latest.ask("recover")["text"])
        self.succeed(latest, "recover", "--yes")
        self.end_quarantine(latest)
        first.await_grants()
        self.assertEqual(first.ask("value", "k")["value"], "later")

        def orphans() -> list[pathlib.Path]:
            return [path for path in (self.folder / "n1").glob("orphaned-values.*")
                    if path.suffix != ".new"]

        await_true("the orphaned values", orphans)
        self.assertEqual(values_in(orphans()[0]), {"k": "earlier"})

    def test_a_cluster_without_values_does_not_end_for_a_used_newcomer(self) -> None:
        first, *_ = self.start_founders()
        first.await_grants()
        cluster = first.ask("status")["cluster"]
        with self.start("n4") as newcomer:
            self.store_everywhere([newcomer], "tried")
        newcomer = self.start_member("n4")
        self.await_report(newcomer, "dissolution", "cachalot dissolve", cluster[:8])
        self.succeed(newcomer, "dissolve", "--yes")
        await_true("its move", lambda: newcomer.ask("status")["cluster"] == cluster)
        self.assertEqual(first.ask("status")["cluster"], cluster)


if __name__ == "__main__":
    unittest.main()
