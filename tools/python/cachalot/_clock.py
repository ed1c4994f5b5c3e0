"""A clock that never runs slower than real time, even while the machine is suspended."""

from __future__ import annotations

import functools
import sys
import time
from typing import Callable

# Each new base counts the time between its two readings twice, so it is rare and that time short.
_REBASE_INTERVAL = 1.0
_REBASE_GAP_MAX = 0.0001


def _find_sources() -> tuple[Callable[[], float], Callable[[], float]]:
    def reader(name: str) -> Callable[[], float]:
        return functools.partial(getattr(time, "clock_gettime"), getattr(time, name))

    if sys.platform == "linux" and hasattr(time, "CLOCK_BOOTTIME"):
        # The first counts a suspend, and NTP cannot slow down the second.
        return reader("CLOCK_BOOTTIME"), reader("CLOCK_MONOTONIC_RAW")
    if sys.platform == "darwin" and hasattr(time, "CLOCK_MONOTONIC_RAW"):
        # On macOS it has both properties (clock_gettime(3)).
        return reader("CLOCK_MONOTONIC_RAW"), reader("CLOCK_MONOTONIC_RAW")
    if sys.platform == "win32":
        # So has QueryPerformanceCounter ("Acquiring high-resolution time stamps").
        return time.perf_counter, time.perf_counter
    return time.monotonic, time.time


# In a tuple, where tools that fake the time do not find them.
_SOURCES = _find_sources()


class Clock:
    """Advances by the larger step of two clocks."""

    def __init__(self) -> None:
        self._first, self._second = _SOURCES
        self._base = 0.0, self._first(), self._second()
        self._latest = 0.0

    def read(self) -> float:
        """For any thread."""
        now, first, second = self._base
        return now + max(self._first() - first, self._second() - second)

    def advance(self) -> float:
        """read() for the driver's thread. It never falls."""
        base, first, second = self._base
        readings = self._first(), self._second()
        step = max(readings[0] - first, readings[1] - second)
        now = self._latest = max(self._latest, base + step)
        if step >= _REBASE_INTERVAL and self._first() - readings[0] <= _REBASE_GAP_MAX:
            self._base = now, *readings
        return now
