"""The lock table behind the virtual agents. Other clients appear only as keys that are busy."""

import collections
import itertools
import math
import re

ANCHOR = "cachalot lease "
REVOKED = {"reason": "revoked", "text": "conformance"}
RIVAL = {"name": "n9", "owner": "rival"}
_UNITS_MS = {"ns": 1e-6, "us": 1e-3, "ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000}


def to_ms(duration):
    if not isinstance(duration, str):
        return duration * 1000
    return sum(float(n) * _UNITS_MS[unit] for n, unit in re.findall(r"([\d.]+)([a-z]+)", duration))


def ok(**fields):
    return 200, {"outcome": "ok", **fields}


def failure(status, outcome, **fields):
    effect = "unknown" if status == 504 else "refused"
    return status, {"outcome": outcome, "effect": effect, "text": f"it is {outcome}", **fields}


class Grant:
    def __init__(self, key, token, name, secret, ttl_ms):
        self.key, self.token, self.name, self.secret, self.ttl_ms = key, token, name, secret, ttl_ms
        self.is_portable = True
        # `agent` is None while it is on a shared lease.
        self.agent = self.anchor = self.bound_to = self.must_release = None
        self.lease_end = self.promise_end = 0
        # Of an anchor.
        self.attached, self.number = set(), 0


class Table:
    """Each route is a method, which returns its response, or passes it to `respond` later."""

    def __init__(self, world):
        self._world = world
        self.promise_max_ms = 59_000
        # The part of each promise that the client is told.
        self.promise_share = 1
        self.is_portable = self.orders_writes = self.changes_secrets = True
        self.extends_shared = True
        # The outcome that comes with `must_release`.
        self.revoked_outcome = "ok"
        # An agent that does not have a revoked lock answers its renewal with a plain not-held.
        self.tells_revocations = True
        self.grants = {}
        self.busy = set()
        self.values = {}
        self.written = set()
        self._by_key = collections.defaultdict(dict)
        self._waiters = {}
        self._ended = set()
        self._tokens = itertools.count(1_790_000_000_000_000_001)

    def holders(self, key):
        return list(self._by_key[key].values())

    def agent_of(self, grant):
        """The agent that serves it and sends its notices, or None."""
        return (grant.anchor or grant).agent

    def take_off(self, grant):
        """A request with its token has taken it off its shared lease."""
        grant.agent, grant.anchor = self.agent_of(grant), None

    def plant(self, key, secret, ttl_ms):
        """The grant of another process."""
        grant = self._add(key, "planted", secret, ttl_ms)
        self._extend(grant, ttl_ms)
        return grant

    def free(self, key):
        self.busy.discard(key)
        self._serve_waiter(key)

    def revoke(self, grant):
        grant.must_release, grant.lease_end = REVOKED, grant.promise_end
        self._watch(grant)
        if grant.anchor is None or not self._world.notifies_anchor:
            self._notify(grant, "ok", must_release=REVOKED)
        else:
            self._notify(grant.anchor, "unavailable")

    def lose(self, grant):
        """It ends, although it was promised: the cluster was restored from a backup."""
        self._notify(grant, "not-held")
        self._end(grant)

    def displace(self, grant):
        """Its agent no longer has it, as after a new session."""
        self._notify(grant, "unavailable")
        grant.agent = grant.anchor = None

    def on_acquire(self, request, respond):
        key, name = request.body["key"], request.body["idempotency_key"]
        if name in self._ended and request.link.is_closed:
            return failure(503, "withdrawn")
        for token in request.body.get("holding", ()):
            if token not in self.grants or self.agent_of(self.grants[token]) != request.agent:
                return failure(409, "not-held")
            self.take_off(self.grants[token])
        self._give_up(key, failure(503, "withdrawn"))
        wait_ms = to_ms(request.body.get("wait", 0))
        granted = self._try(request)
        if granted or not wait_ms:
            return granted or failure(409, "held")
        waiter = self._waiters[key] = request, respond

        def time_out():
            if self._waiters.get(key) is waiter:
                self._give_up(key, failure(409, "timed-out", holder=RIVAL))

        self._world.later(wait_ms, time_out)

    def on_cancel(self, request, respond):
        key, name = request.body["key"], request.body["idempotency_key"]
        self._ended.add(name)
        if key in self._waiters and self._waiters[key][0].body["idempotency_key"] == name:
            self._give_up(key, failure(503, "withdrawn"))
            return ok()
        for grant in self.holders(key):
            if (grant.name, grant.secret) == (name, request.body.get("secret")):
                self._end(grant)
                return ok()
        return failure(409, "not-held")

    def on_renew(self, request, respond):
        grant, secret = self._find(request, request.body), request.body.get("new_secret")
        if secret and not self.changes_secrets:
            return failure(400, "invalid")
        status, response = self._renew(request, grant, request.body.get("ttl"))
        if status == 200 and secret:
            grant.secret = secret
        return status, response

    def on_check(self, request, respond):
        return self._check(request, self._find(request, request.body))

    def on_renew_many(self, request, respond):
        results = []
        for lock in request.body["locks"]:
            grant = self._find(request, lock)
            if self._world.agents[request.agent].omits():
                results.append(failure(503, "unavailable"))
            elif "ttl" in lock:
                results.append(self._renew(request, grant, lock["ttl"]))
            else:
                results.append(self._check(request, grant))
        return ok(locks=[body for _, body in results])

    def on_renew_shared(self, request, respond):
        anchor, body = self._find(request, request.body), request.body
        if anchor is None or anchor.must_release:
            status, response = self._renew(request, anchor, None)
            return status, response | ({"valid_ms": 0, "missing": []} if status == 200 else {})
        is_latest, anchor.number = body["number"] > anchor.number, max(
            anchor.number, body["number"]
        )
        if is_latest:
            anchor.attached.difference_update(body.get("detach", ()))
        is_whole = is_latest and not body.get("partial") and self.extends_shared
        if not is_whole or self._world.agents[request.agent].omits():
            return ok(valid_ms=0, missing=[])
        for token in body.get("attach", ()):
            anchor.attached.add(token)
            if (grant := self.grants.get(token)) and grant.agent == request.agent:
                grant.agent, grant.anchor = None, anchor
        status, response = self._renew(request, anchor, body.get("ttl"))
        missing, request.extended = [], set()
        for token in sorted(anchor.attached):
            grant = self.grants.get(token)
            if grant is not None and grant.must_release:
                missing.append(ok(token=token, must_release=REVOKED)[1])
            elif grant is None or grant.anchor is not anchor:
                missing.append(failure(503, "unavailable", token=token)[1])
            else:
                self._extend(grant, anchor.lease_end - self._world.now)
                request.extended.add(token)
        return status, response | {"missing": missing}

    def on_release(self, request, respond):
        grant = self._find(request, request.body)
        if grant is None:
            return failure(409, "not-held")
        self._end(grant)
        return ok()

    def on_detach(self, request, respond):
        grant = self._find(request, request.body)
        if grant is None or grant.bound_to is not request.link:
            return failure(409, "not-held")
        grant.bound_to = None
        return ok()

    def on_value(self, request, respond):
        grant, body = self._find(request, request.body), request.body
        if grant is None or self.agent_of(grant) != request.agent:
            return failure(409, "not-held") if grant is None else failure(503, "unavailable")
        self.take_off(grant)
        self.written.add(body["value"])
        if body.get("number", math.inf) >= self.values.get(grant.key, ("", 0))[1]:
            self.values[grant.key] = body["value"], body.get("number", 0)
        return ok()

    def on_revoke(self, request, respond):
        return ok()

    def on_lock(self, request, respond):
        return ok(locks=[], waiters=[], more=False, cursor="1")

    def _add(self, key, name, secret, ttl_ms):
        grant = Grant(key, str(next(self._tokens)), name, secret, ttl_ms)
        self.grants[grant.token] = self._by_key[key][grant.token] = grant
        return grant

    def _try(self, request):
        body = request.body
        key, name, secret = body["key"], body["idempotency_key"], body.get("secret")
        holders = [each for each in self.holders(key) if each.token not in body.get("holding", ())]
        if key in self.busy or any((each.name, each.secret) != (name, secret) for each in holders):
            return None
        grant = holders[0] if holders else self._add(key, name, secret, to_ms(body["ttl"]))
        if not holders:
            grant.is_portable, grant.agent = self.is_portable, request.agent
        elif not grant.is_portable and grant.agent != request.agent:
            return None
        if not grant.must_release:
            self._renew(request, grant, body["ttl"])
        return ok(orders_writes=self.orders_writes, **self._promise(grant))

    def _serve_waiter(self, key):
        if key in self._waiters and not self._waiters[key][0].link.is_closed:
            if granted := self._try(self._waiters[key][0]):
                self._waiters.pop(key)[1](*granted)

    def _give_up(self, key, response):
        if key in self._waiters:
            self._waiters.pop(key)[1](*response)

    def _find(self, request, lock):
        grant, body = self.grants.get(lock["token"]), request.body
        if grant is None or grant.key != lock["key"]:
            return None
        is_theirs = grant.secret in (body.get("secret"), body.get("new_secret", ""))
        return grant if is_theirs and (grant.is_portable or grant.agent == request.agent) else None

    def _renew(self, request, grant, ttl):
        if grant is None or grant.must_release and not self.tells_revocations:
            return failure(409, "not-held")
        if grant.must_release and self.revoked_outcome != "ok":
            return failure(409, self.revoked_outcome, must_release=grant.must_release)
        if not grant.must_release:
            if self.agent_of(grant) != request.agent:
                self._notify(grant, "unavailable")
            grant.agent, grant.anchor = request.agent, None
            if request.body.get("release_on_disconnect"):
                grant.bound_to = request.link
            self._extend(grant, grant.ttl_ms if ttl is None else to_ms(ttl))
        return ok(**self._promise(grant))

    def _check(self, request, grant):
        if grant is None or self.agent_of(grant) != request.agent:
            return failure(409, "not-held") if grant is None else failure(503, "unavailable")
        return ok(**self._promise(grant))

    def _promise(self, grant):
        promise_ms = min(grant.lease_end - self._world.now, self.promise_max_ms)
        grant.promise_end = max(grant.promise_end, self._world.now + promise_ms)
        fields = {"key": grant.key, "token": grant.token, "portable": grant.is_portable}
        fields["valid_ms"] = int(promise_ms * self.promise_share + 1e-6)
        return fields | ({"must_release": grant.must_release} if grant.must_release else {})

    def _extend(self, grant, ttl_ms):
        is_new = grant.lease_end == 0
        grant.lease_end = max(grant.lease_end, self._world.now + ttl_ms)
        self._promise(grant)
        if is_new:
            self._watch(grant)

    def _watch(self, grant):
        if grant.token in self.grants and grant.lease_end <= self._world.now + 1e-6:
            self.lose(grant)
        elif grant.token in self.grants:
            self._world.later(grant.lease_end - self._world.now, lambda: self._watch(grant))

    def _end(self, grant):
        del self.grants[grant.token], self._by_key[grant.key][grant.token]
        self._ended.add(grant.name)
        # If it was an anchor, its locks await their own renewals.
        grant.agent = None
        self._serve_waiter(grant.key)

    def _notify(self, grant, outcome, **fields):
        if (agent := self.agent_of(grant)) is not None:
            notice = {"outcome": outcome, "key": grant.key, "token": grant.token, **fields}
            self._world.agents[agent].post(notice)
