"""Ends a block whose __exit__() was itself interrupted.

If a block ends with a call into C, a pending signal can raise before the first statement
of __exit__(), where no `try` covers it. But a `with` looks __exit__ up before it calls
__enter__(), and drops the result when the block is left, which a weak reference reports.
A wrapper may drop it while the block runs, so the block has ended only if it was also called.
"""

from __future__ import annotations

import functools
import weakref
from typing import Any, Callable, Optional, TypeVar, cast

import cachalot

F = TypeVar("F", bound=Callable[..., None])

# A cache of size 0 only counts calls. It does so in C, where no interrupt arrives.
_count_calls = functools.lru_cache(maxsize=0)


def guarded(method: F) -> F:
    """Decorates Lock.__exit__(), which must clear `_exit_guard` when its work is done."""
    return cast(F, _Guarded(method))


class _Guarded:
    def __init__(self, method: Callable[..., None]) -> None:
        self._method = method

    def __get__(self, lock: Optional[cachalot.Lock], owner: Any = None) -> Callable[..., None]:
        if lock is None:
            return self._method
        counted = _count_calls(self._method)
        # The interpreter may drop a bound method before the call, but keeps a partial.
        bound = functools.partial(counted, lock)
        if lock._entries:
            lock._exit_guard = weakref.ref(bound, functools.partial(_on_dropped, lock, counted))
        return bound


def _on_dropped(lock: cachalot.Lock, counted: Any, guard: object) -> None:
    if counted.cache_info().misses:
        lock._finish_exit()
