"""Leader election, compatible with `cachalot elect` and io/recipes/election.h."""

from __future__ import annotations

import threading
from typing import (
    TYPE_CHECKING, Any, AsyncIterator, Iterator, NamedTuple, Optional, Protocol, runtime_checkable,
)

import cachalot
from cachalot import _lead, _queries, _watch
from cachalot._arguments import Duration, Text, to_value
from cachalot._call import Acquisition
from cachalot._errors import Error
from cachalot._future import CancelEvent
from cachalot._locker import Locker, takes_the_options_of
from cachalot._results import LockState
from cachalot._scope import ELECTION_PREFIX
from cachalot._term import OnOverrun

if TYPE_CHECKING:
    import asyncio

    from cachalot import _lead_async

_NAME_BYTES_MAX = 1000


class Leader(NamedTuple):
    token: int
    label: str
    # What this leader has proclaimed.
    value: bytes


def _stamp(token: int) -> bytes:
    """The beginning of a leader's value, which the next leader inherits."""
    return b"%d " % token


def _leader_of(state: LockState) -> Optional[Leader]:
    if not state.holders:
        return None
    holder = state.holders[0]
    stamp = _stamp(holder.token)
    value = state.value[len(stamp):] if state.value.startswith(stamp) else b""
    return Leader(holder.token, holder.owner or holder.member, value)


@runtime_checkable
class _Reader(Protocol):
    """What an observer needs. A client has it, and a member does not."""

    def get(self, key: Text) -> LockState:
        ...

    def _run(self, plan: _queries.Plan[LockState], cancel: Optional[CancelEvent]) -> LockState:
        ...

    async def _run_async(self, plan: _queries.Plan[LockState]) -> LockState:
        ...


class _Candidate:
    def __init__(self, cluster: Locker, name: str, label: str, ttl: Duration) -> None:
        if not 1 <= len(name.encode(errors="surrogateescape")) <= _NAME_BYTES_MAX:
            raise Error(f"the name of an election must have 1 to {_NAME_BYTES_MAX} bytes")
        self.key = ELECTION_PREFIX + name
        self._cluster = cluster
        # An empty owner is not replaced by the default one, so observers see the member's name.
        self._label = label or ""
        self._ttl = ttl

    def _client(self) -> _Reader:
        if not isinstance(self._cluster, _Reader):
            raise Error("a Member cannot read locks; observe through cachalot.connect()")
        return self._cluster

    def _candidacy(
        self,
        shutdown: threading.Event | asyncio.Event | None,
        ttl: Optional[Duration],
        on_overrun: Optional[OnOverrun],
    ) -> _lead.Candidacy:
        ttl = self._ttl if ttl is None else ttl
        return _lead.Candidacy(self._cluster, self.key, self._label, ttl, shutdown, on_overrun)

    async def lead_async(
        self,
        work: _lead_async.Work,
        shutdown: Optional[asyncio.Event] = None,
        *,
        ttl: Optional[Duration] = None,
        on_overrun: Optional[OnOverrun] = None,
    ) -> None:
        """Election.lead() for a coroutine function, whose `stop` is an asyncio.Event.

        Cancelling the task counts as a shutdown: it sets `stop`, and awaits the work.
        """
        _watch.running_loop()
        from cachalot import _lead_async

        await _lead_async.lead(self._candidacy(shutdown, ttl, on_overrun), work)


class Election(_Candidate):
    """The leader is the holder of the lock `key`. An observer need not campaign."""

    def lead(
        self,
        work: _lead.Work,
        shutdown: Optional[threading.Event] = None,
        *,
        ttl: Optional[Duration] = None,
        on_overrun: Optional[OnOverrun] = None,
    ) -> None:
        """Campaigns through any outage, and calls `work(held, stop)` in this thread for each term.

        The work must return once the event `stop` is set. That happens at `shutdown`, drain() and
        close(), after which this call returns, and when the leadership is lost or in danger, after
        which it campaigns again. It resigns only after the work has returned. If the work returns
        or raises by itself, so does this call.

        If the work still runs shortly before the lock's validity ends, the process exits with 70.
        If it cannot, because it is paused or the work keeps the GIL, Linux kills it.

        ttl: the lease. The default is that of the election.
        on_overrun: is called with the Lock, in another thread, in place of that exit.
        """
        _lead.lead(self._candidacy(shutdown, ttl, on_overrun), work)

    @takes_the_options_of(Locker.lock)
    def campaign(self, **options: Any) -> cachalot.Lock:
        """Waits until this candidate leads. It resigns by releasing the result.

        The options are those of lock(), such as `wait` and `raise_on_loss`.
        """
        return self._cluster.lock(self.key, self._ttl, owner=self._label, **options)

    def proclaim(self, held: cachalot.Lock, value: Text) -> None:
        """Tells observers up to 4076 bytes, such as the leader's address."""
        held.set_value(_stamp(held.token) + to_value(value))

    def leader(self) -> Optional[Leader]:
        return _leader_of(self._client().get(self.key))

    def observe(self, *, cancel: Optional[CancelEvent] = None) -> Iterator[Optional[Leader]]:
        """The present leader, and then each change. Of rapid changes it yields the last."""
        client = self._client()
        state = client._run(_queries.first_state(self.key), cancel)
        told = _leader_of(state)
        yield told
        while True:
            state = client._run(_queries.await_change(self.key, state.cursor), cancel)
            if told != (told := _leader_of(state)):
                yield told


class AsyncElection(_Candidate):
    """Election for asyncio."""

    lead = _Candidate.lead_async

    @takes_the_options_of(Locker.lock)
    def campaign(self, **options: Any) -> Acquisition:
        return self._cluster.lock_async(self.key, self._ttl, owner=self._label, **options)

    async def proclaim(self, held: cachalot.Lock, value: Text) -> None:
        await held.set_value_async(_stamp(held.token) + to_value(value))

    async def leader(self) -> Optional[Leader]:
        return _leader_of(await self._client()._run_async(_queries.get(self.key, events=False)))

    async def observe(self) -> AsyncIterator[Optional[Leader]]:
        client = self._client()
        state = await client._run_async(_queries.first_state(self.key))
        told = _leader_of(state)
        yield told
        while True:
            state = await client._run_async(_queries.await_change(self.key, state.cursor))
            if told != (told := _leader_of(state)):
                yield told
