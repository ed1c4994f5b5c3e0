"""Distributed locks: one member of a Cachalot cluster in this process.

    import cachalot

    with cachalot.Member("10.0.0.7:7946", seeds=["10.0.0.1:7946"]) as cluster:
        with cluster.lock("nightly-report") as held:
            write_report(token=held.token)

Whatever the lock protects is safe only while `held.remaining` is above zero, and
where it refuses lower tokens than it has seen: a process may be paused between a
look at `remaining` and what it does next.

All objects may be used by several threads. Waiting releases the interpreter's
lock, and Ctrl+C ends it. Times are seconds. A child of os.fork() inherits no
member and no lock.
"""

from __future__ import annotations

import ctypes
import threading
import time
import weakref
from types import TracebackType
from typing import Mapping, Optional, Sequence, Type

from cachalot import _library
from cachalot._library import (
    AlreadyHeld,
    Cancelled,
    Deadlock,
    Error,
    LockLost,
    NotGrantedInTime,
    OutcomeUnknown,
    Unavailable,
    version,
)

__all__ = [
    "AlreadyHeld",
    "Cancelled",
    "Deadlock",
    "Error",
    "Lock",
    "LockLost",
    "Member",
    "NotGrantedInTime",
    "OutcomeUnknown",
    "Unavailable",
    "version",
]

# Python looks at signals only between two calls into C.
_SIGNALS_EVERY_MS = 100


