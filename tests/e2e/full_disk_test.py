#!/usr/bin/env python3
"""The failure tolerance does not count a voter whose disk is full."""

import errno
import os
import pathlib
import subprocess
import sys
import unittest
import urllib.request

sys.path.insert(0, os.getcwd())

from tests.e2e.runbook import PROGRAM, RunbookTest  # noqa: E402
from tests.released.survey import (  # noqa: E402
    PATIENCE_S, Agent, await_true, free_address, output_of,
)
from tests.runner.needs import skip_without  # noqa: E402

MOUNT = 'mount -n -t tmpfs -o size=8m,mode=700 none "$0" && exec "$@"'
STORE_A_VALUE = [PROGRAM, "value", "k", "--set", "v" * 4000, "--stay"]


class SmallDiskAgent(Agent):
    """An agent whose data directory is on a tmpfs of its own."""

    def __init__(self, folder: pathlib.Path, name: str, join: Agent | None) -> None:
        self.disk = folder / name
        self.disk.mkdir()
        self.http = free_address()
        flags = "--data-dir", self.disk / "data", "--http", self.http
        super().__init__(PROGRAM, folder, name, *flags, join=join)

    def start(self) -> None:
        namespace = ["unshare", "--map-root-user", "--mount", "sh", "-c", MOUNT, self.disk]
        with open(self.log, "a") as log:
            self.process = subprocess.Popen([*namespace, *self.words], stdout=log)

    def filler(self) -> pathlib.Path:
        return pathlib.Path(f"/proc/{self.process.pid}/root{self.disk}/filler")

    def fill_disk(self) -> None:
        """Takes all free space, also what a save has released since the last call."""
        try:
            with open(self.filler(), "ab") as filler:
                filler.write(bytes(9 << 20))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise

    def table(self, command: str) -> str:
        return output_of(PROGRAM, command, "--agent", self.socket)

    def metrics(self) -> bytes:
        with urllib.request.urlopen(f"http://{self.http}/metrics", timeout=PATIENCE_S) as response:
            return response.read()

    def survival(self) -> dict:
        return self.ask("status")["survival"]


class FullDiskTest(RunbookTest):
    def start_on_small_disks(self, size: int) -> list[SmallDiskAgent]:
        skip_without(self, "user-namespaces")
        agents: list[SmallDiskAgent] = []
        for i in range(size):
            join = agents[0] if agents else None
            agents.append(self.enterContext(SmallDiskAgent(self.folder, f"n{i + 1}", join)))
            agents[-1].await_grants()
        for agent in agents:
            await_true("all voters", lambda at=agent: at.survival()["deaths"] == size // 2)
        return agents

    def fill_until_reported(self, agent: SmallDiskAgent) -> dict:
        """Returns the first status that reports the full disk."""
        status = {}

        def is_reported() -> bool:
            agent.fill_disk()
            status.update(agent.ask("status"))
            return any("cannot save" in problem for problem in status["problems"])

        await_true("the report of the full disk", is_reported)
        return status

    def fill_until_a_write_fails(self, full: SmallDiskAgent, others: list[SmallDiskAgent]) -> None:
        self.fill_until_reported(full)

        def has_failed() -> bool:
            others[0].run("run", "k", "--wait", "1s", "--", *STORE_A_VALUE)
            return all(agent.survival()["voters_alive"] == 2 for agent in others)

        await_true("the failed write", has_failed)

    def test_all_omit_an_idle_voter_until_its_disk_has_room(self) -> None:
        agents = self.start_on_small_disks(3)
        first, _, full = agents
        self.assertEqual(self.fill_until_reported(full)["survival"]["deaths"], 0)
        for agent in agents:
            await_true("the lower tolerance", lambda at=agent: at.survival()["deaths"] == 0)
            self.assertIn(b"\ncachalot_deaths_survived 0\n", agent.metrics())
            self.assertIn("2 of 3 voters are counted; not counted: n3\n", agent.table("status"))
        self.assertIn("disk is full or failing: n3.", first.table("status"))
        self.assertIn("its vote is needed", first.run("stop").stdout)
        await_true("a line in the log", lambda: "free some space" in full.log.read_text())
        full.filler().unlink()
        await_true("its end in the log", lambda: "works again" in full.log.read_text())
        for agent in agents:
            await_true("the former tolerance", lambda at=agent: at.survival()["deaths"] == 1)
            await_true("the end of the report", lambda at=agent: not at.ask("status")["problems"])

    def test_a_voter_whose_write_has_failed_may_stop(self) -> None:
        first, second, full = self.start_on_small_disks(3)
        self.fill_until_a_write_fails(full, [first, second])
        await_true("the long save", lambda: "unless that disk is full" in full.table("status"))
        await_true("the stop", lambda: full.run("stop").returncode == 0)

    def test_the_next_leader_names_the_full_disk_of_the_former(self) -> None:
        full, *others = self.start_on_small_disks(3)
        self.fill_until_a_write_fails(full, others)
        former = full.ask("status")["id"]

        def names_the_disk(agent: SmallDiskAgent) -> bool:
            status = agent.ask("status")
            has_successor = status["has_leader"] and status["leader"] != former
            is_named = any("full or failing: n1." in problem for problem in status["problems"])
            return has_successor and status["survival"]["voters_alive"] == 2 and is_named

        await_true("the report under the next leader", lambda: all(map(names_the_disk, others)))

    def test_a_voter_may_not_stop_if_another_disk_is_full_too(self) -> None:
        _, second, third = self.start_on_small_disks(3)
        for agent in second, third:
            self.fill_until_reported(agent)
        await_true("the report", lambda: "1 of 3 voters is counted" in third.table("status"))
        self.assertIn("its vote is needed", third.run("stop").stdout)

    def test_the_only_voter_has_no_quorum_once_a_write_has_failed(self) -> None:
        (full,) = self.start_on_small_disks(1)
        self.fill_until_reported(full)

        def has_failed() -> bool:
            full.run("run", "k", "--wait", "1s", "--", *STORE_A_VALUE)
            return not full.survival()["has_majority"]

        await_true("the failed write", has_failed)


if __name__ == "__main__":
    unittest.main()
