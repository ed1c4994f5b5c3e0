"""Follows an interrupt, to repeat it if it is swallowed before the program can catch it.

`logging` drops any Exception of a handler, and the interpreter drops that of a finalizer. An event
loop or a server reports it and goes on, and a task stores it.
"""

from __future__ import annotations

import sys
import threading
import weakref
from types import FrameType
from typing import Any, Callable, Iterator, Optional

from cachalot._errors import LockLost

_CO_COROUTINE = 0x80  # From `inspect`, which is slow to import.


class Interrupt:
    """A LockLost that has arrived in the calling thread, and in `task` if one was running."""

    def __init__(self, error: LockLost, task: Any) -> None:
        # How often in a row it was found swallowed.
        self.looks = 0
        self._thread = threading.get_ident()
        self._error: Callable[[], Optional[LockLost]] = weakref.ref(error)
        self._task = task
        self._was_swallowed = False

    def is_swallowed(self) -> bool:
        """Whether the standard library or the interpreter has caught it, and not the program."""
        error = self._error()
        if error is None:
            return self._was_swallowed
        if getattr(self._task, "_exception", None) is error:
            # Whether nobody has retrieved it. The public exception() would do that.
            return bool(self._task._log_traceback)
        # A traceback begins with the outermost frame that the exception has reached.
        trace = error.__traceback__
        # While that frame runs, the exception may only be passing through its `finally`.
        return (
            trace is not None
            and _package_of(trace.tb_frame) in sys.stdlib_module_names
            and not trace.tb_frame.f_code.co_flags & _CO_COROUTINE
            and trace.tb_frame not in _stack(sys._current_frames().get(self._thread))
            and trace is error.__traceback__
        )

    def on_dropped(self, error: LockLost) -> None:
        if (trace := error.__traceback__) is not None:
            frame = trace.tb_frame
            has_ended_it = frame.f_lasti == trace.tb_lasti and frame not in _stack(sys._getframe(1))
            self._was_swallowed = has_ended_it or _package_of(frame) in sys.stdlib_module_names
        self._error = lambda: None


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


def _stack(frame: Optional[FrameType]) -> Iterator[FrameType]:
    while frame is not None:
        yield frame
        frame = frame.f_back


def _is_of_program(frame: Optional[FrameType]) -> bool:
    if frame is None:
        return False
    package = _package_of(frame)
    return package != "cachalot" and package not in sys.stdlib_module_names


def _package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]
