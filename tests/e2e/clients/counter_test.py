#!/usr/bin/env python3
"""Clients in all languages contend for one lock while their agents fail.

Each client appends "TOKEN BEGIN_NS END_NS NAME" to its file for each time that it held the lock.
"""

import argparse
import collections
import itertools
import os
import shutil
import signal
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.clients.durable_cluster import ClusterTest, now  # noqa: E402
from tests.released.survey import PATIENCE_S, await_true  # noqa: E402

PYTHON = ["python3", "tests/tools/python/counter_client.py"]
CLIENTS = {
    "c++": ["tests/e2e/clients/counter"],
    "curl": ["tests/e2e/clients/counter.sh"],
    "go": ["tests/tools/go/go_counter"],
    "threads": [*PYTHON, "threads"],
    "asyncio": [*PYTHON, "asyncio"],
}
# Long enough for clients to give a stopped agent up.
STOPPED_S = 1.5


class CounterTest(ClusterTest):
    def generate_node_client(self):
        folder = self.folder / "node"
        shutil.copytree("tests/e2e/clients/node", folder)
        shutil.copy("tools/agent/http/openapi.yaml", folder)
        for command in (["npm", "install"], ["npm", "run", "build"]):
            subprocess.run(command, cwd=folder, check=True, timeout=600)
        return ["node", folder / "counter.js"]

    def stop(self, *agents):
        for agent in agents:
            agent.process.send_signal(signal.SIGSTOP)
        time.sleep(STOPPED_S)
        for agent in agents:
            agent.process.send_signal(signal.SIGCONT)

    def faults(self):
        for turn in itertools.count():
            a, b, c = self.agents[turn % 3:] + self.agents[:turn % 3]
            yield lambda: a.restart(signal.SIGTERM)
            yield lambda: b.restart(signal.SIGKILL)
            yield lambda: self.stop(c)
            # The agent that is left is cut off from its quorum.
            yield lambda: self.stop(b, c)

    def test_no_two_clients_believe_at_once(self):
        self.start_cluster()
        clients = {**CLIENTS, "node": self.generate_node_client()} if ARGUMENTS.node else CLIENTS
        files = {name: self.folder / f"{name}.holds" for name in clients}
        processes = []
        for i, (name, words) in enumerate(clients.items()):
            files[name].touch()
            env = dict(os.environ, CACHALOT_AGENT=self.listing(i % 3), PYTHONPATH="tools/python")
            processes.append(self.start([*words, "counter", files[name], "86400"], env=env))

        def await_progress():
            sizes = {file: file.stat().st_size for file in files.values()}
            for file, size in sizes.items():
                await_true(f"a line in {file.name}", lambda: file.stat().st_size > size)

        await_progress()
        end = now() + ARGUMENTS.seconds
        for count, fault in enumerate(self.faults()):
            if count >= 4 and now() > end:
                break
            fault()
            await_progress()
        self.assertEqual([process.poll() for process in processes], [None] * len(processes))
        for process in processes:
            process.kill()
            process.wait(PATIENCE_S)

        holds = sorted(
            (*map(int, line.split()[:3]), name)
            for name, file in files.items()
            for line in file.read_text().splitlines()
        )
        for earlier, later in itertools.pairwise(holds):
            self.assertLess(earlier[0], later[0], "one token was granted twice")
            self.assertLess(earlier[2], later[1], f"{earlier} overlaps {later}")
        print(count, "faults; holds:", dict(collections.Counter(hold[3] for hold in holds)))


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--seconds", type=float, default=0)
    parser.add_argument("--node", action="store_true")
    ARGUMENTS, rest = parser.parse_known_args()
    unittest.main(argv=[sys.argv[0], *rest])
