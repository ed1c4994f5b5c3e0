"""The client's side of tools/docs/contract.md. It does no I/O and reads no clock.

After each batch of events the driver calls flush(). It then opens and closes connections to match
`chooser.links`, and sends their outboxes.
"""

from __future__ import annotations

import collections
import hashlib
import itertools
from typing import Optional

from cachalot._calls import Call, Calls, Copy, Query
from cachalot._chooser import VALIDITY_MAX, Chooser, Handler, Link, ignore
from cachalot._lease import Lease
from cachalot._passing import Detachment
from cachalot._shared import SharingLeases
from cachalot._timers import NEVER, Timer, Timers
from cachalot._wire import CLOSED, OK, Json, Reply, to_duration

RELEASED = "released"


def _not_held(lease: Lease) -> Reply:
    return Reply(409, {"outcome": "not-held", "text": lease.loss})


class Holder:
    def __init__(self, agents: list[str], timeout: float, secret: str) -> None:
        self.timeout = timeout
        self.is_closed = False
        self.timers = Timers()
        self.chooser = Chooser(agents, self.timers, self._on_link_changed)
        self.calls = Calls(self.timers, self.chooser)
        self.who: Json = {"secret": secret}
        self.leases = SharingLeases(self)
        # For idempotency keys, which need be unique only under one secret, and for writes.
        self.numbers = itertools.count(1)
        # By token: the failed adoptions that are giving a lock its ticket's secret again.
        self.restoring: collections.Counter[str] = collections.Counter()
        # Of the releases that wait for the end of a minimum hold.
        self._postponed: dict[str, Optional[Timer]] = {}

    @property
    def is_idle(self) -> bool:
        return not (self.calls.open or self.leases.by_token or self._postponed)

    def flush(self) -> float:
        """Returns when it must be called again."""
        self.timers.fire()
        if distrust := self.chooser.take_distrust():
            self.calls.refuse_all(Reply.failure("untrusted", distrust))
        self.leases.flush()
        self.calls.flush()
        self.chooser.needs.is_busy = not self.is_idle
        return min(self.chooser.flush(), self.timers.next())

    def begin(self, call: Call, sent: Optional[Copy] = None) -> None:
        if self.is_closed:
            call.on_done(CLOSED)
        else:
            self.calls.begin(call, sent)

    def close(self) -> None:
        """Refuses calls and tells each holder. The application still releases its locks."""
        self.is_closed = True
        self.calls.refuse_all(CLOSED)
        self.leases.close()
        for timer in self._postponed.values():
            self.timers.cancel(timer)
        self._postponed.clear()

    def query(self, query: Query, on_done: Handler) -> Call:
        patience = self.timeout if query.patience is None else query.patience
        call = _Query(self, query, self.timers.now + patience, on_done)
        self.begin(call)
        return call

    def renew(self, lease: Lease, ttl: float, on_done: Handler) -> None:
        self.begin(self.renewal(lease, ttl, on_done))

    def renewal(self, lease: Lease, ttl: float, on_done: Handler) -> Call:
        return _Renewal(self, lease, ttl, on_done)

    def write(self, lease: Lease, fields: Json, on_done: Handler) -> None:
        if lease.loss is not None:
            return on_done(_not_held(lease))
        self.begin(_Write(self, lease, fields, on_done))

    def release(
        self, lease: Lease, on_done: Handler = ignore, heir: Json = {}, sent: Optional[Copy] = None
    ) -> None:
        """The application has stopped using it. The release outlasts `on_done` if necessary."""
        is_regular = lease.is_kept and lease.is_confirmed and not heir
        if not self.leases.remove(lease):
            return on_done(_not_held(lease))
        lease.loss = lease.loss or RELEASED
        if not is_regular or lease.held_until <= self.timers.now:
            return self.give_back(lease, on_done, heir, sent)
        self.unpin(lease)
        if lease.lease_end > lease.held_until and not self.is_closed:

            def end_hold() -> None:
                del self._postponed[lease.token]
                self.give_back(lease)

            self._postponed[lease.token] = self.timers.set(lease.held_until, end_hold)
        on_done(OK)

    def detach(self, lease: Lease, ttl: float, on_done: Handler) -> Optional[Detachment]:
        """The application has stopped using it. It stays held for `ttl`, or else is released."""
        if lease.loss is not None or not self.leases.remove(lease):
            self.release(lease)
            on_done(_not_held(lease))
            return None
        lease.loss = RELEASED
        return Detachment(self, lease, ttl, on_done)

    def give_back(
        self,
        lease: Lease,
        on_done: Handler = ignore,
        heir: Json = {},
        sent: Optional[Copy] = None,
        other_secret: str = "",
    ) -> None:
        """other_secret: the lock may have it instead of that of the lease."""
        self.calls.begin(_Release(self, lease, heir, on_done, other_secret), sent)

    def draw_word(self) -> str:
        """As random as the secret, which it does not reveal."""
        seed = f"{self.who['secret']} {next(self.numbers)}"
        return hashlib.sha256(seed.encode()).hexdigest()[:32]

    def draw_idempotency_key(self) -> str:
        """Safe in any thread. Without a secret it must differ from the keys of other clients."""
        return f"{self.who['secret'][:16]}-{next(self.numbers)}"

    def pin(self, lease: Lease, link: Link) -> None:
        """Keeps the client from agents that could neither renew nor release the lease."""
        needs = self.chooser.needs
        lease_end = self.timers.now + min(lease.terms.ttl, VALIDITY_MAX)
        needs.first_leases_end = max(needs.first_leases_end, lease_end)
        if not lease.is_portable:
            needs.anchor = link.hello["id"]
            needs.anchored.add(lease.token)
        if lease.who:
            needs.secret.add(lease.token)

    def unpin(self, lease: Lease) -> None:
        self.chooser.needs.anchored.discard(lease.token)
        self.chooser.needs.secret.discard(lease.token)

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
        if query.route == "revoke":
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


