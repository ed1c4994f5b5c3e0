"""A reply that a thread, a greenlet or a task can wait for."""

from __future__ import annotations

import contextlib
import importlib
import sys
import threading
from typing import Callable, Optional, Protocol

from cachalot import _unpatched, _watch
from cachalot._wire import Reply


class CancelEvent(Protocol):
    """A threading.Event or an asyncio.Event."""

    def is_set(self) -> bool:
        ...


def is_plain_event(cancel: Optional[CancelEvent]) -> bool:
    """Whether the driver may poll it. Another kind of event could block the renewals."""
    return type(cancel) is threading.Event


class Future:
    def __init__(self) -> None:
        self.reply: Optional[Reply] = None
        self._wake: Optional[Callable[[], object]] = None
        # Unlike threading.Event, a plain lock survives an exception at any instruction.
        self._gate = _unpatched.allocate_lock()
        self._gate.acquire()

    def set(self, reply: Reply) -> None:
        """The first reply counts. Only threads that set the same reply may race."""
        if self.reply is not None:
            return
        self.reply = reply
        try:
            self._gate.release()
        except RuntimeError:
            return
        if self._wake is not None:
            self._wake()

    def wait(self, seconds: float) -> Optional[Reply]:
        if self.reply is not None or seconds == 0:
            return self.reply
        if not _watch.uses_gevent():
            self._gate.acquire(True, seconds)
            return self.reply
        loop = sys.modules["gevent"].get_hub().loop
        woken = importlib.import_module("gevent.event").Event()

        def wake() -> None:
            with contextlib.suppress(ValueError):  # The event loop is destroyed.
                loop.run_callback_threadsafe(woken.set)

        self._wake = wake
        if self.reply is None:
            woken.wait(seconds)
        return self.reply

    async def wait_async(self, seconds: float) -> Optional[Reply]:
        loop = _watch.running_loop()
        woken = loop.create_future()

        def end_wait() -> None:
            if not woken.done():
                woken.set_result(None)

        def wake() -> None:
            with contextlib.suppress(RuntimeError):  # The event loop is closed.
                loop.call_soon_threadsafe(end_wait)

        self._wake = wake
        if self.reply is None:
            timer = loop.call_later(seconds, end_wait)
            try:
                await woken
            finally:
                timer.cancel()
        return self.reply
