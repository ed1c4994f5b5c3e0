"""What the members of a process share: the thread that passes their logs on, and the exit."""

from __future__ import annotations

import atexit
import ctypes
import logging
import os
import sys
import threading
import weakref
from typing import Any, Callable, Dict, Iterable, List, NamedTuple, Optional, Protocol, Tuple

from cachalot import _watch
from cachalot._arguments import Text
from cachalot._clock import Clock
from cachalot._future import Future
from cachalot._library import C, LockHandle, MemberHandle, logger
from cachalot._wire import Reply

_THREAD = "cachalot-log"
_LOG_INTERVAL = 0.1  # seconds
_BLOCK_POLL_INTERVAL = 0.005


class Guest(Protocol):
    """A member or a client, which has to be ended when the process exits."""

    def end_at_exit(self) -> None:
        ...


def end_at_exit(guest: Guest) -> None:
    _process.add_guest(guest)


class Held(Protocol):
    """A lock of a member."""

    _handle: LockHandle

    @property
    def name(self) -> str: ...

    def remaining(self) -> float: ...

    def is_valid(self) -> bool: ...

    def on_news(self) -> None: ...


class Wait(Protocol):
    """An open acquire of a member."""

    def admit(self) -> bool: ...

    def on_news(self) -> None: ...


class Block(NamedTuple):
    """An open `with` of a member's lock."""

    key: Text
    thread: int
    task: object
    watch: Optional[_watch.Watch]
    validity: weakref.WeakMethod[Callable[[], float]]
    # The member renews the lock for as long as this refers to it, even if it is closed.
    member: Optional[MemberHandle]


def _sleep(seconds: float) -> None:
    threading.Event().wait(seconds)  # Tests replace time.sleep().


class Life:
    """A member from its creation to its end."""

    def __init__(self, handle: MemberHandle) -> None:
        # None once it is closed. Calls in other threads have their own reference.
        self.handle: Optional[MemberHandle] = handle
        self.pid = os.getpid()
        # By the id() of the grant.
        self.blocks: Dict[int, Block] = {}
        self.clock = Clock()
        # Without a WeakSet, which another thread cannot change while it is read.
        self.grants: set[weakref.ref[Held]] = set()
        self.attempts: set[weakref.ref[Wait]] = set()
        # By the grants under which lead() runs its work: what tells that term of a danger.
        self.terms: dict[Any, Callable[[], object]] = {}
        self.is_draining = False
        # Its holders have been told to stop.
        self.is_ending = False
        # It was asked to leave while a block was open, and does so after the last one.
        self.leaves_later = False
        # The latest warning of each kind since the member was last ready.
        self.warnings: Dict[str, str] = {}
        _process.add(self)

    def __del__(self) -> None:
        # The exit closes every member. After that, gevent's locks may no longer work.
        if self.handle is not None:
            self.pass_log_on()

    def wait(self, future: Future, seconds: float) -> Optional[Reply]:
        return future.wait(seconds)

    async def wait_async(self, future: Future, seconds: float) -> Optional[Reply]:
        return await future.wait_async(seconds)

    def held(self) -> list[Held]:
        """The locks that are valid, and those of running terms."""
        grants = filter(None, (each() for each in self.grants.copy()))
        return [each for each in grants if each.remaining() > 0 or each in self.terms]

    def _valid_grants(self) -> list[Held]:
        """Also those whose holders have been told to stop."""
        return [it for each in self.grants.copy() if (it := each()) is not None and it.is_valid()]

    def has_admitted_attempts(self) -> bool:
        return any((it := each()) is not None and it.admit() for each in self.attempts.copy())

    def wake_all(self) -> None:
        """Lets each wait and each holder look at the member's state."""
        for reference in [*self.attempts.copy(), *self.grants.copy()]:
            if (listener := reference()) is not None:  # type: ignore[operator]
                listener.on_news()

    def tell_holders(self) -> None:
        self.is_ending = True
        self.wake_all()

    def pass_log_on(self) -> None:
        records: List[Tuple[int, str, str]] = []
        line = ctypes.create_string_buffer(4096)
        with _process.mutex:
            while self.handle and C.cachalot_member_read_log(self.handle, line, len(line)):
                level, _, text = line.value.decode(errors="replace").partition(" ")
                records.append((getattr(logging, level.upper()), text.partition(":")[0], text))
        for number, event, text in records:
            if number >= logging.WARNING:
                self.warnings[event] = text
            elif event == "session_opened":
                self.warnings = {}
            logger.log(number, "%s", text, extra={"cachalot_event": event})

    def close(self, *, leaves_later: bool = False) -> None:
        """Ends the member after its last block, and only with `leaves_later` does it leave."""
        self.pass_log_on()
        with _process.mutex:
            handle, self.handle = self.handle, None
        if handle is not None:
            handle.leaves = self.leaves_later = leaves_later
            self._tell(self.blocks.copy().values())
            self.wake_all()

    def end_blocks(self) -> bool:
        """Tells the blocks of others than the caller, and waits for them for as long as their locks
        are valid now. False: one is still open, or the caller's is, and the member is closed."""
        self.tell_holders()
        clock, caller = Clock(), (threading.get_ident(), _watch.current_task_or_greenlet())
        blocks = self.blocks.copy()
        others = {key: each for key, each in blocks.items() if (each.thread, each.task) != caller}
        ends = {}
        for key, block in others.items():
            if (validity := block.validity()) is not None:
                ends[key] = validity() + clock.read()
        self._tell(others.values())
        # One that shares the caller's thread cannot go on meanwhile.
        can_wait = all(others[key].thread != caller[0] for key in ends)
        if ends and can_wait:
            names = ", ".join(repr(others[key].key) for key in ends)
            logger.warning("the member waits for the blocks of these locks to end: %s", names)
        for key, end in ends.items() if can_wait else ():
            while key in self.blocks and clock.read() < end:
                _sleep(_BLOCK_POLL_INTERVAL)
        if not any(key in self.blocks for key in blocks):
            return True
        self.close(leaves_later=can_wait)
        return False

    def _tell(self, blocks: Iterable[Block]) -> None:
        for block in blocks:
            self.is_ending = True
            if block.watch is not None:
                block.watch.on_loss()

    def end_at_exit(self) -> None:
        # A daemon thread works on until the process ends, so no lock may pass on yet.
        held = self._valid_grants()
        caller = threading.current_thread()
        is_in_use = bool(held) and (
            any(each.thread != caller.ident for each in self.blocks.copy().values())
            or any(each is not caller and each.name != _THREAD for each in threading.enumerate())
        )
        while held and not is_in_use:
            held.pop()._handle.end()
        held.clear()
        # No member may outlive the interpreter.
        while self.blocks:
            if (member := self.blocks.popitem()[1].member) is not None and is_in_use:
                member.leaves = False
        member, handle = None, self.handle
        if handle is not None and not is_in_use:
            C.cachalot_member_shutdown(handle)
        del handle
        self.close()


