"""Keeps locks valid, and knows until when they are (contract.md, section 1). No I/O."""

from __future__ import annotations

import collections
import functools
from typing import Optional

from cachalot._calls import Call, Copy
from cachalot._channel import Channel
from cachalot._chooser import Handler, Link, ignore
from cachalot._lease import CLOSING, EXPIRED, RELEASED, TTL_MIN, Lease, is_usable
from cachalot._timers import NEVER, Timer
from cachalot._wire import OK, Json, Reply, read_bytes, read_printable, to_duration

ASK_PAUSE = 0.05
# After a request for notices has failed.
_NOTICES_PAUSE = 1.0
# Renewals that are due within this time of each other share a request.
_BATCH_INTERVAL = 0.25
_BATCH_LOCKS_MAX = 256
_BATCH_KEY_BYTES_MAX = 16384


def not_held(lease: Lease) -> Reply:
    return Reply(409, {"outcome": "not-held", "text": lease.loss})


class Leases:
    def __init__(self, channel: Channel) -> None:
        self.channel = channel
        self.by_token: dict[str, Lease] = {}
        # After a close: those that would outlast their validity if the process exited now.
        self.unbound: set[Lease] = set()
        # By token: the releases that wait for the end of a minimum hold.
        self.postponed: dict[str, Optional[Timer]] = {}
        self._timers = channel.timers
        self._chooser = channel.chooser
        self._needs = channel.chooser.needs
        self._due: dict[Lease, None] = {}
        # Those that are renewed alone when the connection has room (rule 4.3).
        self._queued: collections.OrderedDict[Lease, None] = collections.OrderedDict()
        self._listen_at = 0.0

    def add(self, lease: Lease, sent_at: float, grant: Json) -> None:
        self.by_token[lease.token] = lease
        lease.renew_until = self._timers.now + lease.terms.hold_at_most
        if "must_release" in grant or is_usable(lease.terms, self._timers.now - sent_at, grant):
            self.on_result(lease, sent_at, "ok", grant)
        else:
            self._review(lease)

    def remove(self, lease: Lease) -> bool:
        """False if it was removed before."""
        if not self._keeps(lease):
            return False
        del self.by_token[lease.token]
        lease.is_kept = False
        self.unbound.discard(lease)
        self._queued.pop(lease, None)
        self._timers.cancel(lease.timer)
        if not self.by_token:
            self._needs.span = self._needs.stalled_since = NEVER
        return True

    def release(
        self, lease: Lease, on_done: Handler = ignore, heir: Json = {}, sent: Optional[Copy] = None
    ) -> None:
        """The application has stopped using it. The release outlasts `on_done` if necessary."""
        is_regular = lease.is_kept and lease.is_confirmed and not heir
        if not self.remove(lease):
            return on_done(not_held(lease))
        lease.loss = lease.loss or RELEASED
        if not is_regular or lease.held_until <= self._timers.now:
            return self.channel.give_back(lease, on_done, heir, sent)
        self.channel.unpin(lease)
        if lease.lease_end > lease.held_until and not self.channel.is_closed:

            def end_hold() -> None:
                del self.postponed[lease.token]
                self.channel.give_back(lease)

            self.postponed[lease.token] = self._timers.set(lease.held_until, end_hold)
        on_done(OK)

    def keep_here(self, lease: Lease, call: Call) -> None:
        """The call needs an agent that has the lock, for as long as it is open."""
        on_done = call.on_done

        def finish(reply: Reply) -> None:
            lease.users -= 1
            on_done(reply)

        lease.users += 1
        call.on_done = finish

    def stop(self, lease: Lease, loss: str, *, is_gone: bool = False) -> None:
        """Tells the application. The release waits for it, or for the end of validity."""
        lease.is_gone |= is_gone
        lease.is_kept = False
        self._tell(lease, loss)

    def close(self) -> None:
        """Tells the application, and keeps each lock until its release (rule 1.3)."""
        link = self._chooser.active
        for lease in list(self.by_token.values()):
            was_bound = link is not None and lease.binds_to(link)
            self._tell(lease, CLOSING)
            may_bind = lease.is_kept and not was_bound and not lease.terms.hold_at_least
            # A holder that was told to stop can no longer renew by itself.
            was_manual = not lease.terms.renews
            lease.terms = lease.terms._replace(renews=True)
            if may_bind and lease.is_cut_short:
                self._bind(lease)
            elif was_manual and lease.is_kept and not lease.is_asking:
                self.renew_at_once(lease)
        for timer in self.postponed.values():
            self._timers.cancel(timer)
        self.postponed.clear()

    def granted(self) -> list[Lease]:
        """Those of the application."""
        return list(self.by_token.values())

    def on_result(self, lease: Lease, sent_at: float, outcome: str, result: Json) -> None:
        """Takes in the answer to a renewal."""
        now = self._timers.now
        self._take_loss(lease, outcome, result)
        if outcome != "ok":
            lease.is_here = False
            lease.ask_at = now + ASK_PAUSE
        elif lease.is_kept and (now < lease.valid_until or not lease.is_confirmed):
            self.unbound.discard(lease)
            lease.is_here = True
            self._extend(lease, sent_at, result)
        self._review(lease)

    def renew_at_once(self, lease: Lease) -> None:
        """The present agent does not have it."""
        lease.is_here = lease.is_asking = False
        lease.ask_at = 0
        self._review(lease)

    def on_link_changed(self) -> None:
        self._listen_at = 0
        self._queued.clear()
        self._needs.stalled_since = NEVER
        for lease in list(self.by_token.values()):
            self.renew_at_once(lease)

    def flush(self) -> None:
        link = self._chooser.active
        if link is None or not self.by_token:
            return
        if self._listen_at <= self._timers.now:
            self._listen_at = NEVER
            link.ask("notices", self.channel.who | {"wait": "60s"}, self._on_notices)
        due, self._due = self._due, {}
        self._renew(link, [lease for lease in due if lease.is_kept])
        if self._due:
            self.flush()

    def _keeps(self, lease: Lease) -> bool:
        return self.by_token.get(lease.token) is lease

    def _tell(self, lease: Lease, loss: str) -> None:
        if lease.loss is None:
            lease.loss = loss
            lease.on_change()

    def _bind(self, lease: Lease) -> None:
        self.unbound.add(lease)
        self.renew_at_once(lease)

    def _take_loss(self, lease: Lease, outcome: str, result: Json) -> bool:
        if (demand := result.get("must_release")) is not None:
            words = read_printable(demand, "reason"), read_printable(demand, "text")
            self.stop(lease, ": ".join(filter(None, words)))
        elif outcome == "not-held":
            self.stop(lease, read_printable(result, "text") or "not held", is_gone=True)
        return not lease.is_kept

    def _renew(self, link: Link, due: list[Lease]) -> None:
        for lease in sorted(due, key=lambda each: each.valid_until):
            self._queued[lease] = None
        while self._queued and link.has_room_for_renewals:
            self._renew_next(link)

    def _renew_next(self, link: Link) -> None:
        """Sends the next batch of the queue, as one request for each binding."""
        groups = collections.defaultdict(list)
        count = total = 0
        while self._queued and count < _BATCH_LOCKS_MAX:
            lease = next(iter(self._queued))
            size = len(read_bytes(lease.name, "key"))
            if count and total + size > _BATCH_KEY_BYTES_MAX:
                break
            del self._queued[lease]
            if lease.is_kept and (entry := self._entry(lease)) is not None:
                groups[lease.binds_to(link)].append((lease, entry))
                count, total = count + 1, total + size
        for group in groups.values():
            self._ask(link, group)

    def _extend(self, lease: Lease, sent_at: float, promise: Json) -> None:
        now = self._timers.now
        lease.extend(sent_at, promise)
        quarter = max((lease.valid_until - sent_at) / 4, ASK_PAUSE / 2)
        lease.renew_at = sent_at + quarter
        if quarter > 4 * _BATCH_INTERVAL:
            lease.renew_at -= lease.renew_at % _BATCH_INTERVAL
        lease.ask_at = max(lease.renew_at, now + ASK_PAUSE / 2)
        if not lease.is_confirmed and lease.valid_until > now:
            self._needs.span = min(self._needs.span, promise["valid_ms"] / 1000)
            lease.is_confirmed = True
            lease.on_change()

    def _review(self, lease: Lease) -> None:
        if not self._keeps(lease):
            return
        now = self._timers.now
        self._timers.cancel(lease.timer)
        due = lease.valid_until if lease.is_confirmed else NEVER
        if due <= now:
            self.stop(lease, EXPIRED, is_gone=True)
            return self.release(lease)
        if not lease.is_asking:
            if lease.ask_at <= now:
                lease.is_asking = True
                self._due[lease] = None
            else:
                due = min(due, lease.ask_at)
        lease.timer = self._timers.set(due, functools.partial(self._review, lease))

    def _entry(self, lease: Lease) -> Optional[Json]:
        """What to ask for the lease: a renewal, or nothing."""
        now, terms = self._timers.now, lease.terms
        is_due = now >= lease.renew_at or not lease.is_here
        renews = terms.renews and lease.lease_end < lease.renew_until
        if not lease.is_confirmed:
            lease.renew_until = now + terms.hold_at_most
            lease.held_until = now + terms.hold_at_least
            lease.lease_end = max(now + terms.ttl, lease.held_until)
        elif is_due and renews and (lease.has_progressed or not terms.must_progress):
            lease.has_progressed = False
            lease.lease_end = max(lease.lease_end, min(now + terms.ttl, lease.renew_until))
        elif lease.is_here and not lease.is_cut_short:
            lease.is_asking = False
            lease.ask_at = now + terms.ttl / 16 if renews else NEVER
            self._review(lease)
            return None
        # A move does not prolong the lock.
        return lease.name | {"ttl": to_duration(max(lease.lease_end - now, TTL_MIN))}

    def _ask(self, link: Link, batch: list[tuple[Lease, Json]]) -> None:
        sent_at, first = self._timers.now, batch[0][0]
        self._needs.stalled_since = min(self._needs.stalled_since, sent_at)

        def on_reply(reply: Reply) -> None:
            if link is not self._chooser.active:
                return
            # A refusal of the batch says nothing about its locks.
            results = reply.body["locks"] if reply.status == 200 else [{}] * len(batch)
            for (lease, _), result in zip(batch, results, strict=True):
                outcome = result.get("outcome", "unavailable")
                if outcome in ("ok", "not-held"):
                    self._needs.stalled_since = NEVER
                lease.is_asking = False
                self.on_result(lease, sent_at, outcome, result)

        locks = [entry for _, entry in batch]
        body = first.who | {"locks": locks, "release_on_disconnect": first.binds_to(link)}
        link.renew("renew-many", len(locks), body, on_reply)

    def _on_notices(self, reply: Reply) -> None:
        self._listen_at = self._timers.now + (0 if reply.status == 200 else _NOTICES_PAUSE)
        for notice in reply.body.get("notices", ()):
            lease = self.by_token.get(notice.get("token"))
            if lease is not None and not self._take_loss(lease, notice["outcome"], notice):
                self._on_displaced(lease)

    def _on_displaced(self, lease: Lease) -> None:
        self.renew_at_once(lease)


class Renewal(Call):
    """A renewal of one lock for a given time, whose result somebody awaits."""

    has_effect = True
    decisive = ("ok", "not-held")

    def __init__(self, leases: Leases, lease: Lease, ttl: float, on_done: Handler) -> None:
        def finish(reply: Reply) -> None:
            if reply.status == 200:
                lease.lease_end = max(lease.lease_end, self.sent_at + ttl)
            if reply.outcome in self.decisive:
                leases.on_result(lease, self.sent_at, reply.outcome, reply.body)
            on_done(reply)

        body = lease.name | lease.who | {"ttl": to_duration(ttl)}
        super().__init__("renew", body, leases.channel.timers.now + leases.channel.timeout, finish)
        self._lease = lease
        leases.keep_here(lease, self)

    def prepare(self, link: Link) -> Json:
        return self.body | {"release_on_disconnect": self._lease.binds_to(link)}
