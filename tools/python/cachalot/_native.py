"""The locks of a member, through libcachalot."""

from __future__ import annotations

import contextlib
import ctypes
import functools
import threading
import weakref
from typing import Any, Callable, Optional

import cachalot
from cachalot import _arguments, _library, _news, _scope, _unpatched, _watch
from cachalot._call import SIGNALS_EVERY_MS, Attempt, Grant, Request, poll_interval_ms
from cachalot._danger import danger_at
from cachalot._errors import Closed, Error, LockLost, OutcomeUnknown, Unavailable
from cachalot._future import Future, is_plain_event
from cachalot._library import C, check
from cachalot._process import Block, Life, Wait
from cachalot._signal import Signal
from cachalot._timers import NEVER
from cachalot._wire import OK

_DANGER_LOOK_INTERVAL = 0.02
_DRAINING = (
    "this member is draining or has ended; a drain grants further locks only to a holder, within "
    "the block of a held lock or with that lock in `holding`"
)


def _name_of(key: _arguments.Text) -> str:
    return (_arguments.to_key(key) or b"").decode(errors="surrogateescape")


def ask(life: Life, call: Callable[[], Any]) -> None:
    """Makes a call that needs a held lock. While a leadership is in danger it does not wait for
    the cluster, so that the work can return in time."""
    if not life.terms:
        return check(call(), lost=True)
    done, errors = Future(), list[Error]()

    def run() -> None:
        try:
            check(call(), lost=True)
        except Error as error:
            errors.append(error)
        done.set(OK)

    _unpatched.start_thread(run, ())
    while done.wait(_DANGER_LOOK_INTERVAL) is None:
        for grant, tell in life.terms.copy().items():
            # A revoked lock runs out although the cluster answers.
            if grant.is_valid() and danger_at(grant) <= life.clock.read():
                tell()
                raise OutcomeUnknown(
                    f"the leadership of {grant.name!r} is in danger, so this call does not wait "
                    "for the cluster; the request may still take effect"
                )
    if errors:
        raise errors.pop()


class MemberGrant(Grant):
    is_cancelled = False

    def __init__(self, handle: _library.LockHandle, life: Life, key: _arguments.Text) -> None:
        self._key = key
        self._handle = handle
        self._life = life
        # Why it was lost, if the end of its block has released it since.
        self._loss: Optional[str] = None
        self._lost: Optional[Signal] = None
        self._watch: Optional[_watch.Watch] = None
        self._scope: Optional[_scope.Scope] = None
        self._listens = False
        self._valid_until = self.confirmed_for = 0.0
        self.token = C.cachalot_lock_token(handle)
        life.grants.add(weakref.ref(self, life.grants.discard))

    @property
    def name(self) -> str:
        return _name_of(self._key)

    @property
    def valid_until(self) -> float:
        """As last seen, since the library reports no validity after a revocation."""
        now, left = self._life.clock.read(), self._validity()
        if left > 0:
            self._valid_until, self.confirmed_for = now + left, max(self.confirmed_for, left)
        return self._valid_until

    def is_valid(self) -> bool:
        return self._validity() > 0

    def tenure(self) -> tuple[MemberGrant, Life]:
        return self, self._life

    def lost(self) -> Signal:
        if self._lost is None:
            # The signal must not keep a lock that is dropped.
            grant = weakref.ref(self)
            new = Signal(lambda: (it := grant()) is not None and it._is_lost())
            # In one step, because two threads may ask at once.
            self._lost = vars(self).setdefault("_first_lost", new)
            self._listen()
        assert self._lost is not None
        return self._lost

    def on_news(self) -> None:
        if self._lost is not None:
            self._lost.is_set()
        if (watch := self._watch) is not None and self._is_lost():
            watch.on_loss()

    def resign(self) -> Future:
        self.leave_block()
        done = Future()

        def release() -> None:
            C.cachalot_lock_release(self._handle)
            done.set(OK)

        with contextlib.suppress(RuntimeError):  # The process exits.
            _unpatched.start_thread(release, ())
        return done

    def end_use(self) -> None:
        self._loss = self.loss_reason()
        self.resign()

    def _is_lost(self) -> bool:
        return self.remaining() == 0 and self.loss_reason() != "released"

    def _listen(self) -> None:
        if self._handle and not self._listens:
            self._listens = _news.add(self, self._handle)

    def remaining(self) -> float:
        return 0 if self._life.is_ending else self._validity()

    def loss_reason(self) -> str:
        reason = self._loss or str(C.cachalot_lock_loss_reason(self._handle).decode())
        if reason == "none" and self._life.is_ending:
            return "left" if self._life.leaves_later else "closed"
        return reason

    def enter_block(self, watch: Optional[_watch.Watch]) -> None:
        thread, task = threading.get_ident(), _watch.current_task_or_greenlet()
        # A block whose lock is dropped must not keep the member.
        forget = functools.partial(self._life.blocks.pop, id(self))
        validity = weakref.WeakMethod(self._validity, forget)
        self._life.blocks[id(self)] = Block(
            self._key, thread, task, watch, validity, self._life.handle
        )
        self._scope = _scope.Scope(self)
        if watch is not None and _watch.current_task() is not None:
            self._watch = watch
            self._listen()

    def leave_block(self) -> None:
        if self._scope is not None:
            self._scope.end()
        self._watch = None
        # The departure would wait for the end of this lock's lease.
        if self._life.leaves_later and self._handle:
            self._loss = self.loss_reason()
            C.cachalot_lock_release(self._handle)
        self._life.blocks.pop(id(self), None)

    def _validity(self) -> float:
        # An interrupt may have ended the call, and with it the handle.
        return float(C.cachalot_lock_remaining_ns(self._handle)) / 1e9 if self._handle else 0

    def _check_member(self) -> None:
        if self._life.leaves_later:
            raise LockLost(self.loss_reason())

    def value(self, number: int) -> bytes:
        size = ctypes.c_size_t()
        data = C.cachalot_lock_value(self._handle, number, ctypes.byref(size))
        return ctypes.string_at(data, size.value)

    def made_progress(self) -> None:
        C.cachalot_lock_made_progress(self._handle)

    def set_value(self, key: Optional[bytes], value: bytes, stays: bool) -> None:
        self._check_member()
        key = _arguments.to_bytes(key)
        ask(self._life, lambda: C.cachalot_lock_set_value(
            self._handle, key, value, len(value), stays
        ))

    def renew(self, ttl_ms: int) -> None:
        self._check_member()
        ask(self._life, lambda: C.cachalot_lock_renew(self._handle, ttl_ms))

    def release(self) -> None:
        ask(self._life, lambda: C.cachalot_lock_release(self._handle))

    def hand_over(self, heir: Optional[bytes]) -> bool:
        has_heir = ctypes.c_int32()
        result = ctypes.byref(has_heir)
        ask(self._life, lambda: C.cachalot_lock_hand_over(self._handle, heir, result))
        return bool(has_heir.value)


