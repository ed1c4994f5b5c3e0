"""Tells from the stack whether a block stays with its thread or task until it ends.

One in a generator does not: between its halves the thread runs other work, and a pool may give
the second half to another thread. Only a `with` in an ordinary function or coroutine proves it.
"""

from __future__ import annotations

import functools
from types import CodeType, FrameType
from typing import NamedTuple, Optional

# CO_GENERATOR and CO_ASYNC_GENERATOR, of the module inspect, which is slow to import.
_GENERATOR = 0x20 | 0x200
_ENTERING = ("__enter__", "__aenter__")
_STACKING = ("enter_context", "enter_async_context")
# The last begins a `with` since Python 3.14.
_OPENING = ("SETUP_WITH", "BEFORE_WITH", "BEFORE_ASYNC_WITH", "LOAD_SPECIAL")


class _Withs(NamedTuple):
    # Of the instructions that enter a context manager.
    offsets: set[int]
    # Of the variables that are entered, or that get the result.
    names: set[object]


@functools.lru_cache(maxsize=1024)
def _find_withs(code: CodeType) -> _Withs:
    import dis

    withs = _Withs(set(), set())
    start = subject = None
    for each in dis.get_instructions(code):
        name = each.argval if isinstance(each.argval, tuple) else (each.argval,)
        if start is None and each.opname in _OPENING:
            start = each.offset
        elif start is None and "LOAD_" in each.opname:
            subject = name[-1:]
        elif start is not None and each.opname.startswith(("STORE_", "POP_TOP", "UNPACK_")):
            withs.offsets.update(range(start, each.offset))
            withs.names.update(name[:1], subject or ())
            start = None
    return withs


def _find_owner(stack: object, frame: Optional[FrameType]) -> Optional[FrameType]:
    """The frame that has an ExitStack in a `with`, and does not pass its contents on."""
    while frame is not None:
        code = frame.f_code
        for name in _find_withs(code).names:
            if frame.f_locals.get(str(name)) is stack:
                return None if "pop_all" in code.co_names else frame
        frame = frame.f_back
    return None


def is_confined(frame: Optional[FrameType]) -> bool:
    """`frame` has called __enter__() or __aenter__()."""
    while frame is not None:
        code = frame.f_code
        if code.co_name in _STACKING and frame.f_globals.get("__name__") == "contextlib":
            owner = _find_owner(frame.f_locals["self"], frame.f_back)
            if owner is None:
                frame = frame.f_back
                continue
            frame = owner
        elif frame.f_lasti not in _find_withs(code).offsets:
            if code.co_name not in _ENTERING:
                return False
            frame = frame.f_back
            continue
        if not frame.f_code.co_flags & _GENERATOR:
            return True
        frame = frame.f_back
        # The generator must be that of a context manager.
        if frame is not None and frame.f_code.co_name not in _ENTERING:
            return False
    return False
