"""Seeded random histories: an application uses locks while its agents fail in every way."""

import itertools
import math
import random

from tests.conformance.rules import Broken, expect
from tests.conformance.virtual_agent import RENEWALS, ROUTES, SHARED_OUT
from tests.conformance.virtual_table import ANCHOR
from tests.conformance.virtual_world import VirtualWorld

_LEASES_MS = [100, 250, 1000, 3000, 5000, 10_000, 10_000, 30_000, 30_000, 90_000, 86_400_000]
_WAITS_MS = [0, 0, 300, 5000, 40_000, None]
_STORM_MS = 70_000
# A shorter lease may be lost in one failover, which takes two patiences and a few attempts.
_COMPARED_PROMISE_MIN_MS = 4000


class Faults:
    """Each method begins a fault of one agent, which lasts until the agent is healed."""

    def __init__(self, world, number, rng, duration_ms):
        self._world, self._number, self._agent = world, number, world.agents[number]
        self._rng, self._duration_ms = rng, duration_ms

    def crash(self):
        self._world.take_down(self._number)

    def cut(self):
        self._world.cut(self._number)

    def vanish(self):
        self._world.silence(self._number)
        self._agent.handshake_ms = self._duration_ms

    def forget_connections(self):
        self._world.silence(self._number, only_replies=self._rng.random() < 0.5)

    def freeze(self):
        self._agent.frozen_until = self._world.now + self._duration_ms

    def slow_down(self):
        for name in self._rng.sample(["handshake_ms", "request_ms", "reply_ms"], 2):
            setattr(self._agent, name, self._rng.choice([20, 150, 600, 2500]))

    def stall(self):
        self._agent.stalled = self._rng.choice([ROUTES, RENEWALS])

    def lose_the_leader(self):
        self._agent.hello["ready"] = False
        self._agent.refuse(503, "unavailable")

    def leave(self):
        self._agent.hello["ready"] = False
        self._agent.refuse(503, "leaving")

    def fill_up(self):
        self._agent.refuse(429, "busy", SHARED_OUT)

    def doubt(self):
        others = self._rng.sample(ROUTES[len(RENEWALS):], 4)
        self._agent.refuse(504, "unknown", others + self._rng.choice([[], list(RENEWALS)]))
        self._agent.applies_unknown = self._rng.random() < 0.7

    def answer_in_part(self):
        self._agent.omissions = itertools.cycle(
            self._rng.choice([[True, False], [True] * 4 + [False]])
        )


_FAULTS = [method for name, method in vars(Faults).items() if not name.startswith("_")]


