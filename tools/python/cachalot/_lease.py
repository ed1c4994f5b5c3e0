"""What a client knows about one grant."""

from __future__ import annotations

from typing import Callable, NamedTuple, Optional

from cachalot._chooser import VALIDITY_MAX, Link
from cachalot._timers import NEVER, Timer
from cachalot._wire import Json, read_values

EXPIRED = "expired"
CLOSING = "closed"
RELEASED = "released"
TTL_MIN = 0.1
# This machine's clock may run 0.1% slower than the agent's.
_CLOCK_RATE_MIN = 0.999


class Terms(NamedTuple):
    ttl: float
    renews: bool = True
    must_progress: bool = False
    hold_at_least: float = 0
    hold_at_most: float = NEVER


def is_usable(terms: Terms, waited: float, grant: Json) -> bool:
    """Whether a grant needs no renewal before the application gets it."""
    # After a wait the promise, counted from the request, is used up.
    is_fresh: bool = waited < grant["valid_ms"] / 4000
    # The first lease is short, and these two rely on all of theirs.
    is_short = terms.hold_at_least or (terms.ttl > VALIDITY_MAX and not terms.renews)
    return is_fresh and not is_short and "must_release" not in grant


class Lease:
    """One grant. Other threads may read its validity and `loss`, and set `has_progressed`."""

    def __init__(
        self, claim: Json, terms: Terms, who: Json, grant: Json, sent_at: float = 0
    ) -> None:
        self.claim = claim
        self.terms = terms
        # The secret under which it was acquired.
        self.who = who
        self.token: str = grant["token"]
        field = "key" if "key" in claim else "key_base64"
        self.name = {field: claim[field], "token": self.token}
        self.is_portable = bool(grant.get("portable"))
        self.orders_writes = bool(grant.get("orders_writes"))
        self.values = read_values(grant)

        self.valid_until = 0.0
        # The length of the confirmation that ends then.
        self.confirmed_for = 0.0
        # Why the application must stop using it.
        self.loss: Optional[str] = None
        # It may be extended. Only the close of its client is a `loss` that leaves this true.
        self.is_kept = True
        # It has expired, or an agent has denied that it is held.
        self.is_gone = False
        # It has been valid, so the application may have it.
        self.is_confirmed = False
        self.has_progressed = False
        # Called when it is confirmed, and when it gets a `loss`.
        self.on_change: Callable[[], None] = lambda: None

        # The end that its holder has asked for, and the end of its minimum hold.
        self.lease_end, self.held_until = sent_at + terms.ttl, 0.0
        # The end of its maximum hold, beyond which no automatic renewal reaches.
        self.renew_until = NEVER
        # The present agent has it.
        self.is_here = True
        # The open calls that need that.
        self.users = 0
        self.is_asking = False
        self.ask_at = self.renew_at = 0.0
        self.timer: Optional[Timer] = None

    def extend(self, sent_at: float, promise: Json) -> None:
        """The only writer of `valid_until`. A promise counts from before its request was sent."""
        end = min(sent_at + promise["valid_ms"] / 1000 * _CLOCK_RATE_MIN, self.lease_end)
        if end > self.valid_until:
            self.valid_until, self.confirmed_for = end, end - sent_at

    def binds_to(self, link: Link) -> bool:
        """Whether the death of this process is to free it."""
        return (link.peer.is_local or self.loss == CLOSING) and not self.terms.hold_at_least

    @property
    def is_cut_short(self) -> bool:
        """Whether its lease outlasts its validity."""
        return self.lease_end - self.valid_until > TTL_MIN + min(self.terms.ttl, VALIDITY_MAX) / 100
