"""The seeded calls with which a test double is compared with an agent."""

import random
from collections.abc import Iterator
from typing import Any, NamedTuple, Optional

from tests.conformance.rules import HOUR, MINUTE

# A delay ends either before the next call or after the last one.
SHORT_DELAY_MS = 10
_MODES = ["exclusive", "protected-write", "shared", "concurrent-write", "concurrent-read", "null"]
# A client would share a lease from 16 locks.
_CLAIMS_MAX = 10
_WEIGHTS = {
    "acquire": 14, "release": 5, "write": 4, "get": 2, "cancel": 1, "list": 1, "verify": 1,
    "revoke": 1, "lose": 2, "detach": 1, "adopt": 2,
}


class Call(NamedTuple):
    """A request to an adapter. `lock` is the earlier acquire that it is about."""

    number: int
    op: str
    fields: dict[str, Any]
    lock: Optional["Call"] = None

    @property
    def keys(self) -> list[str]:
        return [self.fields["key"], *self.fields.get("also", ())]

    def __str__(self) -> str:
        subject = f" {self.lock.number}" if self.lock else ""
        return f"{self.number}: {self.op}{subject} {str(self.fields):.300}"


class Claims:
    """What has become of the acquires, by their numbers."""

    def __init__(self) -> None:
        self.waiting: dict[int, Call] = {}
        self.held: dict[int, Call] = {}
        self.detached: dict[int, Call] = {}
        # These also have the locks that have ended.
        self.granted: dict[int, Call] = {}
        self.tickets: dict[int, Call] = {}
        self.revoked: set[int] = set()

    def holders_of(self, key: str) -> list[Call]:
        return [each for each in (self.held | self.detached).values() if key in each.keys]

    def is_converted(self, lock: Call) -> bool:
        """An adoption may then fail, and its clean-up would race with the next call."""
        return any(each.fields["holding"] for key in lock.keys for each in self.holders_of(key))


class RandomCalls:
    """Each seed favours some features, so that their rare combinations occur."""

    def __init__(self, seed: int, prefix: str) -> None:
        self.seed, self.prefix = seed, prefix
        self._random = chance = random.Random(seed)
        # UTF-8 and UTF-16 order the last two differently.
        self._keys = [self.prefix + name for name in "a\uff42\U0001d41c"[:chance.randint(1, 3)]]
        self._modes = chance.choice([["exclusive"], ["exclusive", "shared", "shared"], _MODES])
        self._delay_ms = chance.choice([SHORT_DELAY_MS, MINUTE])
        self._odds = {
            name: chance.choice([0.05, 0.5]) for name in ("permits", "also", "holding", "delay")
        }

    def draw(self, claims: Claims, count: int) -> Iterator[Call]:
        """So many calls, and then those that end all claims. The caller updates `claims`."""
        number = 0
        while number < count:
            op, = self._random.choices(list(_WEIGHTS), list(_WEIGHTS.values()))
            if locks := self._subjects(op, claims):
                number += 1
                yield Call(number, op, self._fields(op, claims), self._random.choice(locks))
        for op, left in ("cancel", claims.waiting), ("release", claims.held):
            while left:
                number += 1
                yield Call(number, op, {}, next(iter(left.values())))

    def _subjects(self, op: str, claims: Claims) -> list[Optional[Call]]:
        """The locks that the call may be about; [None] if it needs none."""
        held = list(claims.held.values())
        valid = [each for each in held if each.number not in claims.revoked]
        return {
            "acquire": [None] * (len(held) + len(claims.waiting) < _CLAIMS_MAX),
            "release": held,
            "write": held,
            "cancel": list(claims.waiting.values()),
            "verify": list(claims.granted.values()),
            "lose": [each for each in valid if claims.holders_of(each.keys[0]) == [each]],
            "detach": valid,
            "adopt": [each for each in claims.tickets.values() if not claims.is_converted(each)],
        }.get(op, [None])

    def _fields(self, op: str, claims: Claims) -> dict[str, Any]:
        choice = self._random.choice
        if op == "acquire":
            return self._acquire(claims)
        if op == "release" and choice([False, True]):
            owners = [each.fields["owner"] for each in claims.waiting.values()]
            return {"heir": choice([*owners, "test", "nobody"])}
        if op == "write":
            value = choice(["", "u", "v", "é", "é" * 2049])
            return {"value": value, "stays": choice([False, True])}
        if op == "list":
            return {"prefix": self.prefix}
        return {"key": choice(self._keys)} if op in ("get", "verify", "revoke") else {}

    def _acquire(self, claims: Claims) -> dict[str, Any]:
        chance = self._random
        has = {name: chance.random() < odds for name, odds in self._odds.items()}
        # An owner tells which request an event is about. It is reused, which matters in a delay.
        others = claims.waiting | claims.held | claims.detached
        taken = {each.fields["owner"] for each in others.values()}
        owners = [name for n in range(len(taken) + 2) if (name := f"owner-{n}") not in taken]
        key, *more = chance.sample(self._keys, len(self._keys))
        fields = {
            "key": key, "owner": chance.choice(owners[:2]), "mode": chance.choice(self._modes),
            "ttl_ms": MINUTE, "wait_ms": chance.choice([0, HOUR, HOUR]), "holding": [],
        }
        if has["permits"]:
            fields |= {"mode": "exclusive", "permits": chance.choice([2, 3, 3])}
            fields["takes"] = chance.choice([1, 1, 2])
        if has["also"]:
            fields["also"] = more[:chance.randint(1, 2)]
        if has["holding"]:
            count = min(len(claims.held), chance.randint(1, 2))
            fields["holding"] = chance.sample(list(claims.held), count)
        if has["delay"]:
            fields["delay_ms"] = self._delay_ms
        return fields | (self._mistake(key) if chance.random() < 0.1 else {})

    def _mistake(self, key: str) -> dict[str, Any]:
        return self._random.choice([
            {"also": [key]},
            {"also": [f"{key}{number}" for number in range(16)]},
            {"key": ""},
            {"key": key + "é" * 512},
            {"mode": "shared", "permits": 2},
            {"permits": 2, "takes": 3},
            {"mode": "exclusive", "permits": 65_536},
            {"owner": "é" * 33},
            {"delay_ms": MINUTE + 1},
        ])