class Member:
    """A member of a cluster. Shuts down at the end of a `with`."""

    def __init__(
        self,
        bind: str,
        seeds: Sequence[str] = (),
        *,
        name: Optional[str] = None,
        cluster: Optional[str] = None,
        advertise: Optional[str] = None,
        founders: Sequence[str] = (),
        state_dir: Optional[str] = None,
        data_dir: Optional[str] = None,
        key_file: Optional[str] = None,
        cert_file: Optional[str] = None,
        private_key_file: Optional[str] = None,
        ca_file: Optional[str] = None,
        crl_file: Optional[str] = None,
        record_dir: Optional[str] = None,
        bootstrap: bool = False,
        session_ttl: Optional[float] = None,
    ) -> None:
        """Binds to `bind`, "HOST:PORT", and begins to look for the cluster.

        The arguments are those of `cachalot agent`; tools/configuration.md
        explains them.
        """
        options = _library.MemberOptions(
            bind=_library.to_bytes(bind),
            seeds=_library.to_texts(seeds),
            seed_count=len(seeds),
            name=_library.to_bytes(name),
            cluster=_library.to_bytes(cluster),
            advertise=_library.to_bytes(advertise),
            founders=_library.to_texts(founders),
            founder_count=len(founders),
            state_dir=_library.to_bytes(state_dir),
            data_dir=_library.to_bytes(data_dir),
            key_file=_library.to_bytes(key_file),
            cert_file=_library.to_bytes(cert_file),
            private_key_file=_library.to_bytes(private_key_file),
            ca_file=_library.to_bytes(ca_file),
            crl_file=_library.to_bytes(crl_file),
            record_dir=_library.to_bytes(record_dir),
            bootstrap=bootstrap,
            session_ttl_ms=_library.to_ms(session_ttl, default=0),
        )
        handle = _library.MemberHandle()
        _library.check(
            _library.C.cachalot_member_create(
                ctypes.byref(options), ctypes.byref(handle)
            )
        )
        # Empty once it is closed. Calls under way in other threads have their
        # own reference; at the end of the program this one is dropped in time.
        self._handles = [handle]
        self._close = weakref.finalize(self, self._handles.clear)

    def __enter__(self) -> Member:
        return self

    def __exit__(self, *error: object) -> None:
        try:
            self.shutdown()
        finally:
            self.close()

    def connect(self, timeout: Optional[float] = None) -> None:
        """Waits until locks can be taken. Not needed: lock() waits by itself."""
        end = None if timeout is None else time.monotonic() + timeout
        while True:
            left = _SIGNALS_EVERY_MS
            if end is not None:
                left = min(left, max(0, round((end - time.monotonic()) * 1000)))
            try:
                _library.check(
                    _library.C.cachalot_member_connect(self._open(), left)
                )
                return
            except NotGrantedInTime:
                if left < _SIGNALS_EVERY_MS:
                    raise

    def lock(
        self,
        key: str,
        ttl: float = 30,
        *,
        wait: Optional[float] = None,
        owner: Optional[str] = None,
        renew: bool = True,
        raise_on_loss: bool = False,
        cancel: Optional[threading.Event] = None,
        mode: str = "exclusive",
        permits: int = 0,
        takes: int = 1,
        holding: Sequence[Lock] = (),
        must_progress: bool = False,
        also: Optional[Mapping[str, str]] = None,
        delay: float = 0,
        cache: bool = False,
    ) -> Lock:
        """Takes `key`, waiting for it in the order of arrival.

        ttl: how long the lock outlives a process that hangs or is cut off.
        wait: at most so long; None: for as long as it takes; 0: not at all, and
            AlreadyHeld is raised if another holds it.
        owner: a label that others see.
        renew: whether the lock is kept until it is released.
        raise_on_loss: in a `with`, LockLost is raised in the middle of the
            block when the lock is lost: at the next step of Python code, not
            while C code runs or waits. To tell it, the member waits for the
            interpreter's lock: not for programs in which one call keeps that
            for seconds.
        cancel: ends the wait when it is set.
        mode: "shared" lets others hold the lock who also say so: for those that
            only read what it protects.
        permits: makes the lock a semaphore with so many permits, of which this
            takes `takes`. All must say the same number.
        holding: locks that the caller has and keeps while it waits. They are
            not in its way: so it can take a lock once more, or in another mode.
            Deadlock is raised if it waited for somebody who waits for them.
        must_progress: keeps the lock only while made_progress() is called now
            and then, so that a process that hangs loses it.
        also: more keys, each with its mode, which are granted together with
            `key` or not at all.
        delay: if the lock is lost and not released, nobody else gets it for so
            long after its end.
        cache: the lock stays with this member after its release until another
            wants it, and is taken again without the network.

        Raises NotGrantedInTime, AlreadyHeld, Cancelled, Deadlock, Unavailable,
        OutcomeUnknown, or another Error.
        """
        also = also or {}
        watch = _Watch(raise_on_loss)
        # The member's thread would wait for the interpreter's lock to tell it,
        # and renew nothing meanwhile.
        on_change = _library.ON_CHANGE(
            *([watch.on_change] if raise_on_loss else [])
        )
        options = _library.LockOptions(
            ttl_ms=_library.to_ms(ttl),
            wait_ms=_library.to_wait_ms(wait),
            owner=_library.to_bytes(owner),
            renew=renew,
            on_change=on_change,
            mode=_library.to_bytes(mode),
            permits=_library.to_count(permits),
            takes=_library.to_count(takes),
            holding=_library.to_tokens([held.token for held in holding]),
            holding_count=len(holding),
            must_progress=must_progress,
            also=_library.to_texts(list(also)),
            also_modes=_library.to_texts(list(also.values())),
            also_count=len(also),
            delay_ms=_library.to_ms(delay or None),
            cache=cache,
        )
        # It owns what is granted from the first moment on: Ctrl+C may come with
        # the grant.
        handle = _library.LockHandle()
        handle.on_change = on_change
        call = None
        try:
            call = _library.C.cachalot_lock_begin(
                self._open(), _library.to_bytes(key), ctypes.byref(options)
            )
            is_done = ctypes.c_int32()
            while not is_done.value:
                if cancel is not None and cancel.is_set():
                    raise Cancelled("cancelled by the caller")
                self._open()
                _library.check(
                    _library.C.cachalot_call_wait(
                        call,
                        _SIGNALS_EVERY_MS,
                        ctypes.byref(is_done),
                        ctypes.byref(handle),
                    )
                )
            return Lock(self, [key, *also], handle, watch)
        except BaseException:
            # The traceback may keep this frame for long.
            handle.end()
            raise
        finally:
            if call is not None:
                call.end()

    def verify(self, key: str, token: int) -> None:
        """Asks the leader whether `token` holds `key`. Raises LockLost if not.
        The uses of one cached grant are not told apart."""
        if not 0 < token < 2**63:
            raise ValueError(f"{token} is not a token")
        status = _library.C.cachalot_member_verify(
            self._open(), _library.to_bytes(key), token
        )
        _library.check(status, lost=True)

    def leave(self) -> None:
        """Releases all locks and leaves the cluster. Then only close() is of
        use."""
        _library.check(_library.C.cachalot_member_leave(self._open()))

    def shutdown(self) -> None:
        """The same for the end of the process. With data_dir it keeps its place,
        and the next process with that directory goes on as this member."""
        _library.check(_library.C.cachalot_member_shutdown(self._open()))

    def close(self) -> None:
        """Ends it. Without leave(), others get its locks when its session
        ends."""
        _library.this_thread.closes = True
        try:
            self._close()
        finally:
            _library.this_thread.closes = False

    def _open(self) -> _library.MemberHandle:
        try:
            return self._handles[0]
        except IndexError:
            raise Error("this member is closed") from None


