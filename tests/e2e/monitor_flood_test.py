#!/usr/bin/env python3
"""A host that uses up the monitor's descriptors does not make another host's probes fail."""

import contextlib
import http.client
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, Agent, await_true, free_address  # noqa: E402

PROGRAM = os.path.abspath(os.environ.get("CACHALOT_PROGRAM", "tools/cachalot"))
DESCRIPTORS = 64


class MonitorFloodTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        agent = self.enterContext(Agent(PROGRAM, home, "a", "--state-dir=", "--bootstrap"))
        agent.await_grants()
        self.address = free_address()
        monitor = self.enterContext(subprocess.Popen(
            ["prlimit", f"--nofile={DESCRIPTORS}", PROGRAM, "monitor", "--agent", agent.socket,
             "--http", self.address], stdout=subprocess.DEVNULL))
        self.addCleanup(monitor.kill)
        await_true("the monitor", self.is_listening)

    def is_listening(self):
        with contextlib.suppress(ConnectionRefusedError):
            return self.probe(self.connect(), "/") == 200

    def connect(self):
        connection = http.client.HTTPConnection(self.address, timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        return connection

    def probe(self, connection, path="/healthz"):
        connection.request("GET", path)
        with connection.getresponse() as response:
            response.read()
            return response.status

    def test_old_and_new_connections_are_answered(self):
        old = self.connect()
        self.assertEqual(self.probe(old, "/"), 200)
        host, _, port = self.address.rpartition(":")
        flood = [
            self.enterContext(
                socket.create_connection((host, int(port)), PATIENCE_S, ("127.0.0.66", 0)))
            for _ in range(4 * DESCRIPTORS)
        ]
        self.assertEqual(self.probe(self.connect()), 200)
        self.assertEqual(self.probe(old), 200)
        self.assertEqual(flood[0].recv(1), b"")


if __name__ == "__main__":
    unittest.main()
