"""Simulates a suspend in the clocks of the module `time`. Import it before the client."""

import time

_read = time.clock_gettime
_suspended_s = 0.0


def suspend(seconds: float) -> None:
    global _suspended_s
    _suspended_s += seconds


def _clock_gettime(clock: int) -> float:
    return _read(clock) + _suspended_s * (clock in (time.CLOCK_BOOTTIME, time.CLOCK_REALTIME))


time.clock_gettime = _clock_gettime
time.time = lambda: _clock_gettime(time.CLOCK_REALTIME)
