"""A timer of Linux that kills this process. Unlike a thread, it needs neither the GIL nor memory.

It does nothing on other systems, nor in process 1 of a container, which ignores the signal.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import sys
from typing import Optional

from cachalot import _unpatched

# Of <time.h> and <signal.h>.
_CLOCK_BOOTTIME, _SIGKILL, _SIGEV_SIGNAL = 7, 9, 0


class _SigEvent(ctypes.Structure):
    _fields_ = [
        ("value", ctypes.c_void_p),
        ("signal", ctypes.c_int),
        ("notify", ctypes.c_int),
        ("rest", ctypes.c_char * 64),
    ]


def _load() -> Optional[ctypes.PyDLL]:
    # The program itself has the C library. Before glibc 2.34, that lacks the timers.
    for name in (None, "librt.so.1") if sys.platform == "linux" else ():
        with contextlib.suppress(OSError):
            if hasattr(library := ctypes.PyDLL(name), "timer_create"):
                return library
    return None


class KillTimer:
    def __init__(self) -> None:
        self._pid = os.getpid()
        self._mutex = _unpatched.allocate_lock()
        self._id = ctypes.c_void_p()
        # None if there is no timer.
        self._library = library = _load()
        event = ctypes.byref(_SigEvent(signal=_SIGKILL, notify=_SIGEV_SIGNAL))
        if library and library.timer_create(_CLOCK_BOOTTIME, event, ctypes.byref(self._id)) != 0:
            self._library = None

    def set(self, seconds: float) -> None:
        # A time of zero would stop the timer. The first two numbers are its period.
        times = (ctypes.c_long * 4)(0, 0, *divmod(max(round(seconds * 1e9), 1), 10**9))
        with self._mutex:
            if self._library is not None:
                self._library.timer_settime(self._id, 0, times, None)

    def delete(self) -> None:
        # A child of fork() inherits no timer.
        if self._pid == os.getpid():
            with self._mutex:
                if self._library is not None:
                    # First, so that no interrupt can come between the next two steps.
                    delete = self._library.timer_delete
                    self._library = None
                    delete(self._id)
