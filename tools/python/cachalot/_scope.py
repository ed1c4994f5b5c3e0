"""The open blocks around the running code. A drain serves the acquires that they make.

A task, and a function of asyncio.to_thread(), inherit the blocks around their start.
"""

from __future__ import annotations

import contextvars
import itertools
import weakref
from typing import Callable, Iterator, NamedTuple, Optional

from cachalot._call import Grant, Request

ELECTION_PREFIX = "election/"


class Scope:
    """One block, from its creation by the code that enters it until end()."""

    def __init__(self, grant: Grant) -> None:
        # A context may outlive the block, and must not keep a lock that is dropped.
        self._grant: Optional[weakref.ref[Grant]] = weakref.ref(grant)
        self._outer = _skip_ended(innermost.get())
        innermost.set(self)

    def end(self) -> None:
        """In any context, so it cannot reset the variable."""
        self._grant, self._outer = None, _skip_ended(self._outer)

    def grants(self) -> Iterator[weakref.ref[Grant]]:
        """Of this block and those around it, unless they have ended."""
        scope: Optional[Scope] = self
        while scope is not None:
            if (grant := scope._grant) is not None:
                yield grant
            scope = scope._outer


def _skip_ended(scope: Optional[Scope]) -> Optional[Scope]:
    while scope is not None and scope._grant is None:
        scope = scope._outer
    return scope


innermost: contextvars.ContextVar[Optional[Scope]] = contextvars.ContextVar(
    "cachalot.scope", default=None
)


class Origin(NamedTuple):
    """The blocks around an acquire, and the locks in its `holding`."""

    scope: Optional[Scope]
    named: list[weakref.ref[Grant]]

    @staticmethod
    def of(request: Request) -> Origin:
        if request.ticket is not None:
            return Origin(None, [])
        return Origin(innermost.get(), [weakref.ref(held._handle) for held in request.held_locks])

    def is_holder(self, key: str, is_own: Callable[[Grant], bool]) -> bool:
        """Whether a drain serves the acquire of `key`. A campaign is new work."""
        references = itertools.chain(self.named, self.scope.grants() if self.scope else ())
        return not key.startswith(ELECTION_PREFIX) and any(
            (grant := each()) is not None and is_own(grant) and grant.remaining() > 0
            for each in references
        )