class MemberAttempt(Attempt):
    def __init__(self, member: cachalot.Member, request: Request) -> None:
        if request.hold_at_most != NEVER:
            raise Error("hold_at_most needs cachalot.connect(); with a member, use must_progress")
        self._member, self._life = member, member._life
        self._key = request.keys[0]
        self._cancel = request.cancel
        self._origin = _scope.Origin.of(request)
        self._options = _library.LockOptions(
            ttl_ms=request.ttl_ms,
            wait_ms=request.wait_ms,
            owner=request.owner,
            renew=request.renew,
            mode=request.mode,
            permits=request.permits,
            takes=request.takes,
            holding=_arguments.to_tokens(request.holding),
            holding_count=len(request.holding),
            must_progress=request.must_progress,
            also=_arguments.to_texts(list(request.also)),
            also_modes=_arguments.to_texts(list(request.also.values())),
            also_count=len(request.also),
            delay_ms=request.delay_ms,
            cache=request.cache,
        )
        self._call: Optional[_library.Call] = None
        # It owns what is granted from the first moment on: Ctrl+C may come with
        # the grant.
        self._handle = _library.LockHandle()
        self._entry: weakref.ref[Wait] = weakref.ref(self, self._life.attempts.discard)
        self._woken = Future()
        self._listens = self._is_admitted = False

    @property
    def is_cancelled(self) -> bool:
        return self._cancel is not None and is_plain_event(self._cancel) and self._cancel.is_set()

    def on_news(self) -> None:
        self._woken.set(OK)

    def admit(self) -> bool:
        """Whether a drain serves it, because it comes from a holder."""
        if not self._is_admitted:
            self._is_admitted = self._origin.is_holder(_name_of(self._key), self._is_own)
        return self._is_admitted

    def poll(self, timeout_ms: int) -> Optional[Grant]:
        # A thread first waits in the library, so that a free lock needs no other thread.
        if self._call is None and not _watch.uses_gevent():
            return self._look(timeout_ms)
        if (grant := self._look(0)) is not None or timeout_ms == 0:
            return grant
        self._woken.wait(self._listen(timeout_ms))
        return self._look(0)

    def later_poll_ms(self) -> int:
        return poll_interval_ms(self._cancel)

    async def pause(self) -> None:
        await self._woken.wait_async(self._listen(poll_interval_ms(self._cancel, is_thread=False)))

    def abandon(self) -> None:
        self._life.attempts.discard(self._entry)
        self._handle.end()
        if self._call is not None:
            self._call.end()

    def _is_own(self, grant: Grant) -> bool:
        return isinstance(grant, MemberGrant) and grant._life is self._life

    def _listen(self, timeout_ms: int) -> float:
        """Returns for how many seconds the caller may wait."""
        assert self._call is not None
        self._listens = self._listens or _news.add(self, self._call)
        return (timeout_ms if self._listens else min(timeout_ms, SIGNALS_EVERY_MS)) / 1000

    def _check_member(self) -> None:
        self._member._open()
        if self._life.is_ending or (self._life.is_draining and not self.admit()):
            raise Closed(_DRAINING)

    def _look(self, timeout_ms: int) -> Optional[Grant]:
        # Before the look, so that no news is missed.
        if self._woken.reply is not None:
            self._woken = Future()
        self._life.attempts.add(self._entry)
        self._check_member()
        if self._call is None:
            self._call = C.cachalot_lock_begin(
                self._member._open(), _arguments.to_bytes(self._key), ctypes.byref(self._options)
            )
        is_done = ctypes.c_int32()
        status = C.cachalot_call_wait(
            self._call, timeout_ms, ctypes.byref(is_done), ctypes.byref(self._handle)
        )
        try:
            check(status)
        except Unavailable as error:
            raise self._member._with_warnings(error) from None
        except Error:
            self._check_member()
            raise
        if not is_done.value:
            return None
        self._call.end()  # Not in __del__(), which would swallow an interrupt.
        grant = self._grant(self._handle)
        # A drain either sees the grant, or is seen here.
        self._check_member()
        self._life.attempts.discard(self._entry)
        return grant

    def _grant(self, handle: _library.LockHandle) -> MemberGrant:
        return MemberGrant(handle, self._life, self._key)
