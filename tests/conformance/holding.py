"""The ways in which a client can hold a lock. A rule about a held lock runs for each of them."""

import base64
import collections
import contextlib
import json
import os
import secrets

from tests.conformance.rules import HOUR, MINUTE, PATIENCE_S, await_true, expect, rule

# Short enough to wait for its end.
SHORT_MS = 3000
# An agent without a state directory promises no more than its session, whatever the lease.
# A lock is attached after about half a promise.
SHORT_SESSION, _LONG_SESSION = "6s", "1m"
# For a client that renews by the lease instead.
_SHARED_TTL_MS = 8000
# A client shares a lease from 16 locks.
_ATTACHED_COUNT = 17

Way = collections.namedtuple("Way", "title needs is_attached is_moved is_adopted")
WAYS = [
    Way("alone", (), False, False, False),
    Way("attached", ("shared-lease",), True, False, False),
    Way("moved", (), False, True, False),
    Way("moved with its shared lease", ("shared-lease",), True, True, False),
    Way("adopted", ("tickets",), False, False, True),
]


def lock_rule(name, *needs, kind="agents"):
    """The rule gets a function that takes the options of Holding, and returns one."""

    def register(check):
        for way in WAYS:
            is_plain = kind == "any" and way is WAYS[0]

            def in_one_way(world, way=way, make=PlainHolding if is_plain else Holding):
                check(world, lambda **options: make(world, way, **options))

            in_one_way.__name__ = f"{check.__name__} ({way.title})"
            both = ["adopted-work"] if way.is_adopted and "work" in needs else []
            rule(name, *needs, *way.needs, *both, kind=kind if is_plain else "agents")(in_one_way)
        return check

    return register


class PlainHolding:
    """A lock that is held alone, by a client or by a test double."""

    def __init__(self, world, _):
        self.client = world.client()
        self.lock = self.client.hold(world.key)


class Entry:
    """An agent in a client's list. It is out of reach until `open`, so a slow start skips none."""

    def __init__(self, world, agent, over_tls, has_relay=False):
        self._agent, self.relay = agent, None
        if over_tls or has_relay:
            self.relay = world.relay(agent, over_tls)
            self.address, self.relay.is_down = self.relay.address, True
        else:
            # A relay would not pass the descriptor of rule 1.6.
            self.address = f"{agent.socket}.{world.key}"

    def open(self):
        if self.relay is None:
            os.link(self._agent.socket, self.address)
        else:
            self.relay.is_down, self.relay.refusals = False, 0


class Holding:
    """A client that is seen to hold `world.key` in one way, at an agent of its own.

    `locks` has at least `count` locks by key, all held in that way; `lock` is the first.
    The client reaches `agent` through `relay` if it `has_relay`. With a `fallback`, "socket" or
    "tls", it lists the hub after that agent. `fields` are those of the adapter's acquire.
    """

    def __init__(
        self, world, way, *, count=1, has_relay=False, over_tls=False, fallback=None,
        session=_LONG_SESSION, flags=(), ttl_ms=HOUR, **fields,
    ):
        self._world, self.way = world, way
        session = SHORT_SESSION if way.is_attached else session
        self.agent = first = world.agent(join=world.hub, session=session, flags=flags)
        entries = [Entry(world, self.agent, over_tls, has_relay)]
        self.relay = entries[0].relay
        if fallback:
            entries.append(Entry(world, world.hub, over_tls=fallback == "tls"))
        if way.is_moved:
            first = world.agent(join=world.hub, session=session)
            entries.insert(0, Entry(world, first, over_tls, has_relay=True))
        entries[0].open()
        self.client = world.client(*(each.address for each in entries))

        count = max(count, _ATTACHED_COUNT * way.is_attached)
        keys = [world.key] + [f"{world.key}/{number}" for number in range(1, count)]
        request = self._adopt if way.is_adopted else self.client.request
        if way.is_attached and "renews-by-promise" not in self.client.features:
            ttl_ms = min(ttl_ms, _SHARED_TTL_MS)
        # Only locks with the same ttl share a lease.
        step_ms = 0 if way.is_attached else 1
        pending = [request(key, ttl_ms + n * step_ms, **fields) for n, key in enumerate(keys)]
        self.locks = {key: each.result() for key, each in zip(keys, pending)}
        self.lock = self.locks[world.key]
        self._await_way(first)
        if way.is_moved:
            entries[1].open()
            entries[0].relay.is_down = True
            entries[0].relay.cut()
            self._await_way(self.agent)
        if fallback:
            entries[-1].open()
        self._cursor = world.hub.state(world.key)["cursor"]

    def _adopt(self, key, ttl_ms, **fields):
        """The suite is the other process, at another agent."""
        hub, claim = self._world.hub, {"key": key, "secret": secrets.token_hex(16)}
        claim |= {"owner": fields.pop("owner")} if "owner" in fields else {}
        ticket = claim | {"token": hub.post("acquire", ttl="1h", **claim)["token"]}
        ticket["first_caller"] = hub.get("hello")["caller"]
        text = base64.urlsafe_b64encode(json.dumps(ticket).encode()).decode().rstrip("=")
        return self.client.send("adopt", ticket=f"cachalot1.{text}", ttl_ms=ttl_ms, **fields)

    def _await_way(self, agent):
        wanted = {(key, lock["token"], agent.name) for key, lock in self.locks.items()}

        def is_so():
            expect(self.client.is_valid(self.lock), "the client has lost its lock")
            if agent.used("client_attached_locks") != len(wanted) * self.way.is_attached:
                return False
            return {(e["key"], e["token"], e["holder"]) for e in self.holders()} == wanted

        await_true(f"the locks are {self.way.title}, at {agent.name}", is_so)

    def holders(self):
        """The present holders of its keys."""
        listed = self._world.hub.list(self._world.key)
        return [each for each in listed if each["key"] in self.locks]

    def events(self):
        """What a watcher has seen of the first lock, since it is held in that way."""
        events = self._world.hub.get("events", key=self._world.key, cursor=self._cursor)["events"]
        return " ".join(each["event"] for each in events if each.get("token") == self.lock["token"])

    def expect_end(self, *choices):
        """The lock ends, and a watcher sees one of these sequences of events."""
        hub, key = self._world.hub, self._world.key
        await_true("the lock ends", lambda: self.lock["token"] not in hub.tokens(key))
        events = self.events()
        expect(events in choices, f"a watcher sees {events!r}, and none of {choices}")

    def await_all_free(self):
        await_true("all its locks are free", lambda: not self.holders())

    @contextlib.contextmanager
    def freed_within_a_minute(self):
        """The block ends the client or its agent. An agent allows for the promises of others, so it
        may then keep the locks for a minute, but not for their leases."""

        def is_first_lease(holder):
            return _SHARED_TTL_MS < holder["remaining_ms"] <= MINUTE

        # The end of that lease would pass the check (rule 1.10).
        await_true("each lease is renewed", lambda: not any(map(is_first_lease, self.holders())))
        yield
        self._world.end_turn()
        await_true("all its locks are free", lambda: not self.holders(), 60 + PATIENCE_S)

    def release_all(self):
        for each in [self.client.send("release", lock=lock["id"]) for lock in self.locks.values()]:
            each.result("ok", "not-held")