class Lock:
    """A lock that this process was granted. Released at the end of a `with`."""

    def __init__(
        self,
        member: Member,
        keys: Sequence[str],
        handle: _library.LockHandle,
        watch: _Watch,
    ) -> None:
        self.key = keys[0]
        self._keys = keys
        # Higher than that of every earlier grant of this lock.
        self.token: int = _library.C.cachalot_lock_token(handle)
        # A member that nobody else refers to must not end under the lock.
        self._member = member
        self._handle = handle
        self._watch = watch
        self._is_released = False

    def __enter__(self) -> Lock:
        self._watch.begin()
        return self

    def __exit__(
        self,
        kind: Optional[Type[BaseException]],
        error: Optional[BaseException],
        trace: Optional[TracebackType],
    ) -> None:
        was_lost = self._watch.end()
        if was_lost and isinstance(error, LockLost) and not error.args:
            error.args = (self._watch.reason,)
        try:
            if not self._is_released and not was_lost:
                self.release()
        except (LockLost, OutcomeUnknown, Unavailable) as problem:
            # The block has ended, and the lock with its lease, if not before.
            if not problem.args:
                # The loss of an outer lock: this one may not be released yet.
                _library.C.cachalot_lock_release(self._handle)
        finally:
            _remind_of_loss()
        if was_lost and kind is None:
            raise LockLost(self._watch.reason)

    @property
    def remaining(self) -> float:
        """For how much longer nobody else can hold the lock. 0: it is lost."""
        return _library.C.cachalot_lock_remaining_ns(self._handle) / 1e9

    def value(self, key: Optional[str] = None) -> bytes:
        """The value that the lock, or one of `also`, had when it was granted."""
        size = ctypes.c_size_t()
        data = _library.C.cachalot_lock_value(
            self._handle, self._keys.index(key or self.key), ctypes.byref(size)
        )
        return ctypes.string_at(data, size.value)

    def set_value(
        self, value: bytes, *, key: Optional[str] = None, stays: bool = False
    ) -> None:
        """Writes up to 4096 bytes for the next holders. stays: also when nobody
        holds the lock or waits any more. Raises LockLost."""
        status = _library.C.cachalot_lock_set_value(
            self._open(), _library.to_bytes(key), value, len(value), stays
        )
        _library.check(status, lost=True)

    def made_progress(self) -> None:
        """Says that the work under the lock gets on: see `must_progress`."""
        _library.C.cachalot_lock_made_progress(self._open())

    def renew(self, ttl: float = 30) -> None:
        """Extends the lease to `ttl` from now. Raises LockLost."""
        _library.check(
            _library.C.cachalot_lock_renew(self._open(), _library.to_ms(ttl)),
            lost=True,
        )

    def release(self) -> None:
        """Gives the lock up, and waits until others can have it."""
        handle = self._open()
        self._is_released = True
        _library.check(_library.C.cachalot_lock_release(handle), lost=True)

    def hand_over(self, heir: str) -> bool:
        """Releases the lock to the first waiter whose member or owner has this
        name. False: there was none, and the queue is served as usual."""
        has_heir = ctypes.c_int32()
        status = _library.C.cachalot_lock_hand_over(
            self._open(), _library.to_bytes(heir), ctypes.byref(has_heir)
        )
        self._is_released = self.remaining == 0
        _library.check(status, lost=True)
        return bool(has_heir.value)

    def _open(self) -> _library.LockHandle:
        if self._is_released:
            raise LockLost("released")
        return self._handle


# `open`: the watches of the blocks in which the thread is, if they raise.
_blocks = threading.local()


def _remind_of_loss() -> None:
    """To be called where a block ends, which may have swallowed the loss of a
    lock around it."""
    if any(watch.is_lost for watch in getattr(_blocks, "open", ())):
        _raise_in(threading.get_ident(), LockLost)


class _Watch:
    """Raises LockLost in the thread that is in the block of a lock."""

    def __init__(self, raises: bool) -> None:
        self.reason = ""
        self._raises = raises
        self._mutex = threading.Lock()
        self._thread: Optional[int] = None
        self.is_lost = False
        self._has_raised = False

    # On the member's thread.
    def on_change(self, context: object, belief: int, reason: bytes) -> None:
        if belief != _library.LOST:
            return
        with self._mutex:
            self.reason = reason.decode()
            self.is_lost = True
            if self._raises and self._thread is not None:
                self._has_raised = True
                _raise_in(self._thread, LockLost)

    def begin(self) -> None:
        with self._mutex:
            if self._raises and self.is_lost:
                raise LockLost(self.reason)
            self._thread = threading.get_ident()
        if self._raises:
            _blocks.open = [*getattr(_blocks, "open", ()), self]

    def end(self) -> bool:
        """Whether the lock was lost, and that was to be raised."""
        while True:
            try:
                with self._mutex:
                    if self._has_raised and self._thread is not None:
                        # It may not have arrived, and must not come later.
                        _raise_in(self._thread, None)
                    self._thread = None
                if self._raises:
                    _blocks.open = [w for w in _blocks.open if w is not self]
                return self._raises and self.is_lost
            except LockLost:
                pass  # it came in the last moment


def _raise_in(thread: int, error: Optional[Type[BaseException]]) -> None:
    ctypes.pythonapi.PyThreadState_SetAsyncExc(
        ctypes.c_ulong(thread), ctypes.py_object(error) if error else None
    )
