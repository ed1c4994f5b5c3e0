#!/usr/bin/python3
"""An agent among the habits of operators: cleaners, limits, volumes and certificates."""

import os
import pathlib
import shutil
import tempfile
import unittest

from tests.released.survey import Agent, await_true

PROGRAM = os.path.abspath("tools/cachalot")


class OperationsTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.data = self.folder / "data"

    def start(self, *flags, name="n1", program=PROGRAM):
        agent = self.enterContext(Agent(program, self.folder, name, "--session-ttl", "1s", *flags))
        agent.await_grants()
        return agent

    def log(self):
        return (self.folder / "n1.log").read_text()

    def store(self, agent, value):
        result = agent.run("run", "k", "--", PROGRAM, "value", "k", "--set", value, "--stay")
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_a_value_survives_the_removal_of_the_files_that_it_is_written_to(self):
        removals = {
            "journal": lambda: [file.unlink() for file in self.data.glob("journal.*")],
            "files": lambda: [file.unlink() for file in self.data.iterdir()],
            "directory": lambda: shutil.rmtree(self.data),
        }
        agent = self.start("--data-dir", self.data)
        for name, remove in removals.items():
            remove()
            self.store(agent, name)
            await_true("the report", lambda: "files_restored" in self.log())
            agent.__exit__()
            agent = self.start("--data-dir", self.data)
            self.assertEqual(agent.ask("value", "k")["value"], name)

    def test_an_idle_agent_restores_its_state_and_its_socket(self):
        agent = self.start("--state-dir", self.data)
        shutil.rmtree(self.data)
        os.unlink(agent.socket)
        await_true("the state", (self.data / "memory").exists)
        agent.await_grants()


if __name__ == "__main__":
    unittest.main()
