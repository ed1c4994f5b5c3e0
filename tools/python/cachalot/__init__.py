"""Distributed locks of a Cachalot cluster.

    import cachalot

    with cachalot.connect() as cluster:
        with cluster.lock("nightly-report") as held:
            write_report(token=held.token)

connect() uses an agent and needs only the standard library. Member makes this
process a member of the cluster, and needs libcachalot.

Whatever the lock protects is safe only while `held.remaining` is above zero, and
where it refuses lower tokens than it has seen: a process may be paused between a
look at `remaining` and what it does next.

All objects may be used by several threads. Waiting releases the interpreter's
lock, and Ctrl+C ends it. Times are seconds or timedeltas. A child of os.fork()
inherits no member and no lock. The log goes to the logger "cachalot".
"""

from __future__ import annotations

import contextlib
import ctypes
import logging
import os
import sys
from types import TracebackType
from typing import TYPE_CHECKING, Callable, Iterable, Optional, Sequence, Type, Union

from cachalot import _arguments, _drain, _exit, _library, _native, _process, _watch
from cachalot._arguments import Address, Duration, Path, Text
from cachalot._call import SIGNALS_EVERY_MS, Attempt, Grant, Grantor, Request
from cachalot._client import AsyncClient, Client, connect
from cachalot._clock import Clock
from cachalot._election import AsyncElection, Election, Leader
from cachalot._errors import (
    AlreadyHeld,
    Cancelled,
    Closed,
    Deadlock,
    Error,
    LockLost,
    NotGrantedInTime,
    OutcomeUnknown,
    Unavailable,
)
from cachalot._locker import Locker, current_lock
from cachalot._member_drain import MemberDrain
from cachalot._results import Event, Holder, LockState, MemberInfo, Waiter
from cachalot._signal import Signal

__all__ = [
    "AlreadyHeld",
    "AsyncClient",
    "AsyncElection",
    "Cancelled",
    "Client",
    "Closed",
    "Deadlock",
    "Election",
    "Error",
    "Event",
    "Holder",
    "Leader",
    "Lock",
    "LockLost",
    "LockState",
    "Member",
    "MemberInfo",
    "NotGrantedInTime",
    "OutcomeUnknown",
    "Signal",
    "Unavailable",
    "Waiter",
    "connect",
    "current_lock",
    "version",
]

__version__ = "0.14.0"

if TYPE_CHECKING:
    version: str
else:

    def __getattr__(name):
        """`version` is that of the library, or of this package if there is none."""
        if name != "version":
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        try:
            return _library.C.cachalot_version().decode()
        except ImportError:
            return __version__


