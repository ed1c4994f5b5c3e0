"""Wakes the callers that wait for libcachalot, so that none of them polls.

A native thread of this module reads the library's queue. A callback on the member's thread would
wait for the GIL, and renew nothing meanwhile.
"""

from __future__ import annotations

import itertools
import os
import weakref
from typing import Protocol

from cachalot import _library, _unpatched
from cachalot._clock import Clock
from cachalot._library import C

# How often it asks whether a wait is cancelled, and whether the thread is still needed.
_LOOK_INTERVAL_MS = 100


class Listener(Protocol):
    def on_news(self) -> None:
        """In the thread of this module. It must not block."""

    @property
    def is_cancelled(self) -> bool: ...


class _News:
    def __init__(self) -> None:
        self.forget()

    def forget(self) -> None:
        """A child of fork() has neither the queue nor the thread."""
        # The first one counts, if several threads have made one.
        self._queues: list[int] = []
        self._ids = itertools.count(1)
        self._listeners: dict[int, weakref.ref[Listener]] = {}
        self._running = _unpatched.allocate_lock()

    def add(self, listener: Listener, handle: _library.Call | _library.LockHandle) -> bool:
        """False if no thread can be started, as at the exit. The listener must poll then."""
        if not self._queues:
            self._queues.append(C.cachalot_queue_create())
        number, listeners = next(self._ids), self._listeners
        listeners[number] = weakref.ref(listener, lambda _: listeners.pop(number, None))
        is_call = isinstance(handle, _library.Call)
        add = C.cachalot_queue_add_call if is_call else C.cachalot_queue_add_lock
        add(self._queues[0], handle, number)
        if self._running.acquire(False):
            try:
                _unpatched.start_thread(self._run, ())
            except RuntimeError:
                self._running.release()
                return False
        return True

    def _run(self) -> None:
        clock, look_at = Clock(), 0.0
        while True:
            self._tell(C.cachalot_queue_take(self._queues[0], _LOOK_INTERVAL_MS))
            if (now := clock.read()) < look_at:
                continue
            look_at = now + _LOOK_INTERVAL_MS / 2000
            for number in self._find_cancelled():
                self._tell(number)
            if not self._listeners:
                self._running.release()
                # A listener may have come just before the release.
                if not (self._listeners and self._running.acquire(False)):
                    return

    def _tell(self, number: int) -> None:
        if (reference := self._listeners.get(number)) and (listener := reference()) is not None:
            listener.on_news()

    def _find_cancelled(self) -> list[int]:
        listeners = ((number, each()) for number, each in self._listeners.copy().items())
        return [number for number, each in listeners if each is not None and each.is_cancelled]


_news = _News()
add = _news.add
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_news.forget)
