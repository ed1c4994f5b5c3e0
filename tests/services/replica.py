"""A replica under a supervisor, which starts it again when it exits."""

import contextlib
import os
import signal
import socket
import subprocess
import threading
import time

from tests.released import survey
from tests.services.history import Exit

# As in Kubernetes, SIGKILL follows SIGTERM. The services drain for at most 25 s.
GRACE_S = 40


def free_address():
    """As survey.free_address(), but also for cpp-httplib, which binds with only SO_REUSEPORT."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        with socket.create_connection(server.getsockname()):
            server.accept()[0].close()
        return "%s:%d" % server.getsockname()


class Replica:
    def __init__(self, name, folder, history):
        self.name, self._history = name, history
        self.address = free_address()
        self.log = folder / f"{name}.log"
        self._worker_exits = folder / f"{name}.exits"
        self.environment = {"LISTEN": self.address, "WORKER_EXITS": str(self._worker_exits)}
        self.is_stubborn = self._is_up = False
        self.starts = 0
        self._mutex = threading.RLock()
        self._process = self._wanted = None

    def run(self, command, is_stubborn=False):
        """From the next start on, the replica runs this command."""
        with self._mutex:
            self._wanted, self._is_up = (command, is_stubborn), True

    def start(self):
        """Undoes stop()."""
        self.run(*self._wanted)

    def send(self, how):
        """SIGTERM goes to the main process, and SIGKILL to its workers too."""
        with self._mutex:
            self.record_exits()
            if self._process is not None:
                if self._signal is None:
                    self._signal, self._signalled = how, time.monotonic()
                (os.killpg if how == signal.SIGKILL else os.kill)(self._process.pid, how)

    def stop(self):
        """Kills the replica, which stays down until start()."""
        with self._mutex:
            self._is_up = False
            self.send(signal.SIGKILL)
            if self._process is not None:
                self._process.wait(survey.PATIENCE_S)
                self.record_exits()

    def supervise(self):
        with self._mutex:
            self.record_exits()
            if self._process is None:
                if self._is_up:
                    self._spawn()
            elif self._signal is not None and time.monotonic() > self._signalled + GRACE_S:
                self.send(signal.SIGKILL)

    def record_exits(self):
        with self._mutex:
            if self._process is None:
                return
            code = self._process.poll()
            codes = [int(line) for line in self._workers.readlines()]
            for each in codes + ([] if code is None else [code]):
                self._history.exits.append(Exit(
                    self.name, each, self._signal, self._started, time.monotonic(), self.is_stubborn
                ))
            if code is not None:
                self._workers.close()
                self._process = None

    def _spawn(self):
        command, self.is_stubborn = self._wanted
        inherited = {k: v for k, v in os.environ.items() if not k.startswith("CACHALOT_")}
        self._signal, self._started = None, time.monotonic()
        self._workers = open(self._worker_exits, "w+")
        with open(self.log, "a") as log:
            print(f"--- started at {self._started:.3f}", file=log, flush=True)
            self._process = subprocess.Popen(
                command, env=inherited | self.environment, cwd=self.log.parent,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0,
            )
        self.starts += 1


@contextlib.contextmanager
def repeated(action, pause_s):
    """Calls `action` in a thread until the block ends. Its exception is raised then."""
    ended, errors = threading.Event(), []

    def repeat():
        try:
            while not ended.wait(pause_s):
                action()
        except Exception as error:
            errors.append(error)

    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
        if errors:
            raise errors[0]