class Member(Locker):
    """A member of a cluster. Shuts down at the end of a `with`, when it is
    dropped, or at the program's exit, after the handlers of atexit."""

    def __init__(
        self,
        bind: Address,
        seeds: Union[Address, Iterable[Address]] = (),
        *,
        name: Optional[str] = None,
        cluster: Optional[str] = None,
        advertise: Optional[Address] = None,
        founders: Union[str, Iterable[str]] = (),
        state_dir: Optional[Path] = None,
        data_dir: Optional[Path] = None,
        key_file: Optional[Path] = None,
        cert_file: Optional[Path] = None,
        private_key_file: Optional[Path] = None,
        ca_file: Optional[Path] = None,
        crl_file: Optional[Path] = None,
        record_dir: Optional[Path] = None,
        bootstrap: bool = False,
        session_ttl: Optional[Duration] = None,
        vote: str = "auto",
        zone: Optional[str] = None,
        leader_zone: Optional[str] = None,
        insecure: bool = False,
        await_init: Optional[bool] = None,
    ) -> None:
        """Binds to `bind`, "HOST:PORT", and begins to look for the cluster.

        The arguments are those of `cachalot agent`; tools/docs/configuration.md
        explains them.
        """
        seeds = _arguments.to_seeds(seeds)
        founders = _arguments.to_list(founders)
        is_debugged = _library.logger.isEnabledFor(logging.DEBUG)
        options = _library.MemberOptions(
            bind=_arguments.to_bytes(_arguments.to_address(bind)),
            seeds=_arguments.to_texts(seeds),
            seed_count=len(seeds),
            name=_arguments.to_bytes(name),
            cluster=_arguments.to_bytes(cluster),
            advertise=_arguments.to_bytes(_arguments.to_address(advertise or "")),
            founders=_arguments.to_texts(founders),
            founder_count=len(founders),
            state_dir=_arguments.to_path(state_dir),
            data_dir=_arguments.to_path(data_dir),
            key_file=_arguments.to_path(key_file),
            cert_file=_arguments.to_path(cert_file),
            private_key_file=_arguments.to_path(private_key_file),
            ca_file=_arguments.to_path(ca_file),
            crl_file=_arguments.to_path(crl_file),
            record_dir=_arguments.to_path(record_dir),
            bootstrap=bootstrap,
            session_ttl_ms=_arguments.to_ms(session_ttl),
            log_level=b"debug" if is_debugged else b"info",
            vote=_arguments.to_bytes(vote),
            zone=_arguments.to_bytes(zone),
            leader_zone=_arguments.to_bytes(leader_zone),
            insecure=insecure,
            await_init=0 if await_init is None else 1 if await_init else -1,
        )
        handle = _library.MemberHandle()
        _library.check(
            _library.C.cachalot_member_create(
                ctypes.byref(options), ctypes.byref(handle)
            )
        )
        self._life = _process.Life(handle)

    def __enter__(self) -> Member:
        return self

    def __exit__(self, *error: object) -> None:
        try:
            if self._life.pid == os.getpid() and self._is_open:
                self.shutdown()
        finally:
            self.close()

    def connect(self, timeout: Optional[Duration] = None) -> None:
        """Waits until locks can be taken. Not needed: lock() waits by itself."""
        self._await(_library.C.cachalot_member_connect, timeout)

    def init(self, timeout: Optional[Duration] = 30) -> None:
        """Lets founders with blank data directories bootstrap, as `cachalot init` does, and returns
        when the cluster exists. After the timeout, NotGrantedInTime names the founders that are
        missing. Call it on an operator's word, and not at every start."""
        self._await(_library.C.cachalot_member_init, timeout)

    def _await(
        self, call: Callable[[_library.MemberHandle, int], int], timeout: Optional[Duration]
    ) -> None:
        """Repeats `call` with short timeouts, so that signals are handled meanwhile."""
        seconds = float("inf") if timeout is None else _arguments.to_seconds(timeout)
        clock = Clock()
        yields = _watch.uses_gevent()
        while True:
            left = round(min(SIGNALS_EVERY_MS, max(0, (seconds - clock.read()) * 1000)))
            status = call(self._open(), 1 if yields else left)
            try:
                return _library.check(status)
            except NotGrantedInTime as error:
                if clock.read() >= seconds:
                    raise self._with_warnings(error) from None
            if yields:
                sys.modules["gevent"].sleep(_drain.LOOK_INTERVAL)

    def election(self, name: str, *, label: str = "", ttl: Duration = 15) -> Election:
        """The election `name`, in which this is the candidate `label`."""
        return Election(self, name, label, ttl)

    def verify(self, key: Text, token: Union[int, str]) -> None:
        """Asks the leader whether `token` holds `key`. Raises LockLost if not.
        The uses of one cached grant are not told apart."""
        token = _arguments.to_token(token)
        handle, name = self._open(), _arguments.to_bytes(key)
        _native.ask(self._life, lambda: _library.C.cachalot_member_verify(handle, name, token))

    def drain(self, timeout: Duration) -> list[str]:
        """As Client.drain(), but it ends with shutdown(). So after the timeout, a lock outside a
        block is kept until its release or the end of its validity."""
        return self._new_drain(timeout).wait()

    async def drain_async(self, timeout: Duration) -> list[str]:
        """drain() without blocking the event loop."""
        _watch.running_loop()
        return await self._new_drain(timeout).wait_async()

    def leave(self) -> None:
        """Leaves the cluster. Then only close() is of use. It first tells each
        holder to stop, and waits for the release of its lock or the end of its
        validity, so release your own locks first. A block that takes longer, or
        that the caller is in, keeps its lock, and the member leaves after it."""
        self._end(gives_up_place=True)

    def shutdown(self) -> None:
        """The same for the end of the process. With data_dir it keeps its place,
        and the next process with that directory goes on as this member."""
        self._end(gives_up_place=False)

    def close(self) -> None:
        """Ends it. Without leave(), others get its locks when its session
        ends. An open block is told to stop, and keeps its lock until it ends."""
        self._life.close()

    @property
    def _is_open(self) -> bool:
        return self._life.handle is not None

    @property
    def _is_ending(self) -> bool:
        return self._life.is_ending or self._life.is_draining or not self._is_open

    def _new_drain(self, timeout: Duration) -> MemberDrain:
        return MemberDrain(self._life, _drain.to_timeout(timeout), self.shutdown)

    def _attempt(self, request: Request, watch: Optional[_watch.Watch]) -> Attempt:
        if request.hold_ms:
            raise Error("hold_at_least needs cachalot.connect(); a member's locks end with it")
        return _native.MemberAttempt(self, request)

    def _end(self, *, gives_up_place: bool) -> None:
        if self._life.leaves_later:
            return
        handle = self._open()
        # In a child of fork(), the library refuses the call.
        if self._life.pid == os.getpid() and not self._life.end_blocks():
            handle.gives_up_place = gives_up_place
        elif gives_up_place:
            _library.check(_library.C.cachalot_member_leave(handle))
        else:
            _library.check(_library.C.cachalot_member_shutdown(handle))

    def _open(self) -> _library.MemberHandle:
        handle = self._life.handle
        if handle is None:
            raise Closed("this member is closed")
        return handle

    def _with_warnings(self, error: Error) -> Error:
        """Adds to `error` what the log knows about a cluster that was not reached."""
        self._life.pass_log_on()
        error.args = ("; ".join([str(error), *list(self._life.warnings.values())]),)
        return error