class _Process:
    def __init__(self) -> None:
        self.forget()

    def forget(self) -> None:
        """A child of fork() has none of its parent's members and threads."""
        self.mutex = threading.RLock()
        self._lives: weakref.WeakSet[Life] = weakref.WeakSet()
        # Without the mutex, which an interrupt could leave locked.
        self._guests: set[weakref.ref[Guest]] = set()
        self._has_thread = False

    def add(self, life: Life) -> None:
        self.add_guest(life)
        with self.mutex:
            self._lives.add(life)
            if self._has_thread:
                return
            self._has_thread = True
        threading.Thread(target=self._pass_logs_on, name=_THREAD, daemon=True).start()

    def add_guest(self, guest: Guest) -> None:
        is_first = not self._guests
        self._guests.add(weakref.ref(guest, self._guests.discard))
        multiprocessing = sys.modules.get("multiprocessing")
        if is_first and multiprocessing and multiprocessing.parent_process() is not None:
            # Such a process ends by os._exit(), without the handlers of atexit.
            finalize = sys.modules["multiprocessing.util"].Finalize
            finalize(None, self._end_after_threads, exitpriority=-1000)

    def _end_after_threads(self) -> None:
        """Before Python 3.13, multiprocessing runs its finalizers and only then joins threads."""
        caller = threading.current_thread()
        if all(each.daemon or each is caller for each in threading.enumerate()):
            return self.end()
        # Joining them here would hang on the idle workers of a pool, which _shutdown() dismisses.
        # Calling that here would hold back the traceback of a target that has failed.
        join_threads = getattr(threading, "_shutdown")

        def join_and_end() -> None:
            try:
                join_threads()
            finally:
                self.end()

        setattr(threading, "_shutdown", join_and_end)

    def end(self) -> None:
        for reference in self._guests.copy():
            if (guest := reference()) is not None:
                guest.end_at_exit()

    def _pass_logs_on(self) -> None:
        while self._pass_logs_on_once():
            _sleep(_LOG_INTERVAL)

    def _pass_logs_on_once(self) -> bool:
        with self.mutex:
            lives = [life for life in self._lives if life.handle is not None]
            self._has_thread = bool(lives)
        for life in lives:
            try:
                life.pass_log_on()
            except Exception as error:
                # It may come from a handler of the log, so it is not logged.
                sys.__excepthook__(type(error), error, error.__traceback__)
        return bool(lives)


class _LastExitHandler:
    """Ends the members after all handlers of atexit, whenever those were registered.

    The interpreter drops the handlers when it has called the last of them.
    """

    is_exiting = False

    def __call__(self) -> None:
        self.is_exiting = True

    def __del__(self) -> None:
        if self.is_exiting:
            _process.end()


_process = _Process()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_process.forget)
atexit.register(_LastExitHandler())
