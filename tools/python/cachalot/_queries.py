"""The calls of a client that need no lock. Each is a generator that yields queries, is sent the
bodies of their replies, and returns the result, so that threads and tasks can both run it."""

from __future__ import annotations

from typing import Generator, Optional, TypeVar, Union

from cachalot import _results
from cachalot._arguments import Duration, Text, to_bytes, to_key, to_seconds, to_token
from cachalot._calls import Call, Query
from cachalot._chooser import Handler
from cachalot._clock import Clock
from cachalot._driver import Driver
from cachalot._future import Future
from cachalot._results import Event, Holder, LockState, MemberInfo
from cachalot._timers import NEVER
from cachalot._wire import CLOSED, Json, read_bytes, text_field, to_duration

T = TypeVar("T")

_POLL_SECONDS = 30.0
# After the end of a watch, for the answer to its last poll.
_ANSWER_SECONDS = 10.0

Plan = Generator[Query, Json, T]


class _FirstRead(Query):
    """What a watch or an observer begins with. It outlasts an outage, but not a wrong address."""


class Asking:
    """A query on the driver's thread."""

    def __init__(self, driver: Driver, query: Query) -> None:
        self.future = Future()
        self._driver = driver
        self._query = query
        self._call: Optional[Call] = None

    def begin(self) -> None:
        def command() -> None:
            driver, query = self._driver, self._query
            answer: Handler = self.future.set
            if not query.is_wait:
                answer = driver.bounded_waits.add(self.future, has_effect=query.has_effect)
            holder = driver.holder
            self._call = holder.query(query, answer)
            if isinstance(query, _FirstRead) and not holder.chooser.was_reached:
                holder.timers.set(holder.timers.now + holder.timeout, self._fail_unless_reached)

        self._driver.post(command)

    def _fail_unless_reached(self) -> None:
        if self._call is not None and not self._driver.holder.chooser.was_reached:
            self._driver.holder.calls.give_up(self._call)

    def end(self) -> None:
        def command() -> None:
            if self._call is not None:
                self._driver.holder.calls.finish(self._call, CLOSED)

        # Also after a danger has ended the wait: a late revocation could hit the next holder.
        if self.future.reply is None or self.future.reply.status == 0:
            self._driver.post(command)


def await_ready(timeout: Optional[Duration]) -> Plan[None]:
    yield Query("hello", {}, NEVER if timeout is None else max(to_seconds(timeout), 0.1))


def verify(key: Text, token: Union[int, str]) -> Plan[None]:
    yield Query("verify", text_field("key", to_key(key)) | {"token": str(to_token(token))})


def revoke(key: Text, reason: Text, token: Union[None, int, str]) -> Plan[None]:
    body = text_field("key", to_key(key)) | text_field("reason", to_bytes(reason))
    if token is not None:
        body["token"] = str(to_token(token))
    # It is sent only once, so it first finds an agent that answers.
    yield Query("hello", {})
    yield Query("revoke", body)


def get(key: Text, events: bool, patience: Optional[float] = None) -> Plan[LockState]:
    body = text_field("key", to_key(key)) | {"events": bool(events)}
    return _results.to_state((yield Query("lock", body, patience)))


def locks(prefix: Text) -> Plan[list[Holder]]:
    found: list[Holder] = []
    after: Json = {}
    while True:
        page = yield Query("locks", text_field("prefix", to_key(prefix)) | after)
        found += _results.to_holders(page)
        if not page["more"]:
            return found
        last = page["locks"][-1]
        after = text_field("after", read_bytes(last, "key"))
        if "token" in last:
            after["after_token"] = last["token"]


def members() -> Plan[list[MemberInfo]]:
    return _results.to_members((yield Query("members", {})))


class Feed:
    """The position of a watch, which is valid at every agent."""

    def __init__(
        self, key: Text, prefix: bool, cursor: Optional[str], wait: Optional[Duration]
    ) -> None:
        self.cursor = cursor
        self.is_over = False
        self._key = to_key(key) or b""
        self._subject = text_field("prefix" if prefix else "key", self._key)
        self._clock = Clock()
        self._end = NEVER if wait is None else to_seconds(wait)

    def begin(self) -> Plan[None]:
        if self.cursor is None:
            body = yield _FirstRead("events", self._subject, self._end + _ANSWER_SECONDS)
            self.cursor = body["cursor"]

    def read(self) -> Plan[list[Event]]:
        left = max(0, self._end - self._clock.read())
        position = {"cursor": self.cursor, "wait": to_duration(min(left, _POLL_SECONDS))}
        body = yield Query("events", self._subject | position, left + _ANSWER_SECONDS)
        self.cursor = body["cursor"]
        self.is_over = self._clock.read() >= self._end
        if body["missed"]:
            return [Event("missed", self._key.decode(errors="surrogateescape"))]
        return _results.to_events(body)


def first_state(key: Text) -> Plan[LockState]:
    body = text_field("key", to_key(key)) | {"events": False}
    return _results.to_state((yield _FirstRead("lock", body, NEVER)))


def await_change(key: Text, cursor: str) -> Plan[LockState]:
    """The state of a lock after its next event, however long the cluster is unavailable."""
    feed = Feed(key, False, cursor, None)
    while not (yield from feed.read()):
        pass
    return (yield from get(key, False, NEVER))
