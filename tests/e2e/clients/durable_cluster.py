"""Three agents that can be restarted, and an HTTP client for them."""

import http.client
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time
import unittest

from tests.released import survey
from tests.released.survey import PATIENCE_S, await_true, free_address

PROGRAM = os.path.abspath(os.environ.get("CACHALOT_PROGRAM", "tools/cachalot"))


def now():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Connection(http.client.HTTPConnection):
    def __init__(self, path):
        super().__init__("localhost")
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(PATIENCE_S)
        self.sock.connect(path)

    def begin(self, route, **fields):
        self.sent = now()
        self.request("POST", f"/v1/{route}", json.dumps(fields))

    def finish(self):
        """The body, with "status", "sent" and "until", at which belief ends."""
        response = self.getresponse()
        body = json.load(response)
        until = self.sent + body.get("valid_ms", 0) / 1000
        return {**body, "status": response.status, "sent": self.sent, "until": until}

    def post(self, route, **fields):
        self.begin(route, **fields)
        return self.finish()


class Agent(survey.Agent):
    def restart(self, how):
        super().restart(how)
        self.await_ready()

    def ask(self, *words):
        return json.loads(self.run(*words).stdout or "{}")

    def await_ready(self):
        def is_ready():
            status = self.ask("status")
            return status.get("has_session") and status["survival"]["deaths"] == 1

        await_true(f"{self.name} to be ready", is_ready)

    def post(self, route, **fields):
        connection = Connection(self.socket)
        try:
            return connection.post(route, **fields)
        finally:
            connection.close()


class ClusterTest(unittest.TestCase):
    def start_cluster(self, *flags, storage="--data-dir"):
        # The path of a socket must be short.
        self.folder = pathlib.Path(tempfile.mkdtemp(dir="/tmp"))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        addresses = [free_address() for _ in range(3)]
        common = ["--join", *addresses, "--founders", "a,b,c", "--await-init=false", *flags]
        self.agents = []
        for name, address in zip("abc", addresses):
            own = [*common, storage, self.folder / name]
            agent = Agent(PROGRAM, self.folder, name, *own, address=address)
            self.addCleanup(agent.end)
            self.agents.append(agent)
        for agent in self.agents:
            agent.await_ready()
        return self.agents

    def listing(self, first=0):
        """All agents, as --agent takes them."""
        return ",".join(agent.socket for agent in self.agents[first:] + self.agents[:first])

    def start(self, words, **options):
        process = self.enterContext(subprocess.Popen(words, **options))
        self.addCleanup(process.kill)
        return process
