"""The client's side of tests/conformance/contract.md. It does no I/O and reads no clock.

After each batch of events the driver calls flush(). It then opens and closes connections to match
`chooser.links`, and sends their outboxes.

Each layer knows only those before it: Channel, Leases, tickets, Acquisition, SharingLeases, Holder.
"""

from __future__ import annotations

from typing import Optional

from cachalot._calls import Call, Query
from cachalot._channel import Channel
from cachalot._chooser import Handler, Link
from cachalot._lease import RELEASED, Lease
from cachalot._leases import Renewal, not_held
from cachalot._passing import Detachment
from cachalot._shared import SharingLeases
from cachalot._timers import NEVER
from cachalot._wire import CLOSED, DRAINING, Json, Reply


class Holder:
    def __init__(self, agents: list[str], timeout: float, secret: str) -> None:
        self.channel = channel = Channel(agents, timeout, secret, self._on_link_changed)
        self.leases = SharingLeases(channel)
        self.timers, self.chooser, self.calls = channel.timers, channel.chooser, channel.calls
        self.timeout, self.who = timeout, channel.who
        self._is_draining = False

    @property
    def is_closed(self) -> bool:
        return self.channel.is_closed

    @property
    def is_idle(self) -> bool:
        return not (self.calls.open or self.leases.by_token or self.leases.postponed)

    @property
    def awaits_releases(self) -> bool:
        """Whether a release, or another call about a lock, is open. A cancellation may take a
        minute in an outage, and does not count."""
        return any(
            not isinstance(call, _Query) and call.route != "cancel" for call in self.calls.open
        )

    def flush(self) -> float:
        """Returns when it must be called again."""
        self.timers.fire()
        if distrust := self.chooser.take_distrust():
            self.calls.refuse_all(Reply.failure("untrusted", distrust))
        self.leases.flush()
        self.calls.flush()
        self.chooser.needs.is_busy = not self.is_idle
        return min(self.chooser.flush(), self.timers.next())

    def close(self) -> None:
        """Refuses calls and tells each holder. The application still releases its locks."""
        self.channel.is_closed = True
        self.calls.refuse_all(CLOSED)
        self.leases.close()

    def drain(self) -> None:
        """Ends the queries that wait, and refuses new ones."""
        self._is_draining = True
        for call in list(self.calls.open):
            if isinstance(call, _Query) and call.is_wait:
                self.calls.finish(call, DRAINING)

    def query(self, query: Query, on_done: Handler) -> Call:
        patience = self.timeout if query.patience is None else query.patience
        call = _Query(self, query, self.timers.now + patience, on_done)
        if self._is_draining and call.is_wait:
            on_done(DRAINING)
        else:
            self.channel.begin(call)
        return call

    def renew(self, lease: Lease, ttl: float, on_done: Handler) -> None:
        self.channel.begin(Renewal(self.leases, lease, ttl, on_done))

    def write(self, lease: Lease, fields: Json, on_done: Handler) -> None:
        if lease.loss is not None:
            return on_done(not_held(lease))
        self.channel.begin(_Write(self, lease, fields, on_done))

    def detach(self, lease: Lease, ttl: float, on_done: Handler) -> Optional[Detachment]:
        """The application has stopped using it. It stays held for `ttl`, or else is released."""
        if lease.loss is not None or not self.leases.remove(lease):
            self.leases.release(lease)
            on_done(not_held(lease))
            return None
        lease.loss = RELEASED
        return Detachment(self.leases, lease, ttl, on_done)

    def _on_link_changed(self) -> None:
        link = self.chooser.active
        if link is not None and "caller" in link.hello:
            self.who.setdefault("first_caller", link.hello["caller"])
        self.leases.on_link_changed()
        self.calls.on_link_changed()


class _Query(Call):
    def __init__(self, holder: Holder, query: Query, answer_by: float, on_done: Handler) -> None:
        super().__init__(query.route, query.body, answer_by, on_done)
        self._holder = holder
        self._busy_since = NEVER
        self.waits = query.route == "events"
        self.is_wait = query.is_wait
        if query.has_effect:
            # A repetition could hit the next holder.
            self.has_effect, self.is_repeatable = True, False

    def prepare(self, link: Link) -> Optional[Json]:
        return None if self.route == "hello" and link.unready_since != NEVER else self.body

    def should_retry(self, reply: Reply) -> bool:
        """It may outlast an outage, but not a limit (rule 2.6)."""
        now = self._holder.timers.now
        since = min(self._busy_since, now) if self.retries else now
        self._busy_since = since if reply.status == 429 else NEVER
        return reply.is_transient and now < self._busy_since + self._holder.timeout


class _Write(Call):
    has_effect = True

    def __init__(self, holder: Holder, lease: Lease, fields: Json, on_done: Handler) -> None:
        body = fields | lease.who | {"token": lease.token}
        # Only its number keeps a repeated write from overtaking a later one.
        self.is_repeatable = lease.orders_writes
        if self.is_repeatable:
            body["number"] = next(holder.channel.numbers)
        super().__init__("value", body, holder.timers.now + holder.timeout, on_done)
        self._holder = holder
        self._lease = lease
        holder.leases.keep_here(lease, self)

    def prepare(self, link: Link) -> Optional[Json]:
        if self._lease.loss is not None:
            self._holder.calls.finish(self, not_held(self._lease))
            return None
        return self.body if self._lease.is_here else None

    def should_retry(self, reply: Reply) -> bool:
        if reply.status == 503:
            self._holder.leases.renew_at_once(self._lease)
        return reply.is_transient
