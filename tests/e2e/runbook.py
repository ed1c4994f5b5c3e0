"""Real agents with data directories, and the steps of the runbooks."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from tests.released.survey import PATIENCE_S, Agent, await_true, output_of

PROGRAM = os.path.abspath("tools/cachalot")


def values_in(path):
    shown = json.loads(output_of(PROGRAM, "snapshot", "show", path, "--json"))
    return {each["key"]: each["value"] for each in shown["values"]}


class RunbookTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.backup = self.folder / "backup"

    def start(self, name, *flags, join=None):
        flags = ("--data-dir", self.folder / name, *flags)
        return self.enterContext(Agent(PROGRAM, self.folder, name, *flags, join=join))

    def start_cluster(self, size, *flags):
        agents = [self.start("n1", *flags)]
        agents += [self.start(f"n{i + 1}", *flags, join=agents[0]) for i in range(1, size)]
        for agent in agents:
            agent.await_grants()
        return agents

    def succeed(self, agent, *command):
        result = agent.run(*command)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result

    def store(self, agent, key, value):
        self.succeed(agent, "run", key, "--", PROGRAM, "value", key, "--set", value, "--stay")

    def token(self, agent):
        return int(self.succeed(agent, "run", "t", "--", "printenv", "CACHALOT_TOKEN").stdout)

    def save(self, agent):
        command = [PROGRAM, "snapshot", "save", self.backup, "--agent", agent.socket]
        return subprocess.run(
            command, capture_output=True, text=True, check=True, timeout=PATIENCE_S
        )

    def end_quarantine(self, agent):
        await_true("the agent", lambda: agent.run("status").returncode == 0)
        await_true("the quarantine", lambda: agent.ask("end-quarantine")["remaining_ms"] > 10000)
        self.assertFalse(agent.ask("status")["has_session"])
        await_true("its end", lambda: agent.run("end-quarantine", "--yes").returncode == 0)

    def restore(self, name):
        for _ in range(2):
            output_of(PROGRAM, "snapshot", "restore", self.backup, self.folder / name)
        agent = self.start(name)
        self.end_quarantine(agent)
        return agent
