"""Interrupts the block of a lock that is lost: in the thread, task or greenlet that entered it."""

from __future__ import annotations

import contextlib
import ctypes
import functools
import sys
import threading
import weakref
from types import FrameType
from typing import Any, Callable, Optional, Type

from cachalot import _log_locks, _pools, _repeater, _swallowed, _unpatched
from cachalot._errors import Error, LockLost
from cachalot._library import LOST, logger

# An event loop looks at a lock at least this often, in seconds. That of asyncio is also woken.
_GREENLET_POLL_INTERVAL = 0.01
_TASK_POLL_INTERVAL = 1.0

_AT_THE_END = "here LockLost is raised at the end of the block, so check `remaining` within it"


class _Life:
    """Ends with its thread, whose identifier a later thread may get."""


class _Blocks(threading.local):
    def __init__(self) -> None:
        # The watches of the blocks that the thread is in, if they interrupt it.
        self.open: list[Watch] = []
        self.life = _Life()
        # The interrupt of the latest loss or reminder, and its repetitions.
        self.interrupts: list[_swallowed.Interrupt] = []
        # The latest job of its pool whose end is reported to those watches.
        self.job: Callable[[], object] = lambda: None


_blocks = _Blocks()
# By the id() of their exceptions, which must stay fit for pickling.
_followed: weakref.WeakValueDictionary[int, _swallowed.Interrupt] = weakref.WeakValueDictionary()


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
    """Whether a signal or a lost lock may raise an exception here, which a wait in C delays."""
    is_main = threading.get_ident() == threading.main_thread().ident and not uses_gevent()
    return is_main or bool(_blocks.open)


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


def _shares_its_thread(frame: Optional[FrameType]) -> bool:
    import inspect  # Slow to import, and rarely needed.

    greenlet = sys.modules.get("greenlet")
    if greenlet is not None and greenlet.getcurrent().parent is not None:
        return True
    asynchronous = inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR
    while frame is not None:
        if frame.f_code.co_flags & asynchronous:
            return True
        frame = frame.f_back
    return False


class _Decoy(BaseException):
    """An asynchronous exception that is caught where it is raised."""


def _raise_in(thread: int, error: Optional[Type[BaseException]]) -> None:
    send, caller = ctypes.pythonapi["PyThreadState_SetAsyncExc"], threading.get_ident()
    send(ctypes.c_ulong(thread), ctypes.py_object(error) if error else None)
    if sys.version_info[:2] == (3, 11):
        # That call sets a flag of the interpreter, which only an exception's arrival clears. Until
        # then, every traced or profiled thread spins at its next Python call, so none is made here.
        # A thread with a pending exception sets the flag again when it takes the GIL.
        try:
            send(ctypes.c_ulong(caller), ctypes.py_object(_Decoy))
        except _Decoy:
            pass


def is_interrupted() -> bool:
    """Whether this thread is within a block that a loss has interrupted."""
    return any(watch.is_lost and watch.interrupts_this_thread for watch in _blocks.open)


def remind_of_loss() -> None:
    """Raises again the loss of an outer lock, which the end of a block may have swallowed."""
    if is_interrupted():
        _blocks.interrupts.clear()
        _raise_in(threading.get_ident(), LockLost)


def _on_loss_created(error: LockLost, *arguments: object) -> None:
    super(LockLost, error).__init__(*arguments)
    # Only an interrupt has no message, until the end of its block gives it one.
    if arguments or not is_interrupted():
        return
    interrupt = _followed[id(error)] = _swallowed.Interrupt(error, current_task())
    _blocks.interrupts.append(interrupt)


def _are_swallowed(interrupts: list[_swallowed.Interrupt]) -> bool:
    return {each.is_swallowed() for each in interrupts.copy()} == {True}


def _is_repetition_due() -> bool:
    return is_interrupted() and _are_swallowed(_blocks.interrupts)


def _on_loss_dropped(error: LockLost) -> None:
    if sys.is_finalizing() or (interrupt := _followed.pop(id(error), None)) is None:
        return
    interrupt.on_dropped(error)
    if interrupt in _blocks.interrupts and _log_locks.has_hit_logging(error):
        _log_locks.release([lock for watch in _blocks.open for lock in watch.log_locks])
    if _is_repetition_due():
        _swallowed.raise_in_program(_is_repetition_due)


# The interpreter creates an interrupt from its class, so only the class can follow it.
setattr(LockLost, "__init__", _on_loss_created)
setattr(LockLost, "__del__", _on_loss_dropped)


def end_interrupts() -> None:
    """For a thread that exits, and whose open blocks will not go on."""
    for watch in _blocks.open.copy():
        watch.leave_thread()


def tell_of_loss(watches: list[Watch]) -> None:
    # The caller's own block last, because its interruption ends this call.
    for watch in sorted(watches, key=lambda each: each.interrupts_this_thread):
        watch.on_loss()


def _warn_of_orphan(entrant: str) -> None:
    logger.warning(
        "a lock is lost, but raise_on_loss cannot interrupt its block, because the %s that "
        "entered it has ended; " + _AT_THE_END,
        entrant,
    )


def _has_returned(job: Any) -> bool:
    # A job goes on after its caller has cancelled the future.
    return job is not None and job.done() and not job.cancelled()


