"""The lock table of cachalot.testing: a claim from its arrival to the end of its grant."""

from __future__ import annotations

import binascii
import itertools
import time
from typing import Callable, Iterable, Optional

from cachalot._fake_lock import Claim, Lock
from cachalot._fake_request import Refusal, ok
from cachalot._timers import Timers
from cachalot._wire import Json, text_field

MEMBER = "test"
_PROMISE_MAX = 60
_tokens = itertools.count(time.time_ns() + 1)


class Table:
    def __init__(self, timers: Timers, on_event: Callable[[], None]) -> None:
        self.locks: dict[bytes, Lock] = {}
        self.grants: dict[str, Claim] = {}
        # Waiters and grants by their idempotency keys, in the order of their arrival.
        self.claims: dict[str, Claim] = {}
        self.history: list[Json] = []
        self._timers = timers
        self._on_event = on_event

    def find(self, key: bytes) -> Lock:
        return self.locks.get(key) or Lock(key)

    def acquire(self, claim: Claim, wait: float) -> None:
        if any(each not in self.grants or self.grants[each].revocation for each in claim.holding):
            raise Refusal("not-held", "a lock listed in `holding` is not held")
        locks = [self.find(key) for key in claim.demands]
        if all(lock.admits_at_once(claim) for lock in locks):
            return self._grant(claim)
        for lock in locks:
            if not lock.agrees_on_permits(claim) and (not wait or lock.own_grants(claim)):
                raise Refusal("invalid", "a key cannot be a semaphore and a lock at once")
        if not wait:
            raise Refusal("held", "the lock is held")
        for lock in self._enter(claim):
            lock.enqueue(claim)
        if claim.holding and self._waits_for_itself(claim):
            self._remove(claim)
            self._serve(claim.demands)
            raise Refusal("deadlock", "waiting would deadlock")
        self._record_all("wanted", claim)
        end = self._timers.now + wait
        claim.timer = self._timers.set(end, lambda: self.give_up(claim, "timed-out"))

    def confirm(self, claim: Claim) -> None:
        values = [binascii.b2a_base64(self.locks[key].value).decode() for key in claim.demands]
        valid_ms = self.extend(claim, claim.ttl)
        claim.respond(ok(token=claim.token, valid_ms=valid_ms, portable=True, values_base64=values))

    def extend(self, claim: Claim, ttl: float) -> int:
        if not claim.revocation:
            self._expire_at(claim, max(claim.end, self._timers.now + ttl))
        return int(min(claim.end - self._timers.now, _PROMISE_MAX) * 1000)

    def revoke(self, claim: Claim, reason: bytes) -> None:
        if not claim.revocation:
            claim.revocation = {"reason": "revoked"} | text_field("text", reason)
            self._expire_at(claim, min(claim.end, self._timers.now + _PROMISE_MAX))
            self._record_all("revoked", claim, **text_field("reason", reason))

    def give_up(self, claim: Claim, outcome: str) -> None:
        self._end_wait(claim, outcome)
        self._serve(claim.demands)

    def end(self, claim: Claim, event: str, heir_name: bytes = b"") -> Optional[Claim]:
        """Returns the named successor, if it has got the lock."""
        first = self.locks[next(iter(claim.demands))]
        self._remove(claim)
        self._record_all(event, claim)
        if event != "released" and claim.delay:
            self._begin_delay(claim)
        dependents = self._dependents(claim)
        heirs = (
            each for each in first.queue
            if heir_name in (each.owner, MEMBER.encode())
            and len(each.demands) == 1 and first.admits(each) and each not in dependents
        )
        if heir := next(heirs, None) if heir_name else None:
            self._grant(heir)
        for each in dependents:
            self._end_wait(each, "not-held")
        for key in [key for each in dependents for key in each.demands if key != first.key]:
            self._serve([key])
        self._serve(claim.demands)
        return heir

    def record(self, event: str, key: bytes, claim: Optional[Claim] = None, **fields: str) -> None:
        if claim is not None:
            fields |= {"member": MEMBER} | text_field("owner", claim.owner)
            fields |= {"token": claim.token} if claim.token else {}
        self.history.append({"event": event} | text_field("key", key) | fields)
        self._on_event()

    def _record_all(self, event: str, claim: Claim, **fields: str) -> None:
        for key in claim.demands:
            self.record(event, key, claim, **fields)

    def _enter(self, claim: Claim) -> list[Lock]:
        self.claims[claim.idempotency_key] = claim
        return [self.locks.setdefault(key, Lock(key)) for key in claim.demands]

    def _remove(self, claim: Claim) -> None:
        del self.claims[claim.idempotency_key]
        self.grants.pop(claim.token, None)
        self._timers.cancel(claim.timer)
        for lock in map(self.find, claim.demands):
            (lock.holders if claim.token else lock.queue).remove(claim)

    def _dependents(self, holder: Claim) -> list[Claim]:
        return [c for c in self.claims.values() if not c.token and holder.token in c.holding]

    def _waits_for_itself(self, start: Claim) -> bool:
        """A waiter waits for those ahead of it, and for those that keep a grant in its way."""
        reached = [start]
        for waiter in reached:
            for lock in map(self.find, waiter.demands):
                awaited = set(lock.queue[:lock.queue.index(waiter)])
                for holder in lock.holders:
                    if lock.blocks(holder, waiter):
                        awaited.update(self._dependents(holder))
                if start in awaited:
                    return True
                reached += awaited.difference(reached)
        return False

    def _grant(self, claim: Claim) -> None:
        claim.token = str(next(_tokens))
        self.grants[claim.token] = claim
        for lock in self._enter(claim):
            if claim in lock.queue:
                lock.queue.remove(claim)
            lock.holders.append(claim)
        self._record_all("granted", claim)
        self.confirm(claim)

    def _expire_at(self, claim: Claim, end: float) -> None:
        self._timers.cancel(claim.timer)
        claim.end, claim.timer = end, self._timers.set(end, lambda: self.end(claim, "expired"))

    def _end_wait(self, claim: Claim, outcome: str) -> None:
        self._remove(claim)
        self._record_all("gave-up", claim)
        claim.respond(Refusal(outcome, "the wait has ended without the lock").reply)

    def _begin_delay(self, loser: Claim) -> None:
        locks = [self.locks[key] for key in sorted(loser.demands)]
        for lock in locks:
            lock.exempt_owner = b"" if lock.delays or loser.revocation else loser.owner
            lock.delays += 1

        def end_delay() -> None:
            for lock in locks:
                lock.delays -= 1
                if not lock.delays:
                    self.record("delay-ended", lock.key)
                    self._serve([lock.key])

        self._timers.set(self._timers.now + loser.delay, end_delay)

    def _is_next(self, claim: Claim) -> bool:
        locks = map(self.find, claim.demands)
        return all(lock.queue[0] is claim and lock.admits(claim) for lock in locks)

    def _serve(self, keys: Iterable[bytes]) -> None:
        # The list grows, because a grant of several keys makes room in several queues.
        pending = list(keys)
        for lock in map(self.find, pending):
            while lock.queue and self._is_next(lock.queue[0]):
                pending += lock.queue[0].demands
                self._grant(lock.queue[0])
            unused = None if lock.is_in_use else self.locks.pop(lock.key, None)
            if unused is not None and lock.value:
                self.record("value-set", lock.key)
