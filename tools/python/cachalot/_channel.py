"""A client's identity, connections and open calls. It keeps no lock valid. No I/O."""

from __future__ import annotations

import collections
import hashlib
import itertools
from typing import Callable, Optional

from cachalot._calls import Call, Calls, Copy
from cachalot._chooser import VALIDITY_MAX, Chooser, Handler, Link, ignore
from cachalot._lease import Lease
from cachalot._timers import Timers
from cachalot._wire import CLOSED, OK, Json, Reply


class Channel:
    def __init__(
        self, agents: list[str], timeout: float, secret: str, on_link_changed: Callable[[], None]
    ) -> None:
        self.timeout = timeout
        self.is_closed = False
        self.timers = Timers()
        self.chooser = Chooser(agents, self.timers, on_link_changed)
        self.calls = Calls(self.timers, self.chooser)
        self.who: Json = {"secret": secret}
        # For idempotency keys, which need be unique only under one secret, and for writes.
        self.numbers = itertools.count(1)
        # By token: the failed adoptions that are giving a lock its ticket's secret again.
        self.restoring: collections.Counter[str] = collections.Counter()

    def begin(self, call: Call, sent: Optional[Copy] = None) -> None:
        if self.is_closed:
            call.on_done(CLOSED)
        else:
            self.calls.begin(call, sent)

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
        """Safe in any thread."""
        return f"{self.who['secret'][:16]}-{next(self.numbers)}"

    def pin(self, lease: Lease, link: Link) -> None:
        """Keeps the client from agents that could neither renew nor release the lease."""
        needs = self.chooser.needs
        lease_end = self.timers.now + min(lease.terms.ttl, VALIDITY_MAX)
        needs.first_leases_end = max(needs.first_leases_end, lease_end)
        if not lease.is_portable:
            needs.anchor = link.hello["id"]
            needs.anchored.add(lease.token)

    def unpin(self, lease: Lease) -> None:
        self.chooser.needs.anchored.discard(lease.token)


class _Release(Call):
    has_effect = is_clean_up = True
    decisive = ("ok", "not-held")

    def __init__(
        self, channel: Channel, lease: Lease, heir: Json, on_done: Handler, other_secret: str
    ) -> None:
        timers = channel.timers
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
                return channel.give_back(lease, answer)
            channel.unpin(lease)
            # An earlier copy has released it.
            if reply.outcome == "not-held" and self.is_in_doubt:
                text = "the lock is released; its successor is unknown"
                reply = Reply.failure("unknown", text, is_unknown=True) if heir else OK
            answer(reply)

        def time_out() -> None:
            # A lock that cannot move must not keep the client from other agents for long.
            channel.chooser.needs.anchored.discard(lease.token)
            text = f"{channel.calls.explain(self).text}; the release is retried in the background"
            answer(Reply.failure("unavailable", text, is_unknown=True))

        answer_by = timers.now + channel.timeout
        needs_timeout = on_done is not ignore or not lease.is_portable
        timeout = timers.set(answer_by, time_out) if needs_timeout else None
        lease_end = max(lease.lease_end, timers.now + lease.terms.ttl)
        super().__init__("release", body, max(answer_by, lease_end), finish)
