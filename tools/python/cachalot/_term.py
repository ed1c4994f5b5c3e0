"""One term of lead(): the signal of its work, and the watchdog that ends an overrun."""

from __future__ import annotations

import contextlib
import os
from typing import Callable, Optional

import cachalot
from cachalot import _unpatched
from cachalot._aside import Aside
from cachalot._danger import danger_at
from cachalot._future import Future
from cachalot._kill_timer import KillTimer
from cachalot._library import logger
from cachalot._signal import Signal

OnOverrun = Callable[["cachalot.Lock"], object]

# EX_SOFTWARE of sysexits.h.
_OVERRUN_EXIT_CODE = 70
_MARGIN_MAX = 1.0
_LOG_PATIENCE_MAX = 0.25
# Nothing announces a shutdown, and a timed wait does not count a suspend of the machine.
_LOOK_INTERVAL = 0.05


class Term:
    def __init__(self, held: cachalot.Lock, ended: Signal, on_overrun: Optional[OnOverrun]) -> None:
        self._held, self._grant = held, held._handle
        self._lease, self.driver = self._grant.tenure()
        # Set by end(): why the leadership was in danger or lost before, if it was.
        self.trouble: Optional[str] = None
        self._trouble: Optional[str] = None
        self.stop = Signal(lambda: ended.is_set() or self._find_trouble() is not None)
        self._on_overrun = on_overrun
        self._aside = Aside()
        self._resigned: Optional[Future] = None
        self._working = _unpatched.allocate_lock()
        self._working.acquire()
        # For work that keeps the GIL, and so stops the watchdog.
        self._kill_timer: Optional[KillTimer] = None
        self._began_at = self.driver.clock.read()
        # The watchdog has overslept since the leadership was last safe, and so has the work.
        self._was_paused = False

    def begin(self) -> bool:
        """Whether the work may start. Until end(), neither a close nor the exit resigns."""
        self._held._entries.clear()
        self._grant.enter_block(None)
        self.driver.terms[self._lease] = self._find_trouble
        if self.stop.is_set():
            return False
        self._held.lost._listen(self.stop.is_set)
        if self._on_overrun is None:
            self._kill_timer = KillTimer()
            self._set_kill_timer()
        _unpatched.start_thread(self._watch, ())
        return True

    def end(self) -> Future:
        """The work has returned. The result is the answer to the resignation."""
        if self._resigned is None:
            self._working.release()
            self._delete_kill_timer()
            self.trouble = self._find_trouble()
            self._held._is_released = True
            self._resigned = self._grant.resign()
            self.driver.terms.pop(self._lease, None)
            # For threads that the work has left behind.
            self.stop.set()
        return self._resigned

    def _left(self) -> float:
        """Of the last confirmation, which a revocation or a close does not shorten."""
        return self._lease.valid_until - self.driver.clock.read()

    def _find_trouble(self) -> Optional[str]:
        if self._trouble is None:
            if self._grant.remaining() == 0:
                self._trouble = f"the leadership has ended ({self._grant.loss_reason()})"
            elif danger_at(self._lease) <= self.driver.clock.read():
                self._trouble = "the leadership was in danger, because no renewal was confirmed"
        return self._trouble

    def _margin(self) -> float:
        """The work must have returned so long before the end of the validity."""
        return min(self._lease.confirmed_for / 10, _MARGIN_MAX)

    def _set_kill_timer(self) -> None:
        if self._kill_timer is not None:
            self._kill_timer.set(self._left() - self._margin() / 4)

    def _delete_kill_timer(self) -> None:
        if self._kill_timer is not None:
            self._kill_timer.delete()

    def _watch(self) -> None:
        """In a native thread. It waits for nothing that the work, the log or the driver holds."""
        seconds, looked_at = 0.0, self._began_at
        while not self._working.acquire(True, seconds):
            try:
                now, margin = self.driver.clock.read(), self._margin()
                self._was_paused &= danger_at(self._lease) <= now
                self._was_paused |= now - looked_at > seconds + margin
                if (left := self._left() - margin) <= 0:
                    break
                seconds, looked_at = min(left, margin, _LOOK_INTERVAL), now
                self._set_kill_timer()
                self.stop.is_set()
            except MemoryError:
                seconds = seconds or _LOOK_INTERVAL
        else:
            # An interrupt may have kept end() from it.
            return self._delete_kill_timer()
        self._on_deadline()

    def _on_deadline(self) -> None:
        try:
            with contextlib.suppress(RuntimeError, MemoryError):  # No thread can be started.
                self.stop.is_set()
                self._log_overrun()
        finally:
            if self._on_overrun is None:
                os._exit(_OVERRUN_EXIT_CODE)
        try:
            self._on_overrun(self._held)
        except Exception:
            logger.exception("on_overrun of %r has failed", self._held.key)

    def _log_overrun(self) -> None:
        """In another thread, for which it waits only briefly."""
        logged = _unpatched.allocate_lock()
        logged.acquire()

        def log() -> None:
            logger.critical(
                "the work of %r has not returned, and another leader may start soon; %s. %s",
                self._held.key,
                "calling on_overrun" if self._on_overrun else
                f"ending the process with exit code {_OVERRUN_EXIT_CODE}",
                "The process was paused or got no CPU time; raise the ttl if that is normal"
                if self._was_paused else
                "Make the work return sooner after `stop` is set, or raise the ttl",
            )
            logged.release()

        if self._on_overrun is None:
            _unpatched.start_thread(log, ())  # Even while a greenlet blocks the others.
        else:
            self._aside.run(log)
        logged.acquire(True, min(self._margin() / 2, _LOG_PATIENCE_MAX))
