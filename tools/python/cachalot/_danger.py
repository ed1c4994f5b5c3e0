"""Ends the waits that take no signal while a term of lead() is in danger, so that its work can
return before the validity ends. Only the driver's thread uses it."""

from __future__ import annotations

from typing import Callable, Protocol

from cachalot import _losses
from cachalot._chooser import Handler
from cachalot._future import Future
from cachalot._lease import Lease
from cachalot._timers import NEVER
from cachalot._wire import Reply

# By the lock under which lead() runs a work: what tells that term of a danger.
RunningTerms = dict[Lease, Callable[[], object]]


class Validity(Protocol):
    """The last confirmation of a lock, which a revocation or a close does not shorten."""

    @property
    def valid_until(self) -> float: ...

    @property
    def confirmed_for(self) -> float: ...


def danger_at(lease: Validity) -> float:
    return lease.valid_until - lease.confirmed_for / 3


class BoundedWaits:
    """The callers that wait for an answer until the client's timeout."""

    def __init__(self) -> None:
        # Whether the request of each has an effect.
        self._open: dict[Future, bool] = {}

    def add(self, future: Future, *, has_effect: bool = True) -> Handler:
        """Returns the handler of the answer."""
        self._open[future] = has_effect

        def answer(reply: Reply) -> None:
            self._open.pop(future, None)
            future.set(reply)

        return answer

    def end_in_danger(self, terms: RunningTerms, now: float) -> float:
        """The requests stay open. Returns when it must be called again."""
        look_at = NEVER
        for lease, tell in terms.copy().items() if self._open else ():
            if now < danger_at(lease):
                look_at = min(look_at, danger_at(lease))
            # A revoked lock runs out although the cluster answers, so calls wait as usual.
            elif now < lease.valid_until and lease.is_kept:
                # First, or lead() could take the work's error for a failure of its own.
                tell()
                self._end(_losses.key_of(lease))
        return look_at

    def _end(self, key: str) -> None:
        text = f"the leadership of {key!r} is in danger, so this call does not wait for the cluster"
        while self._open:
            future, has_effect = self._open.popitem()
            effect = "; the request may still take effect" if has_effect else ""
            future.set(Reply.failure("unavailable", text + effect, is_unknown=has_effect))
