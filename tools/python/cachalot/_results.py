"""What can be read about locks without holding them. Times are seconds.

A key or label that is not UTF-8 has surrogate escapes, as a file name does.
"""

from __future__ import annotations

from typing import NamedTuple, Optional

from cachalot._wire import Json, read_bytes, read_text


class Holder(NamedTuple):
    """One grant of one lock."""

    key: str
    token: int
    # The name of the agent or member through which it is held.
    member: str
    owner: str
    # Empty for a semaphore, which has `permits` and `takes` instead.
    mode: str
    permits: int
    takes: int
    remaining: float
    waiters: int
    # The reason, if it was revoked and its holder has not released it yet.
    revoked: str


class Waiter(NamedTuple):
    member: str
    owner: str
    mode: str
    permits: int
    takes: int


class Event(NamedTuple):
    """Something that happened to a lock.

    `kind` is "granted", "wanted", "gave-up", "value-set", "revoked", "released", "lost",
    "expired", "session-ended" or "delay-ended". In a watch, "missed" stands for events that the
    cluster no longer has: read the locks again.
    """

    kind: str
    key: str
    token: Optional[int] = None
    member: str = ""
    owner: str = ""
    value: bytes = b""
    reason: str = ""


class LockState(NamedTuple):
    """One lock at one instant."""

    holders: list[Holder]
    # The next one first.
    waiters: list[Waiter]
    # There are more than 1000 holders or waiters.
    more: bool
    value: bytes
    events: list[Event]
    # A watch from here misses nothing.
    cursor: str


class MemberInfo(NamedTuple):
    name: str
    address: str
    state: str
    role: str


def _demand(body: Json) -> tuple[str, int, int]:
    return body.get("mode", ""), body.get("permits", 0), body.get("takes", 0)


def to_holders(body: Json) -> list[Holder]:
    return [
        Holder(
            read_text(lock, "key"),
            int(lock["token"]),
            read_text(lock, "holder"),
            read_text(lock, "owner"),
            *_demand(lock),
            remaining=lock["remaining_ms"] / 1000,
            waiters=lock["waiters"],
            revoked=read_text(lock, "revoked"),
        )
        for lock in body["locks"]
        if "token" in lock
    ]


def to_waiters(body: Json) -> list[Waiter]:
    return [
        Waiter(read_text(waiter, "waiter"), read_text(waiter, "owner"), *_demand(waiter))
        for waiter in body["waiters"]
    ]


def to_events(body: Json) -> list[Event]:
    return [
        Event(
            event["event"],
            read_text(event, "key"),
            int(event["token"]) if "token" in event else None,
            read_text(event, "member"),
            read_text(event, "owner"),
            read_bytes(event, "value"),
            read_text(event, "reason"),
        )
        for event in body.get("events", ())
    ]


def to_state(body: Json) -> LockState:
    value = read_bytes(body, "value")
    return LockState(
        to_holders(body), to_waiters(body), body["more"], value, to_events(body), body["cursor"]
    )


def to_members(body: Json) -> list[MemberInfo]:
    return [
        MemberInfo(read_text(member, "name"), member["address"], member["state"], member["role"])
        for member in body["members"]
    ]