class History:
    """All is drawn in advance, so two clients meet the same faults at the same times."""

    def __init__(self, world, seed):
        self._world, self._rng = world, random.Random(seed)
        rng = self._rng
        world.start(agents=rng.choice([1, 2, 2, 3, 3]))
        world.notifies_anchor = seed % 2 == 0
        world.table.is_portable = rng.random() < 0.9
        world.table.orders_writes = rng.random() < 0.8
        world.table.promise_max_ms = rng.choice([59_000, 59_000, 9000, 4000])
        world.table.revoked_outcome = rng.choice(["ok", "not-held"])
        for agent in world.agents:
            agent.peer["local"] = rng.random() < 0.4
            agent.hello["caller"] = "user:app" if agent.peer["local"] else "cert:app"
            agent.hello |= {"scopes": rng.choice([[""], ["a", "b"]])} if rng.random() < 0.9 else {}
        world.calm_from = world.now
        self._faults = 0
        at = rng.uniform(0, 8000)
        while at < _STORM_MS:
            at += self._plan_fault(at) * rng.choice([0.3, 1, 1]) + rng.choice([0, 500, 9000])
        for number in range(rng.randint(3, 8)):
            ttl_ms = rng.choice(_LEASES_MS)
            self._plan_lock(f"a{number}", ttl_ms, rng.uniform(0, _STORM_MS), is_varied=True)
        if rng.random() < 0.35:
            ttl_ms, at = rng.choice(_LEASES_MS[4:]), rng.uniform(0, 5000)
            for number in range(20):
                self._plan_lock(f"b{number}", ttl_ms, at, is_varied=False)
        for number in range(rng.randint(0, 4)):
            op = rng.choice(["get", "revoke"])
            world.later(rng.uniform(0, _STORM_MS), lambda a=(op, f"c{number}"): world.call(*a))
        if rng.random() < 0.15 and "core-close" in world.features:
            world.later(rng.uniform(0, _STORM_MS), world.close)

    def play(self):
        world, end = self._world, self._world.now + _STORM_MS
        world.run(_STORM_MS + 30_000, until=lambda: world.now > end and not self._faults)
        world.run(max(world.calm_from - world.now, 0) + 8000)
        for key in world.acquires:
            self._release(key)
        world.run(8000)

    def _plan_fault(self, at):
        world, rng = self._world, self._rng
        duration_ms = rng.choice([50, 400, 1500, 4000, 4000, 12_000, 25_000]) * rng.uniform(0.7, 1)
        everyone = range(len(world.agents))
        victims = rng.choice([everyone, rng.sample(everyone, rng.choice(everyone) or 1)])
        plans = [(number, rng.choice(_FAULTS), random.Random(rng.random())) for number in victims]

        def begin():
            self._faults, world.calm_from = self._faults + 1, math.inf
            for number, fault, details in plans:
                fault(Faults(world, number, details, duration_ms))

        def end():
            self._faults -= 1
            for number in victims:
                world.agents[number].heal()
            if not self._faults:
                world.calm_from = max(world.now, world.delayed_until)

        world.later(at, begin)
        world.later(at + duration_ms, end)
        return duration_ms

    def _plan_lock(self, key, ttl_ms, at, is_varied):
        world, rng, table = self._world, self._rng, self._world.table
        use_ms = min(
            rng.choice([30, 5000, 40_000, 90_000] if is_varied else [25_000, 90_000]), 20 * ttl_ms
        )
        wait_ms = rng.choice(_WAITS_MS) if is_varied else None
        options = [
            ("hold", {"hold_ms": rng.choice([ttl_ms // 2, 7000])}),
            ("manual", {"renew": False}),
        ]
        feature, option = rng.choice(options + [("", {})] * (4 if is_varied else 40))
        option = option if feature in world.features else {}
        if is_varied and rng.random() < 0.4:
            table.busy.add(key)
            world.later(
                min(at + rng.choice([100, 2000, 20_000]), _STORM_MS), lambda: table.free(key)
            )
        world.later(at, lambda: world.acquire(key, ttl_ms, wait_ms, **option))
        world.later(at + use_ms * rng.uniform(0.5, 1), lambda: self._release(key))
        for number in range(rng.choice([0, 0, 1, 4] if is_varied else [0, 0, 0, 1])):
            when = at + rng.uniform(0, use_ms)
            world.later(when, lambda value=f"{key}={number}": self._write(key, value))
        if rng.random() < (0.3 if is_varied else 0.1):
            blow = rng.choice([table.revoke, table.revoke, table.lose, table.displace])
            hits_anchor = not is_varied and rng.random() < 0.3
            world.later(at + rng.uniform(0, use_ms), lambda: self._strike(blow, key, hits_anchor))

    def _release(self, key):
        lock = self._world.acquires[key]
        # A result may be on its way within this instant.
        if lock.is_open or key in self._world.locks:
            self._world.step()
        if lock.is_open or key in self._world.locks:
            self._world.call("release", key)

    def _write(self, key, value):
        if key in self._world.locks:
            self._world.call("write", key, value=value)

    def _strike(self, blow, key, hits_anchor):
        table = self._world.table
        for grant in list(table.grants.values()):
            is_hit = grant.key.startswith(ANCHOR) if hits_anchor else grant.key == key
            if is_hit and grant.is_portable and not grant.must_release:
                blow(grant)


def _last_agent(world, time):
    """That has confirmed a lock by then."""
    routes = ("acquire", *RENEWALS)
    replies = [
        each for each in world.sent(*routes) if each.status == 200 and each.answered_at <= time
    ]
    return max(replies, key=lambda each: each.answered_at, default=None)


def _compare(world, reference, seed):
    """The reference gets half of each promise, so that the phase of renewals cannot decide."""
    lost = [
        lock
        for lock in world.acquires.values()
        if lock.stopped_at != math.inf and not lock.is_ordered_to_stop
        if lock.event.get("renew", True) and lock.event["ttl_ms"] >= _COMPARED_PROMISE_MIN_MS
    ]
    if not lost:
        return
    other = VirtualWorld(reference, is_judged=False)
    history = History(other, seed)
    other.table.promise_share = 0.5
    history.play()
    for lock in lost:
        twin = other.acquires[lock.key]
        promised_at = lock.valid_until - min(lock.event["ttl_ms"], world.table.promise_max_ms)
        ours, theirs = _last_agent(world, promised_at + 20), _last_agent(other, promised_at + 20)
        is_alike = twin.token and twin.ended_at <= lock.ended_at + 20 and ours and theirs
        is_kept = min(twin.stopped_at, twin.released_at) > lock.valid_until
        is_worse = is_alike and is_kept and ours.agent == theirs.agent
        expect(not is_worse, f"section 3: the reference has kept {lock}, lost at {lock.stopped_at}")


def check_history(adapter, seed, reference=None, trace=None):
    """How the client breaks the contract in this history, or None."""
    world = None
    try:
        world = VirtualWorld(adapter)
        world.trace = trace
        History(world, seed).play()
        if reference is not None:
            _compare(world, reference, seed)
    except Broken as complaint:
        return f"seed {seed}, at {world and world.now} ms: {complaint}"
    except LookupError as error:
        return f"seed {seed}: the history could not go on: {error!r}"
