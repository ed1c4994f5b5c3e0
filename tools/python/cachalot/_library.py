"""The functions of libcachalot.so, as <cachalot/cachalot.h> declares them."""

from __future__ import annotations

import ctypes
import logging
import os
from ctypes import POINTER, c_char_p, c_int, c_int32, c_int64, c_size_t
from ctypes import c_uint32, c_uint64, c_void_p
from typing import Any, Dict, Type

from cachalot._errors import (
    AlreadyHeld,
    Cancelled,
    Deadlock,
    Error,
    LockLost,
    NotGrantedInTime,
    OutcomeUnknown,
    Unavailable,
)

SONAME = "libcachalot.so.0"

logger = logging.getLogger("cachalot")

_ERRORS: Dict[int, Type[Error]] = {
    1: Cancelled,
    2: OutcomeUnknown,
    4: NotGrantedInTime,
    6: AlreadyHeld,
    10: Deadlock,
    14: Unavailable,
}
_FAILED_PRECONDITION = 9


class _Handle(c_void_p):
    """What a function of the library has made. Destroyed with the last
    reference: so no thread uses it afterwards, and an interrupt that comes with
    it loses nothing."""

    _destroy = ""

    def end(self) -> None:
        if self.value is None:
            return  # The library may be missing.
        destroy = getattr(C, self._destroy)  # nothing is between the next two
        value, self.value = self.value, None
        if value is not None:
            destroy(value)

    __del__ = end


class Call(_Handle):
    _destroy = "cachalot_call_destroy"


class LockHandle(_Handle):
    _destroy = "cachalot_lock_destroy"


class MemberHandle(_Handle):
    _destroy = "cachalot_member_destroy"
    # A member that a program just drops must not count as failed.
    leaves = True
    # Also with a data directory, as leave() has asked.
    gives_up_place = False

    def end(self) -> None:
        if self.leaves and self.value is not None:
            if self.gives_up_place:
                C.cachalot_member_leave(self)
            C.cachalot_member_shutdown(self)
        super().end()

    __del__ = end


class _Options(ctypes.Structure):
    """The first field is the size, which says of which version it is."""

    def __init__(self, **fields: object) -> None:
        super().__init__(size=ctypes.sizeof(type(self)), **fields)


class MemberOptions(_Options):
    _fields_ = [
        ("size", c_size_t),
        ("bind", c_char_p),
        ("seeds", POINTER(c_char_p)),
        ("seed_count", c_size_t),
        ("name", c_char_p),
        ("cluster", c_char_p),
        ("advertise", c_char_p),
        ("founders", POINTER(c_char_p)),
        ("founder_count", c_size_t),
        ("state_dir", c_char_p),
        ("data_dir", c_char_p),
        ("bootstrap", c_int32),
        ("session_ttl_ms", c_int64),
        ("key_file", c_char_p),
        ("cert_file", c_char_p),
        ("private_key_file", c_char_p),
        ("ca_file", c_char_p),
        ("crl_file", c_char_p),
        ("record_dir", c_char_p),
        ("log_level", c_char_p),
        ("vote", c_char_p),
        ("agent", c_char_p),
        ("agent_user", c_char_p),
        ("zone", c_char_p),
        ("leader_zone", c_char_p),
        ("insecure", c_int32),
        ("await_init", c_int32),
    ]


class LockOptions(_Options):
    _fields_ = [
        ("size", c_size_t),
        ("ttl_ms", c_int64),
        ("wait_ms", c_int64),
        ("owner", c_char_p),
        ("renew", c_int32),
        ("on_change", c_void_p),
        ("context", c_void_p),
        ("mode", c_char_p),
        ("permits", c_uint32),
        ("takes", c_uint32),
        ("holding", POINTER(c_uint64)),
        ("holding_count", c_size_t),
        ("must_progress", c_int32),
        ("also", POINTER(c_char_p)),
        ("also_modes", POINTER(c_char_p)),
        ("also_count", c_size_t),
        ("delay_ms", c_int64),
        ("cache", c_int32),
        ("padding", c_int32),
    ]


_FUNCTIONS = {
    "cachalot_version": (c_char_p, []),
    "cachalot_error": (c_char_p, []),
    "cachalot_member_create": (
        c_int,
        [POINTER(MemberOptions), POINTER(c_void_p)],
    ),
    "cachalot_member_connect": (c_int, [c_void_p, c_int64]),
    "cachalot_member_init": (c_int, [c_void_p, c_int64]),
    "cachalot_member_verify": (c_int, [c_void_p, c_char_p, c_uint64]),
    "cachalot_member_read_log": (c_int32, [c_void_p, c_char_p, c_size_t]),
    "cachalot_member_leave": (c_int, [c_void_p]),
    "cachalot_member_shutdown": (c_int, [c_void_p]),
    "cachalot_member_destroy": (None, [c_void_p]),
    "cachalot_lock_begin": (
        Call,
        [c_void_p, c_char_p, POINTER(LockOptions)],
    ),
    "cachalot_call_wait": (
        c_int,
        [c_void_p, c_int64, POINTER(c_int32), POINTER(c_void_p)],
    ),
    "cachalot_call_destroy": (None, [c_void_p]),
    "cachalot_lock_token": (c_uint64, [c_void_p]),
    "cachalot_lock_remaining_ns": (c_int64, [c_void_p]),
    "cachalot_lock_loss_reason": (c_char_p, [c_void_p]),
    "cachalot_lock_made_progress": (None, [c_void_p]),
    "cachalot_lock_value": (c_void_p, [c_void_p, c_size_t, POINTER(c_size_t)]),
    "cachalot_lock_set_value": (
        c_int,
        [c_void_p, c_char_p, c_char_p, c_size_t, c_int32],
    ),
    "cachalot_lock_hand_over": (c_int, [c_void_p, c_char_p, POINTER(c_int32)]),
    "cachalot_lock_renew": (c_int, [c_void_p, c_int64]),
    "cachalot_lock_release": (c_int, [c_void_p]),
    "cachalot_lock_destroy": (None, [c_void_p]),
    "cachalot_queue_create": (c_void_p, []),
    "cachalot_queue_add_call": (None, [c_void_p, c_void_p, c_uint64]),
    "cachalot_queue_add_lock": (None, [c_void_p, c_void_p, c_uint64]),
    "cachalot_queue_take": (c_uint64, [c_void_p, c_int64]),
}


def _load() -> ctypes.CDLL:
    path = os.environ.get("CACHALOT_LIBRARY", SONAME)
    try:
        library = ctypes.CDLL(path)
    except OSError as error:
        raise ImportError(
            f"cannot load {path} ({error}): install Cachalot, or name its "
            f"{SONAME} in CACHALOT_LIBRARY. Only cachalot.Member "
            "needs it; cachalot.connect() does not"
        ) from error
    for name, (result, arguments) in _FUNCTIONS.items():
        function = getattr(library, name)
        function.restype = result
        function.argtypes = arguments
    return library


class _Functions:
    """Loads the library when the first of its functions is needed."""

    def __getattr__(self, name: str) -> Any:
        if name not in _FUNCTIONS:
            raise AttributeError(name)
        library = _load()
        vars(self).update({each: getattr(library, each) for each in _FUNCTIONS})
        return vars(self)[name]


C = _Functions()


def check(status: int, lost: bool = False) -> None:
    """Raises what `status` says. `lost`: the call needs a lock that is held."""
    if status == 0:
        return
    kind = _ERRORS.get(status, Error)
    if lost and status == _FAILED_PRECONDITION:
        kind = LockLost
    raise kind(C.cachalot_error().decode(errors="replace"))
