"""The thread that does the I/O of all clients in a process.

Callers only set flags, wake a task and wait for a future, so an interrupt can arrive in them at
any moment. This is not asyncio because importing that takes longer than many scripts run.
"""

from __future__ import annotations

import collections
import contextlib
import heapq
import itertools
import os
import selectors
import socket
import sys
import threading
import time
import types
import weakref
from typing import Any, Callable, Coroutine, Generator, Generic, Mapping, Optional, TypeVar, cast

from cachalot import _watch
from cachalot._call import PAUSE_MAX, PAUSE_MIN, SIGNALS_EVERY_MS, check_cancel
from cachalot._errors import Error

T = TypeVar("T")
Interests = Mapping[socket.socket, int]

NEVER = float("inf")
# The selector's timeout does not count the time for which the machine is suspended.
_SLEEP_MAX = 1.0
# Bounds the time for which an obsolete timer takes memory.
_PAUSE_LONGEST = 60.0


def now() -> float:
    """A monotonic clock that goes on while the machine is suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Future(Generic[T]):
    """A result that any thread may wait for. The first result or error counts."""

    def __init__(self) -> None:
        self.is_done = False
        self._value: Optional[T] = None
        self._error: Optional[BaseException] = None
        self._listeners: list[Callable[[], object]] = []
        self._pid = os.getpid()
        # Unlike threading.Event, a plain lock survives an exception at any instruction.
        self._gate = threading.Lock()
        self._gate.acquire()

    def set(self, value: T) -> None:
        self._finish(value, None)

    def fail(self, error: BaseException) -> None:
        self._finish(None, error)

    def _finish(self, value: Optional[T], error: Optional[BaseException]) -> None:
        if self.is_done:
            return
        self._value, self._error, self.is_done = value, error, True
        self._gate.release()
        for listener in list(self._listeners):
            listener()

    def get(self) -> T:
        """The result of a future that is done."""
        if self._error is not None:
            # A traceback on the stored error would keep the caller's objects alive.
            raise type(self._error)(*self._error.args) from self._error.__cause__
        return cast(T, self._value)

    def wait(self, seconds: float) -> bool:
        if not self.is_done and self._pid != os.getpid():
            raise Error("this call was started by the parent process")
        if not self.is_done and seconds > 0 and self._gate.acquire(timeout=seconds):
            self._gate.release()
        return self.is_done

    def result(self, cancel: Optional[threading.Event] = None) -> T:
        yields = _watch.uses_gevent()
        pause = PAUSE_MIN
        while not self.wait(0 if yields else SIGNALS_EVERY_MS / 1000):
            check_cancel(cancel)
            if yields:
                sys.modules["gevent"].sleep(pause)
                pause = min(2 * pause, PAUSE_MAX)
        return self.get()

    async def wait_async(self, seconds: float) -> bool:
        import asyncio

        loop = asyncio.get_running_loop()
        woken = asyncio.Event()

        def wake() -> None:
            with contextlib.suppress(RuntimeError):  # The event loop is closed.
                loop.call_soon_threadsafe(woken.set)

        timer = loop.call_later(seconds, woken.set)
        self._listeners.append(wake)
        try:
            if not self.wait(0):
                await woken.wait()
        finally:
            self._listeners.remove(wake)
            timer.cancel()
        return self.is_done

    async def result_async(self) -> T:
        while not await self.wait_async(_SLEEP_MAX):
            pass
        return self.get()


class Task(Generic[T]):
    """A coroutine on the I/O thread, which waits only by pause()."""

    def __init__(self, body: Callable[[], Coroutine[Any, Any, T]]) -> None:
        self.future: Future[T] = Future()
        self._body: Optional[Callable[[], Coroutine[Any, Any, T]]] = body
        self._coroutine: Optional[Coroutine[Any, Any, T]] = None
        self._loop = _the_loop()
        self._interests: Interests = {}
        self._timer = 0

    @property
    def is_inherited(self) -> bool:
        """Whether this is a child of fork(), in which the task does not run."""
        return self._loop.is_inherited

    def wake(self) -> None:
        """Starts the task or ends its pause. Safe in any thread, signal handler or finalizer."""
        self._loop.wake(self)


@types.coroutine
def pause(until: float, interests: Optional[Interests] = None) -> Generator[Any, None, None]:
    """Waits for a time, for a socket or for wake(). It may also return for no reason."""
    yield until, interests or {}


def in_thread(function: Callable[[], T]) -> Future[T]:
    """Runs what may block, and then wakes the task that called this."""
    future: Future[T] = Future()
    task = _the_loop().current

    def run() -> None:
        try:
            future.set(function())
        except Exception as error:
            future.fail(error)
        if task is not None:
            task.wake()

    threading.Thread(target=run, name="cachalot-lookup", daemon=True).start()
    return future


def open_socket(make: Callable[[], socket.socket]) -> socket.socket:
    """Makes a socket that no child of fork() keeps open."""
    with _fork_mutex:
        made = make()
        _sockets.add(made)
    return made


def close_socket(closed: socket.socket) -> None:
    with _fork_mutex:
        closed.close()


class _Loop:
    def __init__(self) -> None:
        self.is_inherited = False
        self.current: Optional[Task[Any]] = None
        self._woken: collections.deque[Task[Any]] = collections.deque()
        # By the number of their pause. A timer whose number is missing here is obsolete.
        self._paused: dict[int, Task[Any]] = {}
        self._timers: list[tuple[float, int]] = []
        self._numbers = itertools.count(1)
        self._bell, self._button = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        self._selector = selectors.DefaultSelector()
        self._selector.register(self._bell, selectors.EVENT_READ)
        threading.Thread(target=self._run, name="cachalot-io", daemon=True).start()

    def wake(self, task: Task[Any]) -> None:
        if self.is_inherited or task.future.is_done:
            return
        self._woken.append(task)
        try:
            os.write(self._button, b"!")
        except BlockingIOError:
            pass

    def abandon(self) -> None:
        self.is_inherited = True
        self._selector.close()
        os.close(self._bell)
        os.close(self._button)

    def _run(self) -> None:
        while not self.is_inherited:  # A greenlet of gevent survives fork().
            self._turn()

    def _turn(self) -> None:
        timeout = min(max(0, self._timers[0][0] - now()), _SLEEP_MAX) if self._timers else None
        ready = self._selector.select(timeout)
        if self.is_inherited:
            return
        tasks = []
        for key, _ in ready:
            if key.data is None:
                os.read(self._bell, 4096)
            else:
                tasks.append(key.data)
        while self._woken:
            tasks.append(self._woken.popleft())
        while self._timers:
            until, number = self._timers[0]
            if number in self._paused:
                if until > now():
                    break
                tasks.append(self._paused[number])
            heapq.heappop(self._timers)
        for task in dict.fromkeys(tasks):
            if not task.future.is_done:
                self._step(task)

    def _step(self, task: Task[Any]) -> None:
        self._paused.pop(task._timer, None)
        for each in task._interests:
            self._selector.unregister(each)
        task._interests = {}
        self.current = task
        try:
            if task._body is not None:
                task._coroutine, task._body = task._body(), None
            assert task._coroutine is not None
            until, interests = task._coroutine.send(None)
        except StopIteration as stop:
            task.future.set(stop.value)
            return
        except Error as error:
            task.future.fail(error.with_traceback(None))
            return
        except Exception as error:
            failure = Error(f"the client failed: {error!r}")
            failure.__cause__ = error
            task.future.fail(failure)
            return
        finally:
            self.current = None
        task._interests = interests
        for each, events in interests.items():
            self._selector.register(each, events, task)
        task._timer = next(self._numbers)
        self._paused[task._timer] = task
        if until != NEVER:
            heapq.heappush(self._timers, (min(until, now() + _PAUSE_LONGEST), task._timer))


_fork_mutex = threading.RLock()
_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()
_loop: Optional[_Loop] = None
# Kept so that the clean-up of the parent's coroutines does not run in a child.
_inherited: list[_Loop] = []


def _the_loop() -> _Loop:
    global _loop
    if _loop is None:
        with _fork_mutex:
            _loop = _loop or _Loop()
    return _loop


def _after_fork_in_child() -> None:
    """A child that kept a connection open would keep the locks of its dead parent."""
    global _fork_mutex, _loop
    _fork_mutex = threading.RLock()
    if _loop is not None:
        _loop.abandon()
        _inherited.append(_loop)
        _loop = None
    for each in list(_sockets):
        each.close()


os.register_at_fork(
    before=lambda: _fork_mutex.acquire(),
    after_in_parent=lambda: _fork_mutex.release(),
    after_in_child=_after_fork_in_child,
)
