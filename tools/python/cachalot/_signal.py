"""An event that the client's own threads can set, and that threads, greenlets and tasks await."""

from __future__ import annotations

import contextlib
import functools
import threading
from typing import Any, Callable, Generator, Iterator, Optional

from cachalot import _watch
from cachalot._clock import Clock
from cachalot._errors import Error
from cachalot._future import Future
from cachalot._timers import NEVER
from cachalot._wire import OK

# An interrupt, or a signal that another thread has received, arrives only between two waits.
_INTERRUPT_INTERVAL = 0.1
_WAIT_MAX = 60.0


class Signal(threading.Event):
    """A threading.Event that stays set, and that `await` waits for too.

    It takes no mutex, so set() never blocks, even in a signal handler or under gevent.
    Every look at it asks `is_due`, so it is not late after a pause of the process.
    """

    def __init__(self, is_due: Callable[[], bool]) -> None:
        super().__init__()
        self._is_due = is_due
        self._is_set = False
        self._listeners: set[Callable[[], object]] = set()

    def __await__(self) -> Generator[Any, None, bool]:
        return self.wait_async().__await__()

    def is_set(self) -> bool:
        if not self._is_set and self._is_due():
            self.set()
        return self._is_set

    def set(self) -> None:
        self._is_set = True
        while self._listeners:
            try:
                listener = self._listeners.pop()
            except KeyError:  # Another thread has taken the last one.
                return
            listener()

    def clear(self) -> None:
        raise Error("this event cannot be cleared, because a lock that has ended stays so")

    def wait(self, timeout: Optional[float] = None) -> bool:
        step = _INTERRUPT_INTERVAL if _watch.awaits_interrupts() else _WAIT_MAX
        with self._waiting(timeout) as (woken, left):
            while not self.is_set() and (seconds := left()) > 0:
                woken.wait(min(seconds, step))
        return self._is_set

    async def wait_async(self, timeout: Optional[float] = None) -> bool:
        """wait() without blocking the event loop."""
        with self._waiting(timeout) as (woken, left):
            while not self.is_set() and (seconds := left()) > 0:
                await woken.wait_async(min(seconds, _WAIT_MAX))
        return self._is_set

    def _listen(self, listener: Callable[[], object]) -> None:
        """Calls it once, in the thread that sets the event. It must not block."""
        self._listeners.add(listener)
        if self.is_set():
            self.set()

    @contextlib.contextmanager
    def _waiting(self, timeout: Optional[float]) -> Iterator[tuple[Future, Callable[[], float]]]:
        clock, woken, end = Clock(), Future(), NEVER if timeout is None else timeout
        wake = functools.partial(woken.set, OK)
        try:
            self._listen(wake)
            yield woken, lambda: end - clock.read()
        finally:
            self._listeners.discard(wake)
