"""Real agents and Python programs for the tests of the client."""

import concurrent.futures
import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import textwrap
import threading
import unittest
from unittest import mock

from tests.released import survey
from tests.released.survey import PATIENCE_S, await_true

PROGRAM = os.path.abspath(os.environ["CACHALOT_PROGRAM"])
WITHOUT_LIBRARY = {"CACHALOT_LIBRARY": "/nonexistent/libcachalot.so"}


class Agent(survey.Agent):
    def __init__(self, folder, name, *flags, join=None):
        super().__init__(PROGRAM, folder, name, *flags, join=join)

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.process.pid, os.WUNTRACED)

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)


def make_folder():
    # The path of a socket must be short.
    return tempfile.TemporaryDirectory(dir="/tmp")


def in_background(function, *arguments, **options):
    future = concurrent.futures.Future()

    def run():
        try:
            future.set_result(function(*arguments, **options))
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future


def await_waiters(cluster, key, count):
    await_true(f"{count} waiters", lambda: len(cluster.get(key).waiters) == count)


@contextlib.contextmanager
def silence(double):
    """The agent of a test double gets its requests only after the block."""
    driver, requests = double._driver(), []
    patch = mock.patch.object(driver.agent, "send", requests.extend)

    def resume():
        patch.stop()
        driver.agent.send(requests)

    patch.start()
    try:
        yield
    finally:
        driver.post(resume)


class AgentTest(unittest.TestCase):
    """`agent` is the only voter of a cluster that the tests of a class share."""

    @classmethod
    def agent_flags(cls):
        return ["--state-dir", cls.folder / "state"]

    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(make_folder()))
        flags = ["--bootstrap", "--voters", "1", *cls.agent_flags()]
        cls.agent = cls.enterClassContext(Agent(cls.folder, "hub", *flags))
        cls.agent.await_grants()

    def setUp(self):
        # Bounds the waits that have no limit of their own.
        signal.signal(signal.SIGUSR1, lambda *_: self.fail("the test is stuck"))
        watchdog = threading.Timer(PATIENCE_S, os.kill, [os.getpid(), signal.SIGUSR1])
        watchdog.start()
        self.addCleanup(watchdog.cancel)
        self.key = self._testMethodName

    def start_program(self, text, **environment):
        """A program with `cluster` and `key`, which cannot load the library."""
        prelude = "import cachalot, os, sys, time\ncluster, key = cachalot.connect(), sys.argv[1]\n"
        process = subprocess.Popen(
            [sys.executable, "-c", prelude + textwrap.dedent(text), self.key],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env=os.environ | WITHOUT_LIBRARY | {"CACHALOT_AGENT": self.agent.socket} | environment,
        )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def run_program(self, text, expected="", **environment):
        process = self.start_program(text, **environment)
        output, errors = process.communicate(timeout=PATIENCE_S)
        self.assertEqual((process.returncode, output), (0, expected), errors)
        self.assertNotIn("Traceback", errors)
        return errors
