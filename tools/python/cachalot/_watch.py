"""Cancels the task or greenlet that has entered the block of a lost lock.

A thread is never interrupted: an asynchronous exception can skip an __exit__(), or leave a mutex
locked.
"""

from __future__ import annotations

import contextlib
import sys
import threading
from typing import Any, Callable, Optional

from cachalot import _pools
from cachalot._errors import Error, LockLost
from cachalot._library import logger

# An event loop looks at a lock at least this often, in seconds. That of asyncio is also woken.
_GREENLET_POLL_INTERVAL = 0.01
_TASK_POLL_INTERVAL = 1.0

_AT_THE_END = "here LockLost is raised at the end of the block, so check `remaining` within it"


def current_task() -> Any:
    """The task of asyncio that runs, or None."""
    try:
        return sys.modules["asyncio"].current_task()
    except (KeyError, RuntimeError):
        return None


def running_loop() -> Any:
    try:
        return sys.modules["asyncio"].get_running_loop()
    except (KeyError, RuntimeError):
        raise Error(
            "the async methods need asyncio; under trio or another scheduler, "
            "call the blocking methods in a worker thread"
        ) from None


def is_in_event_loop() -> bool:
    for module, probe in ("asyncio", "get_running_loop"), ("trio.lowlevel", "current_task"):
        with contextlib.suppress(KeyError, RuntimeError):
            return bool(getattr(sys.modules[module], probe)())
    return False


def awaits_interrupts() -> bool:
    """Whether a signal may raise an exception here, which a wait in C delays."""
    return threading.get_ident() == threading.main_thread().ident and not uses_gevent()


def current_task_or_greenlet() -> object:
    return sys.modules["gevent"].getcurrent() if uses_gevent() else current_task()


def uses_gevent() -> bool:
    """Whether the caller shares its thread with other greenlets of gevent."""
    gevent = sys.modules.get("gevent")
    if gevent is None:
        return False
    monkey = sys.modules.get("gevent.monkey")
    is_patched = monkey is not None and monkey.is_anything_patched()
    return is_patched or isinstance(gevent.getcurrent(), gevent.Greenlet)


def _warn_of_orphan(entrant: str) -> None:
    logger.warning(
        "a lock is lost, but raise_on_loss cannot interrupt its block, because the %s that "
        "entered it has ended; " + _AT_THE_END,
        entrant,
    )


def _has_returned(job: Any) -> bool:
    # A job goes on after its caller has cancelled the future.
    return job is not None and job.done() and not job.cancelled()


class Watch:
    """Interrupts the block of one lock, from its own event loop, so that the exception cannot
    reach another task or greenlet."""

    def __init__(self) -> None:
        self._wake_task: Optional[Callable[[], object]] = None
        self._stop_polling: Optional[Callable[[], object]] = None
        self._cancelled_task: Any = None

    def on_loss(self) -> None:
        if (wake_task := self._wake_task) is not None:
            with contextlib.suppress(RuntimeError):  # The event loop is closed.
                wake_task()

    def begin(self, remaining: Callable[[], float]) -> None:
        task = current_task()
        if task is not None:
            self._poll_task(task, remaining)
        elif uses_gevent():
            self._poll_greenlet(remaining)
        else:
            logger.warning("raise_on_loss interrupts only asyncio and gevent; " + _AT_THE_END)

    def end(self) -> None:
        self._wake_task = None
        if self._stop_polling is not None:
            self._stop_polling()
            self._stop_polling = None

    def take_back_cancellation(self) -> bool:
        """Whether this watch has cancelled the task, and nobody else has."""
        task, self._cancelled_task = self._cancelled_task, None
        if task is None:
            return False
        return not hasattr(task, "uncancel") or task.uncancel() == 0

    def _poll_task(self, task: Any, remaining: Callable[[], float]) -> None:
        loop = task.get_loop()

        def poll() -> None:
            if self._wake_task is None or self._stop_polling is None:
                return
            self._stop_polling()
            if (left := remaining()) > 0:
                self._stop_polling = loop.call_later(min(left, _TASK_POLL_INTERVAL), poll).cancel
                return
            self._wake_task = None
            if task.cancel():
                self._cancelled_task = task
            else:
                _warn_of_orphan("task")

        self._wake_task = lambda: loop.call_soon_threadsafe(poll)
        self._stop_polling = loop.call_soon(poll).cancel

    def _poll_greenlet(self, remaining: Callable[[], float]) -> None:
        gevent = sys.modules["gevent"]
        holder, job = gevent.getcurrent(), _pools.current_job()
        timer = gevent.get_hub().loop.timer(_GREENLET_POLL_INTERVAL, _GREENLET_POLL_INTERVAL)

        def poll() -> None:
            if remaining() == 0:
                timer.stop()
                if holder.dead:
                    _warn_of_orphan("greenlet")
                elif not _has_returned(job):
                    holder.throw(LockLost)

        timer.start(poll)
        self._stop_polling = timer.close
