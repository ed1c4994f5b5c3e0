"""An agent and its lock table in memory, for cachalot.testing. It serves one client."""

from __future__ import annotations

import binascii
import collections
import itertools
import time
from typing import Callable, Iterator, NamedTuple, Optional

from cachalot._connection import Connection, Deliver
from cachalot._timers import Timer, Timers
from cachalot._wire import Json, Reply, read_bytes, text_field

Respond = Callable[[Reply], None]

_NAME = "test"
_tokens = itertools.count(time.time_ns() + 1)
# The modes beside which each mode may be held.
_COMPATIBLE = {
    "exclusive": {"null"},
    "protected-write": {"null", "concurrent-read"},
    "shared": {"null", "concurrent-read", "shared"},
    "concurrent-write": {"null", "concurrent-read", "concurrent-write"},
}
_COMPATIBLE["concurrent-read"] = {*_COMPATIBLE, "concurrent-read", "null"} - {"exclusive"}
_COMPATIBLE["null"] = {*_COMPATIBLE, "null"}


class _Refusal(Exception):
    """Its arguments are the outcome and the text."""

    def reply(self) -> Reply:
        outcome, text = self.args
        body = {"outcome": outcome, "effect": "refused", "text": text}
        return Reply(400 if outcome == "invalid" else 409, body)


def _require(condition: object, text: str) -> None:
    if not condition:
        raise _Refusal("invalid", text)


def _seconds(body: Json, name: str, default: float = 0) -> float:
    text = body.get(name)
    return default if text is None else int(text[:-2]) / 1000 if "ms" in text else int(text[:-1])


def _ok(**fields: object) -> Reply:
    return Reply(200, {"outcome": "ok", **fields})


class _Demand(NamedTuple):
    mode: str
    permits: int
    takes: int

    def to_json(self) -> Json:
        if self.permits:
            return {"permits": self.permits, "takes": self.takes}
        return {"mode": self.mode}


class _Claim:
    """A waiter, and then a grant."""

    def __init__(self, body: Json, respond: Respond) -> None:
        self.demands: dict[bytes, _Demand] = {}
        for each in (body, *body.get("also", ())):
            key, permits = read_bytes(each, "key"), each.get("permits", 0)
            demand = _Demand(each.get("mode", "exclusive"), permits, each.get("takes", 1))
            _require(1 <= len(key) <= 1024 and key not in self.demands, "a key is not valid")
            _require(demand.mode in _COMPATIBLE, f"the mode {demand.mode!r} is unknown")
            _require(1 <= demand.takes <= max(permits, 1), '"takes" must be from 1 to "permits"')
            self.demands[key] = demand
        self.owner = read_bytes(body, "owner")
        self.ttl, self.delay = _seconds(body, "ttl"), _seconds(body, "delay")
        _require(len(self.demands) <= 16, "a request has at most 16 keys")
        _require(len(self.owner) <= 64, "an owner has at most 64 bytes")
        _require(self.delay <= 60, '"delay" must be at most 1m')
        self.holding: list[str] = body.get("holding", [])
        self.idempotency_key = body["idempotency_key"]
        self.respond = respond
        self.token = ""
        self.end = 0.0
        self.timer: Optional[Timer] = None
        self.revocation: Optional[Json] = None