def _on_job_done(watches: list[Watch], job: Any) -> None:
    for watch in watches.copy():
        if _has_returned(job) and watch.job is job:
            logger.warning(
                "raise_on_loss cannot interrupt a block that outlasts its job in a thread pool; "
                + _AT_THE_END
            )
            watch.leave_thread()


class Watch:
    """Interrupts the block of one lock.

    A thread is interrupted by the member's thread. A task or greenlet is interrupted by
    its own event loop, so that the exception cannot reach another one. For the same reason, a
    pool's thread is interrupted only until the job that entered the block has returned.
    """

    def __init__(self) -> None:
        self.is_lost = False
        self._mutex = _unpatched.allocate_lock()
        self._thread: Optional[int] = None
        self._life: Callable[[], Optional[_Life]] = lambda: None
        # The future of the job that entered the block.
        self.job: Any = None
        # The locks of `logging` that the program held around the block.
        self.log_locks: list[Any] = []
        self._has_raised = False
        # The open blocks of that thread.
        self._neighbors: list[Watch] = []
        self._interrupts: list[_swallowed.Interrupt] = []
        self._wake_task: Optional[Callable[[], object]] = None
        self._stop_polling: Optional[Callable[[], object]] = None
        self._cancelled_task: Any = None

    @property
    def interrupts_this_thread(self) -> bool:
        return self._thread == threading.get_ident() and self._is_in_its_thread()

    def on_change(self, context: object, belief: int, reason: bytes) -> None:
        """Called on the member's thread."""
        if belief == LOST:
            self.on_loss()

    def on_loss(self) -> None:
        if self._thread is not None:
            _repeater.add(self._repeat)
        with self._mutex:
            is_orphaned = not self.is_lost and self._thread is not None and self._life() is None
            self.is_lost = True
            if self._thread is not None and self._is_in_its_thread():
                self._has_raised = True
                self._interrupts.clear()
                _raise_in(self._thread, LockLost)
        if is_orphaned:
            _warn_of_orphan("thread")
        if (wake_task := self._wake_task) is not None:
            with contextlib.suppress(RuntimeError):  # The event loop is closed.
                wake_task()

    def on_lock_dropped(self) -> None:
        """Forgets a block whose interrupt has skipped the __exit__() of a wrapper."""
        # The garbage collector may call this while its thread has the mutex.
        if self._has_raised:
            self._life = lambda: None
            with contextlib.suppress(ValueError):
                self._neighbors.remove(self)

    def begin(self, remaining: Callable[[], float]) -> None:
        task = current_task()
        if task is not None:
            self._poll_task(task, remaining)
        elif uses_gevent():
            self._poll_greenlet(remaining)
        elif _shares_its_thread(sys._getframe()):
            logger.warning(
                "raise_on_loss can interrupt threads, asyncio and gevent only; " + _AT_THE_END
            )
        else:
            self._enter_thread()

    def end(self) -> None:
        self._wake_task = None
        if self._stop_polling is not None:
            self._stop_polling()
            self._stop_polling = None
        self.leave_thread()

    def leave_thread(self) -> None:
        while True:
            try:
                if self._has_raised and self.interrupts_this_thread:
                    _log_locks.release(self.log_locks)
                with self._mutex:
                    if self._has_raised and self._thread is not None and self._life():
                        # It may not have arrived yet, and must not arrive later. In this thread
                        # it has arrived by the next call.
                        if self._thread != threading.get_ident():
                            _raise_in(self._thread, None)
                    self._thread = self.job = None
                with contextlib.suppress(ValueError):
                    self._neighbors.remove(self)
                if self._has_raised and not any(each.is_lost for each in self._neighbors):
                    self._interrupts.clear()
                return
            except LockLost:
                pass  # It arrived at the last moment.

    def take_back_cancellation(self) -> bool:
        """Whether this watch has cancelled the task, and nobody else has."""
        task, self._cancelled_task = self._cancelled_task, None
        if task is None:
            return False
        return not hasattr(task, "uncancel") or task.uncancel() == 0

    def _enter_thread(self) -> None:
        self._neighbors, self._life = _blocks.open, weakref.ref(_blocks.life)
        self._interrupts, self.log_locks = _blocks.interrupts, _log_locks.owned()
        self._neighbors.append(self)
        job = self.job = _pools.current_job()
        if job is not None and job is not _blocks.job() and not job.done():
            _blocks.job = weakref.ref(job)
            job.add_done_callback(functools.partial(_on_job_done, self._neighbors))
        with self._mutex:
            self._thread = threading.get_ident()

    def _repeat(self) -> bool:
        """Repeats an interrupt that is stored, or after which none of the program's code runs.
        False: the thread has left the block."""
        latest = self._interrupts[-1:]
        is_due = _are_swallowed(self._interrupts)
        # The thread's blocks share its interrupts, so only the outermost lost one looks.
        if self is not next((each for each in self._neighbors if each.is_lost), None):
            latest = []
        with self._mutex:
            if self._thread is None or not self._is_in_its_thread():
                return False
            for interrupt in latest:
                interrupt.looks = interrupt.looks + 1 if is_due else 0
                # Not at the first look, because a task may be passing it to one that awaits it.
                if interrupt.looks == 2 and self._interrupts[-1:] == latest:
                    _raise_in(self._thread, LockLost)
        return True

    def _is_in_its_thread(self) -> bool:
        return self._life() is not None and not _has_returned(self.job)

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
