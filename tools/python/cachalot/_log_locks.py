"""Releases the locks of `logging` that an interrupt has left to the calling thread.

Before Python 3.13, `logging` calls acquire() before a `try`, and release() within its `finally`.
An interrupt within either call leaves the lock held, so every other thread that logs would hang.
"""

from __future__ import annotations

import logging
import sys
import traceback
from types import FrameType
from typing import Any, Container, Iterable


def has_hit_logging(error: BaseException) -> bool:
    return _includes_logging(traceback.walk_tb(error.__traceback__))


def release(kept: Container[Any]) -> None:
    """Does nothing within `logging`, which may still need them."""
    if _includes_logging(traceback.walk_stack(sys._getframe(1))):
        return
    for lock in owned():
        while lock not in kept and lock._is_owned():
            lock.release()


def owned() -> list[Any]:
    handlers = [reference() for reference in list(getattr(logging, "_handlerList", ()))]
    locks: list[Any] = [getattr(handler, "lock", None) for handler in handlers]
    locks.append(getattr(logging, "_lock", None))
    return [lock for lock in locks if hasattr(lock, "_is_owned") and lock._is_owned() is True]


def _includes_logging(frames: Iterable[tuple[FrameType, int]]) -> bool:
    return any(frame.f_globals.get("__package__") == "logging" for frame, _ in frames)
