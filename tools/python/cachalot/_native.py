"""The locks of a member, through libcachalot."""

from __future__ import annotations

import ctypes
import functools
import threading
import weakref
from typing import Optional

import cachalot
from cachalot import _arguments, _library, _watch
from cachalot._call import Attempt, Grant, Request
from cachalot._errors import Error, LockLost, Unavailable
from cachalot._library import C, check
from cachalot._process import Block, Life
from cachalot._timers import NEVER


class MemberGrant(Grant):
    def __init__(self, handle: _library.LockHandle, life: Life, key: _arguments.Text) -> None:
        self._key = key
        self._handle = handle
        self._life = life
        # Why it was lost, if the end of its block has released it since.
        self._loss: Optional[str] = None
        self.token = C.cachalot_lock_token(handle)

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

    def leave_block(self) -> None:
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
        check(C.cachalot_lock_set_value(self._handle, key, value, len(value), stays), lost=True)

    def renew(self, ttl_ms: int) -> None:
        self._check_member()
        check(C.cachalot_lock_renew(self._handle, ttl_ms), lost=True)

    def release(self) -> None:
        check(C.cachalot_lock_release(self._handle), lost=True)

    def hand_over(self, heir: Optional[bytes]) -> bool:
        has_heir = ctypes.c_int32()
        check(C.cachalot_lock_hand_over(self._handle, heir, ctypes.byref(has_heir)), lost=True)
        return bool(has_heir.value)


class MemberAttempt(Attempt):
    def __init__(
        self, member: cachalot.Member, request: Request, watch: Optional[_watch.Watch]
    ) -> None:
        if request.hold_at_most != NEVER:
            raise Error("hold_at_most needs cachalot.connect(); with a member, use must_progress")
        self._member = member
        self._key = request.keys[0]
        # The member's thread waits for the interpreter's lock to make this
        # call, and renews nothing meanwhile. Only a task of asyncio needs it.
        on_change = _library.ON_CHANGE(0)
        if watch and _watch.current_task() is not None:
            on_change = _library.ON_CHANGE(watch.on_change)
        self._options = _library.LockOptions(
            ttl_ms=request.ttl_ms,
            wait_ms=request.wait_ms,
            owner=request.owner,
            renew=request.renew,
            on_change=on_change,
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
        self._handle.on_change = on_change

    def poll(self, timeout_ms: int) -> Optional[Grant]:
        self._member._open()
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
        if not is_done.value:
            return None
        self._call.end()  # Not in __del__(), which would swallow an interrupt.
        return self._grant(self._handle)

    def abandon(self) -> None:
        self._handle.end()
        if self._call is not None:
            self._call.end()

    def _grant(self, handle: _library.LockHandle) -> MemberGrant:
        return MemberGrant(handle, self._member._life, self._key)
