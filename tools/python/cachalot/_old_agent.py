"""Carries the requests of a link to an agent of 0.9.1, which serves one at a time on a connection.

Such an agent frees a lock when the local connection that has acquired or renewed it is closed. So
the connections for renewals last as long as the link, and that of a grant until its release.
"""

from __future__ import annotations

import collections
import functools
import re
from typing import Callable, NamedTuple, Optional, Union

from cachalot._connection import Connection, Deliver, encode
from cachalot._unpatched import socket
from cachalot._wire import OK, Json, Reply

Dial = Callable[[Callable[[Union[Connection, OSError]], None]], None]

_UPKEEP = ("renew", "check", "release", "status")
_READS = ("lock", "locks", "waiters", "events", "members", "status")
_UPKEEP_CONNECTIONS_MAX = 8
_IDLE_CONNECTIONS_MAX = 8
_DIALS_MAX = 4


class _Exchange(NamedTuple):
    route: str
    body: Json
    on_reply: Callable[[Reply], None]

    def encode(self) -> bytes:
        if self.route not in _READS:
            content = encode(self.body)
            head = f"POST /v1/{self.route} HTTP/1.1\r\nHost: localhost\r\n"
            return f"{head}Content-Length: {len(content)}\r\n\r\n{content}".encode()
        query = b"&".join(
            b"%b=%b" % (name.encode(), re.sub(rb"\W", _percent_encode, str(value).encode()))
            for name, value in self.body.items()
        )
        return b"GET /v1/%b?%b HTTP/1.1\r\nHost: localhost\r\n\r\n" % (self.route.encode(), query)


def _percent_encode(match: re.Match[bytes]) -> bytes:
    return b"%%%02X" % match[0][0]


class _Pool:
    def __init__(self) -> None:
        self.idle: list[Connection] = []
        self.queue: collections.deque[_Exchange] = collections.deque()
        self.size = self.dials = 0


class OldAgent:
    def __init__(self, first: Connection, is_local: bool, dial: Dial, deliver: Deliver) -> None:
        self._is_local = is_local
        self._dial = dial
        self._deliver = deliver
        self._upkeep, self._others = _Pool(), _Pool()
        self._pools: dict[Connection, _Pool] = {}
        self._open: dict[Connection, _Exchange] = {}
        self._grants: dict[str, Connection] = {}
        self._withdrawn: set[Connection] = set()
        self._add(self._upkeep, first)

    @property
    def connections(self) -> list[Connection]:
        return list(self._pools)

    def send(self, requests: list[Json]) -> None:
        for request in requests:
            route, body = request["route"], request["body"]
            on_reply = functools.partial(self._deliver, request["id"])
            if route == "hello":
                status = _Exchange("status", {}, functools.partial(_to_hello, on_reply))
                self._upkeep.queue.appendleft(status)
            elif route == "renew-many":
                self._renew_each(body, on_reply)
            elif route == "cancel":
                self._withdraw(body["idempotency_key"])
                on_reply(OK)
            elif route == "withdraw":
                on_reply(OK)
            elif route == "detach":
                text = "this agent cannot detach a lock; upgrade it"
                on_reply(Reply(400, {"outcome": "invalid", "text": text}))
            else:
                pool = self._upkeep if route in _UPKEEP else self._others
                pool.queue.append(_Exchange(route, body, on_reply))
        self._dispatch()

    def on_readable(self, connection: Connection) -> None:
        try:
            connection.read()
            reply = connection.take_response()
            if reply is not None:
                self._on_reply(connection, reply)
        except OSError as error:
            self._drop(connection)
            exchange = self._open.pop(connection, None)
            if not self._pools:
                raise
            if exchange is not None:
                exchange.on_reply(Reply.failure("unknown", str(error), is_unknown=True))
        self._dispatch()

    def _on_reply(self, connection: Connection, reply: Reply) -> None:
        exchange = self._open.pop(connection, None)
        if exchange is None:
            return
        if exchange.route == "acquire" and reply.status == 200 and self._is_local:
            self._grants[reply.body["token"]] = connection
        else:
            self._recycle(connection)
        if exchange.route == "release" and not reply.is_transient:
            self._recycle(self._grants.pop(exchange.body["token"], None))
        exchange.on_reply(reply)

    def _renew_each(self, body: Json, on_reply: Callable[[Reply], None]) -> None:
        locks = body["locks"]
        results: dict[int, Json] = {}

        def on_result(place: int, reply: Reply) -> None:
            results[place] = reply.body
            if len(results) == len(locks):
                on_reply(Reply(200, {"locks": [results[each] for each in range(len(locks))]}))

        binding = {"release_on_disconnect": body["release_on_disconnect"]}
        for place, lock in enumerate(locks):
            route, fields = ("renew", lock | binding) if "ttl" in lock else ("check", lock)
            self._upkeep.queue.append(_Exchange(route, fields, functools.partial(on_result, place)))

    def _withdraw(self, idempotency_key: str) -> None:
        for exchange in list(self._others.queue):
            if exchange.body.get("idempotency_key") == idempotency_key:
                self._others.queue.remove(exchange)
                exchange.on_reply(Reply.failure("withdrawn", ""))
        for connection, exchange in self._open.items():
            if exchange.body.get("idempotency_key") == idempotency_key:
                # A grant that is on its way can still be read.
                connection.shut_down(socket.SHUT_WR)
                self._withdrawn.add(connection)

    def _dispatch(self) -> None:
        for pool in (self._upkeep, self._others):
            while pool.queue and pool.idle:
                connection, exchange = pool.idle.pop(), pool.queue.popleft()
                self._open[connection] = exchange
                connection.write(exchange.encode())
            room = _UPKEEP_CONNECTIONS_MAX - pool.size if pool is self._upkeep else _DIALS_MAX
            while pool.dials < min(len(pool.queue), room, _DIALS_MAX):
                pool.dials += 1
                self._dial(functools.partial(self._on_dialed, pool))

    def _on_dialed(self, pool: _Pool, result: Union[Connection, OSError]) -> None:
        pool.dials -= 1
        if isinstance(result, Connection):
            self._add(pool, result)
        elif pool.queue:
            pool.queue.popleft().on_reply(Reply.failure("unavailable", f"cannot connect: {result}"))
        self._dispatch()

    def _add(self, pool: _Pool, connection: Connection) -> None:
        self._pools[connection] = pool
        pool.size += 1
        pool.idle.append(connection)

    def _recycle(self, connection: Optional[Connection]) -> None:
        if connection is None or (pool := self._pools.get(connection)) is None:
            return
        if connection in self._withdrawn or len(pool.idle) >= _IDLE_CONNECTIONS_MAX:
            self._drop(connection)
        else:
            pool.idle.append(connection)

    def _drop(self, connection: Connection) -> None:
        pool = self._pools.pop(connection)
        pool.size -= 1
        if connection in pool.idle:
            pool.idle.remove(connection)
        self._withdrawn.discard(connection)
        connection.socket.close()


def _to_hello(on_reply: Callable[[Reply], None], reply: Reply) -> None:
    is_ready = all(reply.body.get(each) for each in ("joined", "has_leader", "has_session"))
    on_reply(Reply(reply.status, reply.body | {"ready": is_ready}))