class Lock:
    """A lock that this process was granted. The end of a `with` releases it, and raises LockLost
    if it was lost before."""

    def __init__(
        self,
        member: Grantor,
        keys: Sequence[Text],
        handle: Grant,
        watch: Optional[_watch.Watch],
    ) -> None:
        self.key = keys[0]
        self._keys = keys
        # Higher than that of every earlier grant of this lock.
        self.token: int = handle.token
        # A member that nobody else refers to must not end under the lock.
        self._member = member
        self._handle = handle
        self._watch = watch
        self._written: dict[int, bytes] = {}
        # Emptied by the block, in one step.
        self._entries = [True]
        self._exit_guard: object = None
        self._is_released = False

    def __del__(self) -> None:
        # An interrupt may have ended __init__(), and then the call.
        if getattr(self, "_is_released", True):
            return
        if self._member._is_open and self.remaining > 0:
            _library.logger.warning(
                "the lock %r is released because its Lock object was dropped; "
                "keep the result of lock(), or use it in a `with`",
                self.key,
            )

    def __reduce__(self) -> str:
        raise TypeError("a Lock belongs to its process; pass the result of detach() to another")

    def __enter__(self) -> Lock:
        if self._is_released:
            raise LockLost("released: a Lock serves one block, so call lock() again")
        try:
            self._entries.pop()
        except IndexError:
            raise Error("a Lock serves one block, and this one has been entered") from None
        self._handle.enter_block(self._watch)
        if self._is_lost():
            self._end_block(None)
            raise LockLost(self._loss_reason())
        if self._watch is not None:
            self._watch.begin(lambda: 1 if self._is_released else self.remaining)
        return self

    @_exit.guarded
    def __exit__(
        self,
        kind: Optional[Type[BaseException]],
        error: Optional[BaseException],
        trace: Optional[TracebackType],
    ) -> None:
        loss = self._end_block(error)
        if not self._handle.yields and _watch.uses_gevent():
            sys.modules["gevent"].get_hub().threadpool.apply(self._release_after_block)
        else:
            self._release_after_block()
        self._exit_guard = None
        if loss is not None:
            raise loss

    async def __aenter__(self) -> Lock:
        _watch.running_loop()
        return self.__enter__()

    async def __aexit__(
        self,
        kind: Optional[Type[BaseException]],
        error: Optional[BaseException],
        trace: Optional[TracebackType],
    ) -> None:
        loss = self._end_block(error)
        if loss is not None:
            self._is_released = True
            raise loss
        try:
            await self.release_async()
        except (LockLost, OutcomeUnknown, Unavailable):
            pass  # The block has ended, and the lock with its lease, if not before.

    def _is_lost(self) -> bool:
        return not self._is_released and self.remaining == 0

    def _loss_reason(self) -> str:
        return self._handle.loss_reason()

    def _end_block(self, error: Optional[BaseException]) -> Optional[LockLost]:
        """Reports a loss. Returns what is to be raised in place of `error`."""
        if self._watch is not None:
            self._watch.end()
        self._handle.leave_block()
        if not self._is_lost():
            return None
        reason = self._loss_reason()
        self._handle.end_use()
        self._handle.await_loss_log()
        if isinstance(error, LockLost) and not error.args:
            error.args = (reason,)
        is_cancelled = self._watch is not None and self._watch.take_back_cancellation()
        is_ours = is_cancelled and not isinstance(error, (Exception, GeneratorExit))
        # The program's own close keeps the lock, so a handler of SIGTERM may close and exit.
        exits_well = isinstance(error, SystemExit) and not error.code
        is_success = error is None or (exits_well and reason not in ("closed", "left"))
        return LockLost(reason) if is_success or is_ours else None

    def _finish_exit(self) -> None:
        """Does the work of an __exit__() that a signal has interrupted."""
        if not self._entries:
            with contextlib.suppress(Error):
                self._end_block(None)
                self._release_after_block()

    def _release_after_block(self) -> None:
        try:
            if not self._is_released:
                self.release()
        except (LockLost, OutcomeUnknown, Unavailable) as problem:
            # The block has ended, and the lock with its lease, if not before.
            if not problem.args:
                # A greenlet has lost an outer lock: this one may not be released yet.
                with contextlib.suppress(Error):
                    self._handle.release()

    @property
    def remaining(self) -> float:
        """For how much longer nobody else can hold the lock. 0: it is lost."""
        return self._handle.remaining()

    @property
    def lost(self) -> Signal:
        """An event that is set when the lock is lost or its client or member ends, but not by a
        release. Use `held.lost.wait(timeout)`, or `await held.lost`."""
        return self._handle.lost()

    def value(self, key: Optional[Text] = None) -> bytes:
        """The value that the lock, or one of `also`, had when it was granted, or the last
        that this holder has set."""
        number = self._number_of(key)
        return self._written[number] if number in self._written else self._handle.value(number)

    def set_value(
        self, value: Text, *, key: Optional[Text] = None, stays: bool = False
    ) -> None:
        """Writes up to 4096 bytes for the next holders. stays: also when nobody
        holds the lock or waits any more. Raises LockLost."""
        value = _arguments.to_value(value)
        self._open().set_value(_arguments.to_key(key), value, stays)
        self._written[self._number_of(key)] = value

    def made_progress(self) -> None:
        """Says that the work under the lock gets on: see `must_progress`."""
        self._open().made_progress()

    def renew(self, ttl: Duration = 30) -> None:
        """Extends the lease to `ttl` from now. Raises LockLost."""
        self._open().renew(_arguments.to_ms(ttl))

    def release(self) -> None:
        """Gives the lock up, and waits until others can have it."""
        handle = self._open()
        self._is_released = True
        handle.release()

    def hand_over(self, heir: str) -> bool:
        """Releases the lock to the first waiter whose member or owner has this
        name. False: there was none, and the queue is served as usual."""
        try:
            return self._open().hand_over(_arguments.to_bytes(heir))
        finally:
            self._is_released = self.remaining == 0

    def detach(self, ttl: Duration = 30) -> str:
        """Ends this holder's use of the lock, but keeps it held for `ttl`, even if the process
        exits. Another process passes the result to Client.adopt()."""
        try:
            return self._open().detach(_arguments.to_ms(ttl))
        finally:
            self._is_released = self.remaining == 0

    async def set_value_async(
        self, value: Text, *, key: Optional[Text] = None, stays: bool = False
    ) -> None:
        """set_value() without blocking the event loop."""
        value = _arguments.to_value(value)
        await self._open_async().set_value_async(_arguments.to_key(key), value, stays)
        self._written[self._number_of(key)] = value

    async def renew_async(self, ttl: Duration = 30) -> None:
        """renew() without blocking the event loop."""
        await self._open_async().renew_async(_arguments.to_ms(ttl))

    async def release_async(self) -> None:
        """release() without blocking the event loop. Cancelling it ends only the wait."""
        handle = self._open_async()
        self._is_released = True
        await handle.release_async()

    async def hand_over_async(self, heir: str) -> bool:
        """hand_over() without blocking the event loop."""
        try:
            return await self._open_async().hand_over_async(_arguments.to_bytes(heir))
        finally:
            self._is_released = self.remaining == 0

    async def detach_async(self, ttl: Duration = 30) -> str:
        """detach() without blocking the event loop."""
        try:
            return await self._open_async().detach_async(_arguments.to_ms(ttl))
        finally:
            self._is_released = self.remaining == 0

    def _number_of(self, key: Optional[Text]) -> int:
        return [*map(_arguments.to_key, self._keys)].index(_arguments.to_key(key or self.key))

    def _open(self) -> Grant:
        if self._is_released:
            raise LockLost("released")
        return self._handle

    def _open_async(self) -> Grant:
        _watch.running_loop()
        return self._open()
