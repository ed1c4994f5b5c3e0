"""An agent with certificates, and other servers beside it."""

import contextlib
import os
import pathlib
import re
import signal
import socket
import subprocess
import unittest

from tests.conformance import suite
from tests.released.survey import PATIENCE_S, await_true

PROGRAM = os.path.abspath(os.environ["CACHALOT_PROGRAM"])


def block_of(page, words):
    text = pathlib.Path(f"tools/docs/{page}.md").read_text()
    blocks = re.findall(r"^```\w*\n(.*?)^```", text, re.M | re.S)
    block, = [each for each in blocks if words in each]
    return block


def await_listener(address):
    def accepts():
        host, port = address.split(":")
        with contextlib.suppress(OSError), socket.create_connection((host, int(port))):
            return True

    await_true(f"a listener at {address}", accepts)


class ServiceTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(suite.open_site(PROGRAM))
        cls.hub = cls.site.hub

    def client_environment(self, agent):
        files = {f"CACHALOT_CLIENT_{name}": path for name, path in self.site.files("app").items()}
        return files | {"CACHALOT_AGENT": agent}

    def start(self, *command, environment={}, **options):
        """It ends with the test, and so do its children."""
        environment = os.environ | {"PATH": f"{os.environ['PATH']}:/usr/sbin"} | environment
        process = subprocess.Popen(command, env=environment, start_new_session=True, **options)

        def end():
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.communicate(timeout=PATIENCE_S)

        self.addCleanup(end)
        return process