class FakeAgent:
    """Each route is a method, which returns its reply or passes it to `respond` later."""

    connections: list[Connection] = []

    def __init__(self, timers: Timers, deliver: Deliver) -> None:
        self._timers = timers
        self._deliver = deliver
        self._grants: dict[str, _Claim] = {}
        self._holders: dict[bytes, list[_Claim]] = collections.defaultdict(list)
        self._waiters: list[_Claim] = []
        self._values: dict[bytes, tuple[bytes, bool]] = {}
        self._delayed_until: dict[bytes, float] = {}
        self._history: list[Json] = []
        self._watches: list[Callable[[], bool]] = []
        self._news: list[Json] = []
        self._listener: Optional[Respond] = None

    def on_readable(self, connection: Connection) -> None:
        raise NotImplementedError("it has no connections")

    def send(self, requests: list[Json]) -> None:
        for request in requests:
            self._serve(request["id"], request["route"], request["body"])

    def expire(self, token: str) -> None:
        if token in self._grants:
            self._end(self._grants[token], "expired")

    def _serve(self, number: int, route: str, body: Json) -> None:
        def respond(reply: Reply) -> None:
            self._deliver(number, reply)

        try:
            reply = getattr(self, "_on_" + route.replace("-", "_"))(body, respond)
        except _Refusal as refusal:
            reply = refusal.reply()
        if reply is not None:
            respond(reply)

    def _on_hello(self, body: Json, respond: Respond) -> Reply:
        return _ok(name=_NAME, id=_NAME, cluster=_NAME, cluster_name="", ready=True, caller=_NAME)

    def _on_members(self, body: Json, respond: Respond) -> Reply:
        return _ok(members=[{"name": _NAME, "address": "", "state": "alive", "role": "leader"}])

    def _on_acquire(self, body: Json, respond: Respond) -> None:
        claim, wait = _Claim(body, respond), _seconds(body, "wait")
        if any(token not in self._grants for token in claim.holding):
            raise _Refusal("not-held", "a lock listed in `holding` is not held")
        if self._may_have(claim, self._waiters):
            return self._grant(claim)
        if not wait:
            raise _Refusal("held", "the lock is held")
        if self._waits_for(claim, set(claim.holding), set()):
            raise _Refusal("deadlock", "waiting would deadlock")
        self._waiters.append(claim)
        self._record("wanted", claim)
        end = self._timers.now + wait
        claim.timer = self._timers.set(end, lambda: self._give_up(claim, "timed-out"))

    def _on_cancel(self, body: Json, respond: Respond) -> Reply:
        for claim in [*self._waiters, *self._holders[read_bytes(body, "key")]]:
            if claim.idempotency_key == body["idempotency_key"]:
                self._end(claim, "released") if claim.token else self._give_up(claim, "withdrawn")
        return _ok()

    def _on_withdraw(self, body: Json, respond: Respond) -> Reply:
        return _ok()

    def _on_renew(self, body: Json, respond: Respond) -> Reply:
        claim = self._find(body)
        if claim.revocation is not None:
            return Reply(409, {"outcome": "not-held", "must_release": claim.revocation})
        return _ok(valid_ms=self._extend(claim, _seconds(body, "ttl", claim.ttl)))

    def _on_renew_many(self, body: Json, respond: Respond) -> Reply:
        results = []
        for lock in body["locks"]:
            try:
                results.append(self._on_renew(lock, respond).body)
            except _Refusal as refusal:
                results.append(refusal.reply().body)
        return _ok(locks=results)

    def _on_notices(self, body: Json, respond: Respond) -> None:
        self._listener = respond
        self._notify()

    def _on_release(self, body: Json, respond: Respond) -> Reply:
        claim, name = self._find(body), read_bytes(body, "heir")
        key = next(iter(claim.demands))
        heirs = [each for each in self._queue(key) if name in (each.owner, _NAME.encode())]
        heir = heirs[0] if name and heirs else None
        if heir is not None:
            self._waiters.remove(heir)
            self._waiters.insert(0, heir)
        self._end(claim, "lost" if body.get("lost") else "released")
        return _ok(token=heir.token) if heir is not None and heir.token else _ok()

    def _on_verify(self, body: Json, respond: Respond) -> Reply:
        self._find(body)
        return _ok()

    _on_detach = _on_verify

    def _on_value(self, body: Json, respond: Respond) -> Reply:
        claim, key, value = self._find(body), read_bytes(body, "key"), read_bytes(body, "value")
        demand = claim.demands[key]
        may_write = demand.mode in ("exclusive", "protected-write") and not demand.permits
        _require(may_write, "only a holder in the mode exclusive or protected-write may write")
        _require(len(value) <= 4096, "a value has at most 4096 bytes")
        self._values[key] = value, body["stays"]
        self._record("value-set", claim, text_field("value", value), [key])
        return _ok()

    def _on_revoke(self, body: Json, respond: Respond) -> Reply:
        claims = [self._find(body)] if "token" in body else self._holders[read_bytes(body, "key")]
        if not claims:
            raise _Refusal("not-held", "nobody holds the lock")
        reason = read_bytes(body, "reason")
        for claim in claims:
            claim.revocation = {"reason": "revoked"} | text_field("text", reason)
            self._record("revoked", claim, text_field("reason", reason))
            self._news.append(_ok(token=claim.token, must_release=claim.revocation).body)
        self._notify()
        return _ok()

    def _on_lock(self, body: Json, respond: Respond) -> Reply:
        key = read_bytes(body, "key")
        waiters = [
            {"waiter": _NAME} | text_field("owner", each.owner) | each.demands[key].to_json()
            for each in self._queue(key)
        ]
        history = self._history if body["events"] else []
        events = [each for each in history if read_bytes(each, "key") == key]
        value = text_field("value", self._values.get(key, (b"", False))[0])
        locks, cursor = list(self._list(key)), str(len(self._history))
        return _ok(locks=locks, waiters=waiters, more=False, cursor=cursor, events=events, **value)

    def _on_locks(self, body: Json, respond: Respond) -> Reply:
        keys = sorted(key for key in self._holders if key.startswith(read_bytes(body, "prefix")))
        return _ok(locks=[each for key in keys for each in self._list(key)], more=False)

    def _on_events(self, body: Json, respond: Respond) -> Optional[Reply]:
        if "cursor" not in body:
            return _ok(events=[], cursor=str(len(self._history)), missed=True)
        key, prefix = read_bytes(body, "key"), read_bytes(body, "prefix")
        end = self._timers.now + _seconds(body, "wait")

        def answer() -> bool:
            events = [
                each
                for each in self._history[int(body["cursor"]):]
                if (name := read_bytes(each, "key")).startswith(prefix) and key in (name, b"")
            ]
            if events or self._timers.now >= end:
                respond(_ok(events=events, cursor=str(len(self._history)), missed=False))
            return bool(events) or self._timers.now >= end

        self._watches.append(answer)
        self._timers.set(end, self._notify)
        self._notify()
        return None

    def _find(self, body: Json) -> _Claim:
        claim = self._grants.get(body["token"])
        if claim is None or read_bytes(body, "key") not in claim.demands:
            raise _Refusal("not-held", "the lock is not held under this token")
        return claim

    def _queue(self, key: bytes) -> list[_Claim]:
        return [each for each in self._waiters if key in each.demands]

    def _list(self, key: bytes) -> Iterator[Json]:
        for claim in self._holders[key]:
            yield {
                "token": claim.token,
                "holder": _NAME,
                "remaining_ms": int((claim.end - self._timers.now) * 1000),
                "waiters": len(self._queue(key)),
                **text_field("key", key),
                **text_field("owner", claim.owner),
                **text_field("revoked", read_bytes(claim.revocation or {}, "text")),
                **claim.demands[key].to_json(),
            }

    def _in_the_way(self, claim: _Claim, key: bytes) -> list[_Claim]:
        wanted, holders = claim.demands[key], self._holders[key]
        if wanted.permits and all(each.demands[key].permits == wanted.permits for each in holders):
            taken = sum(each.demands[key].takes for each in holders)
            return holders if taken + wanted.takes > wanted.permits else []
        others = [each for each in holders if each.token not in claim.holding]
        return [each for each in others if each.demands[key].mode not in _COMPATIBLE[wanted.mode]]

    def _may_have(self, claim: _Claim, ahead: list[_Claim]) -> bool:
        for key in claim.demands:
            converts = any(each.token in claim.holding for each in self._holders[key])
            if self._in_the_way(claim, key) or self._delayed_until.get(key, 0) > self._timers.now:
                return False
            if not converts and any(key in each.demands for each in ahead):
                return False
        return True

    def _waits_for(self, claim: _Claim, tokens: set[str], seen: set[_Claim]) -> bool:
        seen.add(claim)
        blockers = {each.token for key in claim.demands for each in self._in_the_way(claim, key)}
        behind = [each for each in self._waiters if blockers.intersection(each.holding)]
        return bool(blockers & tokens) or any(
            each not in seen and self._waits_for(each, tokens, seen) for each in behind
        )

    def _grant(self, claim: _Claim) -> None:
        claim.token = str(next(_tokens))
        self._grants[claim.token] = claim
        for key in claim.demands:
            self._holders[key].append(claim)
        self._record("granted", claim)
        values = [self._values.get(key, (b"", False))[0] for key in claim.demands]
        grant = _ok(token=claim.token, valid_ms=self._extend(claim, claim.ttl), portable=True)
        grant.body["values_base64"] = [binascii.b2a_base64(each).decode() for each in values]
        claim.respond(grant)

    def _extend(self, claim: _Claim, ttl: float) -> int:
        _require(0.1 <= ttl <= 24 * 3600, "the ttl must be from 100ms to 24h")
        claim.end = max(claim.end, self._timers.now + ttl)
        self._timers.cancel(claim.timer)
        claim.timer = self._timers.set(claim.end, lambda: self._end(claim, "expired"))
        return int(min(claim.end - self._timers.now, 60) * 1000)

    def _give_up(self, claim: _Claim, outcome: str) -> None:
        self._waiters.remove(claim)
        self._timers.cancel(claim.timer)
        self._record("gave-up", claim)
        claim.respond(_Refusal(outcome, "the wait has ended without the lock").reply())
        self._pass_on(claim)

    def _end(self, claim: _Claim, event: str) -> None:
        del self._grants[claim.token]
        self._timers.cancel(claim.timer)
        self._record(event, claim)
        for key in claim.demands:
            self._holders[key].remove(claim)
            if event != "released" and claim.delay:
                self._delayed_until[key] = self._timers.now + claim.delay
                self._timers.set(self._delayed_until[key], lambda: self._pass_on(claim))
        while dependent := [each for each in self._waiters if claim.token in each.holding]:
            self._give_up(dependent[0], "not-held")
        self._pass_on(claim)

    def _pass_on(self, former: _Claim) -> None:
        waiters, self._waiters = self._waiters, []
        for claim in waiters:
            if self._may_have(claim, self._waiters):
                self._grant(claim)
            else:
                self._waiters.append(claim)
        for key in former.demands:
            is_used = self._holders[key] or self._queue(key)
            if not is_used and not self._values.get(key, (b"", True))[1]:
                del self._values[key]

    def _record(
        self, event: str, claim: _Claim, more: Json = {}, keys: Optional[list[bytes]] = None
    ) -> None:
        fields = {"event": event, "member": _NAME} | text_field("owner", claim.owner) | more
        if claim.token:
            fields["token"] = claim.token
        self._history += [fields | text_field("key", key) for key in keys or claim.demands]
        self._notify()

    def _notify(self) -> None:
        self._watches = [answer for answer in self._watches if not answer()]
        if self._news and self._listener is not None:
            self._listener(_ok(notices=self._news))
            self._news, self._listener = [], None
