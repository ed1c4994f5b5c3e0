"""Repeats an interrupt that was dropped before the program could catch it.

`logging` drops any Exception of a handler, and the interpreter drops that of a finalizer.
"""

from __future__ import annotations

import sys
from types import FrameType
from typing import Callable, Optional

from cachalot._errors import LockLost


def is_swallowed(error: BaseException) -> bool:
    """Whether the standard library or the interpreter has caught it, and not the program."""
    # A traceback begins with the outermost frame that the exception has reached.
    trace = error.__traceback__
    if trace is None:
        return False
    frame = trace.tb_frame
    has_ended_the_frame = frame.f_lasti == trace.tb_lasti and not _is_running(frame)
    return has_ended_the_frame or _package_of(frame) in sys.stdlib_module_names


def raise_in_program(is_due: Callable[[], bool]) -> None:
    """Raises LockLost at this thread's next call or return in the program's own code.

    An asynchronous exception would arrive at once, in the `finally` that unlocks the handler of
    a log. So this replaces the thread's profile function, which its exception removes.
    """

    def on_event(frame: FrameType, event: str, argument: object) -> None:
        if event in ("call", "return") and _package_of(frame) in sys.stdlib_module_names:
            is_in_program = _is_of_program(frame.f_back)
        else:
            # Not before a call into C, which may be the release of a mutex.
            is_in_program = event in ("call", "c_return") and _is_of_program(frame)
        if not is_due():
            sys.setprofile(None)
        elif is_in_program:
            raise LockLost()

    sys.setprofile(on_event)


def _is_running(frame: FrameType) -> bool:
    caller: Optional[FrameType] = sys._getframe(1)
    while caller is not None and caller is not frame:
        caller = caller.f_back
    return caller is not None


def _is_of_program(frame: Optional[FrameType]) -> bool:
    if frame is None:
        return False
    package = _package_of(frame)
    return package != "cachalot" and package not in sys.stdlib_module_names


def _package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]