class _Renewal(Call):
    has_effect = True
    decisive = ("ok", "not-held")

    def __init__(self, holder: Holder, lease: Lease, ttl: float, on_done: Handler) -> None:
        def finish(reply: Reply) -> None:
            if reply.status == 200:
                lease.lease_end = max(lease.lease_end, self.sent_at + ttl)
            if reply.outcome in self.decisive:
                holder.leases.on_result(lease, self.sent_at, reply.outcome, reply.body)
            on_done(reply)

        body = lease.name | lease.who | {"ttl": to_duration(ttl)}
        super().__init__("renew", body, holder.timers.now + holder.timeout, finish)
        self._lease = lease
        holder.leases.keep_here(lease, self)

    def prepare(self, link: Link) -> Json:
        return self.body | {"release_on_disconnect": self._lease.binds_to(link)}


class _Write(Call):
    has_effect = True

    def __init__(self, holder: Holder, lease: Lease, fields: Json, on_done: Handler) -> None:
        body = fields | lease.who | {"token": lease.token}
        # Only its number keeps a repeated write from overtaking a later one.
        self.is_repeatable = lease.orders_writes and bool(lease.who)
        if self.is_repeatable:
            body["number"] = next(holder.numbers)
        super().__init__("value", body, holder.timers.now + holder.timeout, on_done)
        self._holder = holder
        self._lease = lease
        holder.leases.keep_here(lease, self)

    def prepare(self, link: Link) -> Optional[Json]:
        if self._lease.loss is not None:
            self._holder.calls.finish(self, _not_held(self._lease))
            return None
        return self.body if self._lease.is_here else None

    def should_retry(self, reply: Reply) -> bool:
        if reply.status == 503:
            self._holder.leases.renew_at_once(self._lease)
        return reply.is_transient


class _Release(Call):
    has_effect = is_clean_up = True
    decisive = ("ok", "not-held")

    def __init__(
        self, holder: Holder, lease: Lease, heir: Json, on_done: Handler, other_secret: str
    ) -> None:
        timers = holder.timers
        body = lease.name | lease.who | heir
        if lease.is_gone and lease.is_confirmed:
            body["lost"] = True
        answers = [on_done]

        def answer(reply: Reply) -> None:
            timers.cancel(timeout)
            if answers:
                answers.pop()(reply)

        def finish(reply: Reply) -> None:
            if reply.outcome == "not-held" and other_secret:
                lease.who = lease.who | {"secret": other_secret}
                return holder.give_back(lease, answer)
            holder.unpin(lease)
            # An earlier copy has released it.
            if reply.outcome == "not-held" and self.is_in_doubt:
                text = "the lock is released; its successor is unknown"
                reply = Reply.failure("unknown", text, is_unknown=True) if heir else OK
            answer(reply)

        def time_out() -> None:
            text = f"{holder.calls.explain(self).text}; the release is retried in the background"
            answer(Reply.failure("unavailable", text, is_unknown=True))

        answer_by = timers.now + holder.timeout
        timeout = None if on_done is ignore else timers.set(answer_by, time_out)
        # A lock that cannot move must not keep the client from other agents for long.
        lease_end = max(lease.lease_end, timers.now + lease.terms.ttl) if lease.is_portable else 0
        super().__init__("release", body, max(answer_by, lease_end), finish)
