"""The thread that looks after interrupted blocks, from the first loss of a process on."""

from __future__ import annotations

import contextlib
import os
from typing import Callable

from cachalot import _unpatched

_INTERVAL = 0.05  # seconds


def add(look: Callable[[], bool]) -> None:
    """Calls `look` at intervals until it returns False."""
    new = _Repeater()
    repeater = _by_pid.setdefault(os.getpid(), new)
    repeater.looks.add(look)
    with contextlib.suppress(RuntimeError):  # The bell is ringing, or no thread can be started.
        if repeater is new:
            repeater.start()
        repeater.bell.release()


class _Repeater:
    def __init__(self) -> None:
        self.looks: set[Callable[[], bool]] = set()
        self.bell = _unpatched.allocate_lock()

    def start(self) -> None:
        _unpatched.start_thread_and_wait(self._run)

    def _run(self) -> None:
        pause = _unpatched.allocate_lock()  # Tests and gevent replace time.sleep().
        pause.acquire()
        while self.bell.acquire():
            while self.looks:
                pause.acquire(timeout=_INTERVAL)
                self.looks -= {look for look in self.looks.copy() if not look()}


_by_pid: dict[int, _Repeater] = {}
