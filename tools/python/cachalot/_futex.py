"""Keeps thousands of waiting threads from slowing down the others.

Since Linux 6.17, the sleeping threads of a process share a hash table of as few as 16 slots, and
each switch of the interpreter's lock searches one of them (PR_FUTEX_HASH in prctl(2)).
"""

from __future__ import annotations

import ctypes
import functools
import sys

# So many waiters fill the smallest table noticeably.
CROWD = 1000
_FUTEX_HASH, _SET_SLOTS, _GET_SLOTS = 78, 1, 2
_SLOTS = 8192


def _control(operation: int, argument: int = 0) -> int:
    arguments = map(ctypes.c_ulong, (operation, argument, 0, 0))
    return int(ctypes.CDLL(None).prctl(_FUTEX_HASH, *arguments))


def count_slots() -> int:
    """Not above zero if the process has no such table."""
    return _control(_GET_SLOTS) if sys.platform == "linux" else 0


@functools.cache
def make_room(process: int) -> None:
    """Once for each process id."""
    if 0 < count_slots() < _SLOTS:
        _control(_SET_SLOTS, _SLOTS)
