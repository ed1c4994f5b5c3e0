"""One key of cachalot.testing, and whom it admits. The rules are in engine/locks/README.md."""

from __future__ import annotations

from typing import Callable, NamedTuple, Optional

from cachalot._fake_request import require, seconds
from cachalot._timers import Timer
from cachalot._wire import Json, Reply, read_bytes

Respond = Callable[[Reply], None]

# The modes beside which each mode may be held.
_COMPATIBLE = {
    "exclusive": {"null"},
    "protected-write": {"null", "concurrent-read"},
    "shared": {"null", "concurrent-read", "shared"},
    "concurrent-write": {"null", "concurrent-read", "concurrent-write"},
}
_COMPATIBLE["concurrent-read"] = {*_COMPATIBLE, "concurrent-read", "null"} - {"exclusive"}
_COMPATIBLE["null"] = {*_COMPATIBLE, "null"}


class Demand(NamedTuple):
    mode: str
    permits: int
    takes: int

    @staticmethod
    def read(body: Json) -> Demand:
        mode, permits = body.get("mode", "exclusive"), body.get("permits", 0)
        takes = body.get("takes", min(permits, 1))
        require(mode in _COMPATIBLE, f"the mode {mode!r} is unknown")
        require(0 <= permits <= 65535, '"permits" must be from 0 to 65535')
        require(min(permits, 1) <= takes <= permits, '"takes" must be from 1 to "permits"')
        require(not permits or mode == "exclusive", '"mode" does not apply to a semaphore')
        return Demand(mode, permits, takes)

    def fits_beside(self, other: Demand) -> bool:
        """`other` is the newcomer, whose size counts."""
        if self.permits or other.permits:
            return self.permits > 0 and self.takes + other.takes <= other.permits
        return other.mode in _COMPATIBLE[self.mode]

    def includes(self, other: Demand) -> bool:
        return not other.permits and _COMPATIBLE[self.mode] <= _COMPATIBLE[other.mode]

    def to_json(self) -> Json:
        if self.permits:
            return {"permits": self.permits, "takes": self.takes}
        return {"mode": self.mode}


class Claim:
    """A waiter, and then a grant."""

    def __init__(self, body: Json, respond: Respond) -> None:
        parts = [body, *body.get("also", ())]
        self.demands = {read_bytes(each, "key"): Demand.read(each) for each in parts}
        self.owner = read_bytes(body, "owner")
        self.ttl, self.delay = seconds(body, "ttl"), seconds(body, "delay")
        self.holding: list[str] = body.get("holding", [])
        require(len(self.demands) == len(parts), "a key is listed twice")
        require(len(parts) <= 16, "a request has at most 16 keys")
        require(len(self.holding) <= 16, '"holding" has at most 16 locks')
        require(self.delay <= 60, '"delay" must be at most 1m')
        self.secret = body.get("secret")
        self.idempotency_key = body["idempotency_key"]
        self.respond = respond
        self.token = ""
        self.end = 0.0
        self.timer: Optional[Timer] = None
        self.revocation: Optional[Json] = None
        # The keys whose queues it has bypassed.
        self.bypassed: set[bytes] = set()


class Lock:
    def __init__(self, key: bytes) -> None:
        self.key = key
        self.holders: list[Claim] = []
        self.queue: list[Claim] = []
        self.value = b""
        self.stays = False
        # How many delays run, and the owner that need not wait for them.
        self.delays = 0
        self.exempt_owner = b""

    @property
    def is_in_use(self) -> bool:
        return bool(self.holders or self.queue or self.delays or self.stays)

    def own_grants(self, claim: Claim) -> list[Claim]:
        return [each for each in self.holders if each.token in claim.holding]

    def agrees_on_permits(self, claim: Claim) -> bool:
        first = (self.holders or self.queue or [claim])[0]
        return bool(self._demand(first).permits) == bool(self._demand(claim).permits)

    def blocks(self, holder: Claim, claim: Claim) -> bool:
        is_excused = holder.token in claim.holding and not self._demand(claim).permits
        return not is_excused and not self._demand(holder).fits_beside(self._demand(claim))

    def admits(self, claim: Claim) -> bool:
        return not self.delays and self._has_room(claim)

    def admits_at_once(self, claim: Claim) -> bool:
        if not self.agrees_on_permits(claim) or not self._has_room(claim):
            return False
        if any(self._demand(own).includes(self._demand(claim)) for own in self.own_grants(claim)):
            return True
        if self.delays:
            return bool(claim.owner) and claim.owner == self.exempt_owner
        return not self.queue or self._may_bypass(claim) and self.key not in self.queue[0].bypassed

    def enqueue(self, claim: Claim) -> None:
        place = len(self.queue)
        if self._may_bypass(claim):
            place = sum(self.key in each.bypassed for each in self.queue)
            claim.bypassed.add(self.key)
        self.queue.insert(place, claim)

    def _demand(self, claim: Claim) -> Demand:
        return claim.demands[self.key]

    def _has_room(self, claim: Claim) -> bool:
        wanted = self._demand(claim)
        return (
            sum(self._demand(each).takes for each in self.holders) + wanted.takes <= wanted.permits
            and not any(self.blocks(each, claim) for each in self.holders)
            and not any(own.revocation for own in self.own_grants(claim))
        )

    def _may_bypass(self, claim: Claim) -> bool:
        return any(
            self._demand(claim).permits
            or all(self.key in each.bypassed for each in self.queue)
            or not all(self._demand(own).fits_beside(self._demand(each)) for each in self.queue)
            for own in self.own_grants(claim)
        )
