"""Ends a block whose __exit__() was itself interrupted.

If a block ends with a call into C, a pending interrupt can arrive before the first statement
of __exit__(), where no `try` covers it. But a `with` looks __exit__ up before it calls
__enter__(), and drops the result when the block is left, which a weak reference reports.
"""

from __future__ import annotations

import functools
import weakref
from typing import Any, Callable, Optional, TypeVar, cast

import cachalot

F = TypeVar("F", bound=Callable[..., None])


def guarded(method: F) -> F:
    """Decorates Lock.__exit__(), which must clear `_exit_guard` when its work is done."""
    return cast(F, _Guarded(method))


class _Guarded:
    def __init__(self, method: Callable[..., None]) -> None:
        self._method = method

    def __get__(self, lock: Optional[cachalot.Lock], owner: Any = None) -> Callable[..., None]:
        if lock is None:
            return self._method
        # The interpreter may drop a bound method before the call, but keeps a partial.
        bound = functools.partial(self._method, lock)
        if lock._entries:
            lock._exit_guard = weakref.ref(bound, lock._finish_exit)
        return bound
