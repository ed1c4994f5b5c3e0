"""The routes of an agent in memory, for cachalot.testing. It serves one client."""

from __future__ import annotations

from typing import Callable, Iterator, Optional

from cachalot._connection import Deliver
from cachalot._fake_lock import Claim, Respond
from cachalot._fake_request import Refusal, check_request, ok, require, seconds
from cachalot._fake_table import MEMBER, Table
from cachalot._timers import Timers
from cachalot._wire import Json, Reply, read_bytes, text_field

# An agent returns so many events with the state of a lock.
_LATEST_EVENTS = 16


class FakeAgent:
    """Each route is a method, which returns its reply or passes it to `respond` later."""

    def __init__(self, timers: Timers, deliver: Deliver) -> None:
        self._timers = timers
        self._deliver = deliver
        self._table = Table(timers, self._notify)
        self._watches: list[Callable[[], bool]] = []
        self._news: list[Json] = []
        self._listener: Optional[Respond] = None

    def send(self, requests: list[Json]) -> None:
        for request in requests:
            self._serve(request["id"], request["route"], request["body"])

    def expire(self, token: str) -> None:
        if token in self._table.grants:
            self._table.end(self._table.grants[token], "expired")

    def _serve(self, number: int, route: str, body: Json) -> None:
        def respond(reply: Reply) -> None:
            self._deliver(number, reply)

        try:
            check_request(route, body)
            reply = getattr(self, "_on_" + route.replace("-", "_"))(body, respond)
        except Refusal as refusal:
            reply = refusal.reply
        if reply is not None:
            respond(reply)

    def _on_hello(self, body: Json, respond: Respond) -> Reply:
        names = dict.fromkeys(["name", "id", "cluster", "caller"], MEMBER)
        return ok(cluster_name="", ready=True, **names)

    def _on_members(self, body: Json, respond: Respond) -> Reply:
        return ok(members=[{"name": MEMBER, "address": "", "state": "alive", "role": "leader"}])

    def _on_acquire(self, body: Json, respond: Respond) -> None:
        claim = self._table.claims.get(body["idempotency_key"])
        if claim is None:
            return self._table.acquire(Claim(body, respond), seconds(body, "wait"))
        # A client that was paused repeats its open requests on a new connection.
        claim.respond = respond
        if claim.token:
            self._table.confirm(claim)

    def _on_cancel(self, body: Json, respond: Respond) -> Reply:
        claim = self._table.claims.get(body["idempotency_key"])
        if claim is not None and claim.token:
            self._table.end(claim, "released")
        elif claim is not None:
            self._table.give_up(claim, "withdrawn")
        return ok()

    def _on_withdraw(self, body: Json, respond: Respond) -> Reply:
        return ok()

    def _on_renew(self, body: Json, respond: Respond) -> Reply:
        claim = self._find_own(body)
        if claim.revocation is not None:
            raise Refusal("not-held", "the lock was revoked", must_release=claim.revocation)
        claim.secret = body.get("new_secret", claim.secret)
        return ok(valid_ms=self._table.extend(claim, seconds(body, "ttl", claim.ttl)))

    def _on_renew_many(self, body: Json, respond: Respond) -> Reply:
        results = []
        # A lock without a ttl is only checked.
        for lock in body["locks"]:
            try:
                results.append(self._on_renew(body | {"ttl": "0ms"} | lock, respond).body)
            except Refusal as refusal:
                results.append(refusal.reply.body)
        return ok(locks=results)

    def _on_notices(self, body: Json, respond: Respond) -> None:
        self._listener = respond
        self._notify()

    def _on_release(self, body: Json, respond: Respond) -> Reply:
        event = "lost" if body.get("lost") else "released"
        heir = self._table.end(self._find_own(body), event, read_bytes(body, "heir"))
        return ok(token=heir.token) if heir else ok()

    def _on_verify(self, body: Json, respond: Respond) -> Reply:
        self._find(body)
        return ok()

    _on_detach = _on_verify

    def _on_value(self, body: Json, respond: Respond) -> Reply:
        claim, lock = self._find_own(body), self._table.find(read_bytes(body, "key"))
        demand = claim.demands[lock.key]
        may_write = demand.mode in ("exclusive", "protected-write") and not demand.permits
        require(may_write, "only a holder in the mode exclusive or protected-write may write")
        lock.value = read_bytes(body, "value")
        lock.stays = bool((body["stays"] or lock.stays) and lock.value)
        self._table.record("value-set", lock.key, claim, **text_field("value", lock.value))
        return ok()

    def _on_revoke(self, body: Json, respond: Respond) -> Reply:
        lock = self._table.find(read_bytes(body, "key"))
        claims = [self._find(body)] if "token" in body else lock.holders
        if not claims:
            raise Refusal("not-held", "nobody holds the lock")
        for claim in claims:
            self._table.revoke(claim, read_bytes(body, "reason"))
            self._news.append(ok(token=claim.token, must_release=claim.revocation).body)
        self._notify()
        return ok()

    def _on_lock(self, body: Json, respond: Respond) -> Reply:
        key = read_bytes(body, "key")
        waiters = [
            {"waiter": MEMBER} | text_field("owner", each.owner) | each.demands[key].to_json()
            for each in self._table.find(key).queue
        ]
        history = self._table.history if body["events"] else []
        events = [each for each in history if read_bytes(each, "key") == key][-_LATEST_EVENTS:]
        value = text_field("value", self._table.find(key).value)
        locks, cursor = list(self._list(key)), str(len(self._table.history))
        return ok(locks=locks, waiters=waiters, more=False, cursor=cursor, events=events, **value)

    def _on_locks(self, body: Json, respond: Respond) -> Reply:
        prefix = read_bytes(body, "prefix")
        keys = sorted(key for key in self._table.locks if key.startswith(prefix))
        return ok(locks=[each for key in keys for each in self._list(key)], more=False)

    def _on_events(self, body: Json, respond: Respond) -> Optional[Reply]:
        cursor = body.get("cursor")
        require(not cursor or cursor.isdecimal(), '"cursor" must be one that get() has returned')
        if not cursor or int(cursor) > len(self._table.history):
            return ok(events=[], cursor=str(len(self._table.history)), missed=True)
        key, prefix = read_bytes(body, "key"), read_bytes(body, "prefix")
        end = self._timers.now + seconds(body, "wait")

        def answer() -> bool:
            events = [
                each
                for each in self._table.history[int(body["cursor"]):]
                if (name := read_bytes(each, "key")).startswith(prefix) and key in (name, b"")
            ]
            if events or self._timers.now >= end:
                respond(ok(events=events, cursor=str(len(self._table.history)), missed=False))
            return bool(events) or self._timers.now >= end

        self._watches.append(answer)
        self._timers.set(end, self._notify)
        self._notify()
        return None

    def _find(self, body: Json) -> Claim:
        claim = self._table.grants.get(body["token"])
        if claim is None or read_bytes(body, "key") not in claim.demands:
            raise Refusal("not-held", "the lock is not held under this token")
        return claim

    def _find_own(self, body: Json) -> Claim:
        claim = self._find(body)
        if claim.secret not in (body.get("secret"), body.get("new_secret")):
            raise Refusal("not-held", "the lock has another secret")
        return claim

    def _list(self, key: bytes) -> Iterator[Json]:
        for claim in self._table.find(key).holders:
            yield {
                "token": claim.token,
                "holder": MEMBER,
                "remaining_ms": int((claim.end - self._timers.now) * 1000),
                "waiters": len(self._table.find(key).queue),
                **text_field("key", key),
                **text_field("owner", claim.owner),
                **text_field("revoked", read_bytes(claim.revocation or {}, "text")),
                **claim.demands[key].to_json(),
            }

    def _notify(self) -> None:
        self._watches = [answer for answer in self._watches if not answer()]
        if self._news and self._listener is not None:
            self._listener(ok(notices=self._news))
            self._news, self._listener = [], None
