"""The calls of a client that need no lock. Each checks its arguments in the caller's thread,
and returns what runs on the I/O thread."""

from __future__ import annotations

from typing import Any, Callable, Coroutine, Optional, TypeVar, Union

from cachalot import _http, _results
from cachalot._agents import Query
from cachalot._arguments import Duration, Text, to_bytes, to_seconds, to_token
from cachalot._errors import NotGrantedInTime, Unavailable
from cachalot._http import Json, Message
from cachalot._loop import NEVER, now, pause
from cachalot._results import Event, Holder, LockState, MemberInfo

T = TypeVar("T")
Plan = Callable[[Query[Any]], Coroutine[Any, Any, T]]

# A watch notices a stopped agent after this time and PATIENCE.
_POLL_SECONDS = 3.0
_READY_INTERVAL = 0.02
_ANSWER_MIN = 0.1


def _end_of(wait: Optional[Duration]) -> float:
    return NEVER if wait is None else now() + to_seconds(wait)


def _ask(message: Message, convert: Callable[[Json], T]) -> Plan[T]:
    async def run(query: Query[Any]) -> T:
        return convert(await query.ask(message))

    return run


def await_ready(timeout: Optional[Duration]) -> Plan[None]:
    until = _end_of(timeout)

    async def run(query: Query[Any]) -> None:
        try:
            while True:
                status = await query.ask(_http.get("status"), until=max(until, now() + _ANSWER_MIN))
                if status["has_session"]:
                    return
                if now() >= until:
                    raise Unavailable("; ".join(["the agent has no session", *status["problems"]]))
                await pause(now() + _READY_INTERVAL)
        except Unavailable as error:
            raise NotGrantedInTime(*error.args) from None

    return run


def verify(key: Text, token: Union[int, str]) -> Plan[None]:
    body = _http.text_field("key", to_bytes(key)) | {"token": str(to_token(token))}
    return _ask(_http.post("verify", body), lambda _: None)


def revoke(key: Text, reason: Text, token: Union[None, int, str]) -> Plan[None]:
    body = _http.text_field("key", to_bytes(key)) | _http.text_field("reason", to_bytes(reason))
    if token is not None:
        body["token"] = str(to_token(token))

    async def run(query: Query[Any]) -> None:
        # A repetition could hit the next holder. So it first finds an agent that answers.
        await query.ask(_http.get("status"))
        await query.ask(_http.post("revoke", body), repeats=False)

    return run


def get(key: Text, events: bool) -> Plan[LockState]:
    message = _http.get("lock", key=to_bytes(key), events="true" if events else None)
    return _ask(message, _results.to_state)


def locks(prefix: Text) -> Plan[list[Holder]]:
    beginning = to_bytes(prefix)

    async def run(query: Query[Any]) -> list[Holder]:
        found: list[Holder] = []
        after: Json = {}
        while True:
            page = await query.ask(_http.get("locks", prefix=beginning, **after))
            found += _results.to_holders(page)
            if not page["more"]:
                return found
            last = page["locks"][-1]
            after = {"after": _http.read_bytes(last, "key"), "after_token": last.get("token")}

    return run


def members() -> Plan[list[MemberInfo]]:
    return _ask(_http.get("members"), _results.to_members)


class Feed:
    """The position of a watch, which is valid at every agent."""

    def __init__(
        self, key: Text, prefix: bool, cursor: Optional[str], wait: Optional[Duration]
    ) -> None:
        self.cursor = cursor
        self._key = key
        self._subject = {"prefix" if prefix else "key": to_bytes(key)}
        self._end = _end_of(wait)
        self.is_over = False

    async def begin(self, query: Query[Any]) -> None:
        message = _http.get("events", **self._subject, wait="0s")
        self.cursor = (await query.ask(message))["cursor"]

    async def read(self, query: Query[Any]) -> list[Event]:
        wait = max(0, min(self._end - now(), _POLL_SECONDS))
        message = _http.get(
            "events", **self._subject, cursor=self.cursor, wait=_http.to_duration(wait)
        )
        body = await query.ask(message, until=self._end + query.timeout, wait=wait)
        self.cursor = body["cursor"]
        self.is_over = now() >= self._end
        if body["missed"]:
            key = to_bytes(self._key) or b""
            return [Event("missed", key.decode(errors="surrogateescape"))]
        return _results.to_events(body)


def await_change(key: Text, cursor: str) -> Plan[LockState]:
    """The state of a lock after its next event, however long the cluster is unavailable."""
    feed = Feed(key, False, cursor, None)

    async def run(query: Query[Any]) -> LockState:
        while not await feed.read(query):
            pass
        return _results.to_state(await query.ask(_http.get("lock", key=to_bytes(key)), until=NEVER))

    return run
