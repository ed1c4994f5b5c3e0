"""HTTP and JSON on a non-blocking connection to an agent: see tools/http/openapi.yaml."""

from __future__ import annotations

import binascii
import contextlib
import json
import re
import selectors
import socket
from typing import TYPE_CHECKING, Any, Dict, Optional, Union

from cachalot import _errors
from cachalot._loop import close_socket, now

if TYPE_CHECKING:
    from cachalot._transport import Agent

Json = Dict[str, Any]

_HEAD_BYTES_MAX = 65536
_STATUS_LINE = re.compile(rb"http/1\.[01] (\d{3})")
_CONTENT_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)")
_ERRORS: dict[str, type[_errors.Error]] = {
    "held": _errors.AlreadyHeld,
    "timed-out": _errors.NotGrantedInTime,
    "not-held": _errors.LockLost,
    "deadlock": _errors.Deadlock,
}


def text_field(name: str, data: Optional[bytes]) -> Json:
    """The field for bytes that need not be UTF-8."""
    if data is None:
        return {}
    try:
        return {name: data.decode()}
    except UnicodeDecodeError:
        encoded = binascii.b2a_base64(data, newline=False).decode()
        return {name: data.decode(errors="replace"), f"{name}_base64": encoded}


def read_bytes(body: Json, name: str) -> bytes:
    encoded = body.get(f"{name}_base64")
    return str(body.get(name, "")).encode() if encoded is None else binascii.a2b_base64(encoded)


def read_text(body: Json, name: str) -> str:
    return read_bytes(body, name).decode(errors="surrogateescape")


def read_values(grant: Json) -> list[bytes]:
    if "values_base64" in grant:
        return [binascii.a2b_base64(value) for value in grant["values_base64"]]
    return [value.encode() for value in grant.get("values", ())]


def to_duration(seconds: float) -> str:
    return f"{max(0, round(seconds * 1000))}ms"


class Message:
    """A request."""

    def __init__(self, route: str, data: bytes) -> None:
        self.route = route
        self.data = data
        # For its sender, who gets it back with the reply.
        self.context: Any = None


def post(route: str, body: Json) -> Message:
    content = json.dumps(body, separators=(",", ":"))
    head = f"POST /v1/{route} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
    return Message(route, f"{head}Content-Length: {len(content)}\r\n\r\n{content}".encode())


def get(route: str, **parameters: Union[None, bytes, str, int]) -> Message:
    def quote(value: Union[bytes, str, int]) -> str:
        data = value if isinstance(value, bytes) else str(value).encode()
        return re.sub(rb"[^\w.~-]", lambda match: b"%%%02X" % match[0][0], data).decode()

    given = {name: value for name, value in parameters.items() if value is not None}
    query = "&".join(f"{name}={quote(value)}" for name, value in given.items())
    target = f"/v1/{route}?{query}" if query else f"/v1/{route}"
    return Message(route, f"GET {target} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())


class Reply:
    """An agent's answer, or the reason why there is none. Then `status` is 0."""

    def __init__(self, agent: Agent, status: int, body: Json) -> None:
        self.agent = agent
        self.status = status
        self.body = body
        self.outcome = "ok" if status == 200 else str(body.get("outcome", "invalid"))
        # What it answers, and when that was sent. None: the connection was idle.
        self.message: Optional[Message] = None
        self.sent_at = 0.0

    @staticmethod
    def failure(agent: Agent, outcome: str, text: str, *, is_unknown: bool = False) -> Reply:
        effect = "unknown" if is_unknown else "refused"
        return Reply(agent, 0, {"outcome": outcome, "effect": effect, "text": text})

    @property
    def is_transient(self) -> bool:
        """Whether a retry, here or at another agent, may succeed."""
        return self.status in (0, 408, 429) or self.status >= 500

    @property
    def is_unknown(self) -> bool:
        """Whether the request may have taken effect although it failed."""
        return self.body.get("effect") == "unknown"

    @property
    def text(self) -> str:
        text = read_text(self.body, "text") or self.outcome
        holder = self.body.get("holder")
        if isinstance(holder, dict):
            owner = read_text(holder, "owner")
            text += f": held by {read_text(holder, 'name')}" + (owner and f" (owner {owner})")
        return text

    def error(self) -> _errors.Error:
        return _ERRORS.get(self.outcome, _errors.Error)(self.text)


class Connection:
    """Has at most one request in flight. A local one closes itself only after the agent has."""

    def __init__(self, agent: Agent, stream: socket.socket) -> None:
        self.agent = agent
        self.socket = stream
        self.pending: Optional[Message] = None
        self._sent_at = 0.0
        self._output = b""
        self._input = bytearray()
        # Nothing more can be sent or understood. It waits for the agent to close it.
        self._is_spent = False
        self._is_half_closed = False

    @property
    def is_open(self) -> bool:
        return self.socket.fileno() >= 0

    @property
    def is_idle(self) -> bool:
        is_usable = self.is_open and not self._is_spent and not self._is_half_closed
        return is_usable and self.pending is None

    @property
    def interest(self) -> int:
        return selectors.EVENT_READ | (selectors.EVENT_WRITE if self._output else 0)

    def send(self, message: Message) -> None:
        """The next advance() writes it."""
        self.pending, self._sent_at, self._output = message, now(), message.data

    def advance(self) -> Optional[Reply]:
        """Does the I/O that is possible without waiting."""
        try:
            self._write()
            while True:
                data = self.socket.recv(65536)
                if not data:
                    raise ConnectionResetError("the agent closed the connection")
                if not self._is_spent:
                    self._input += data
                    reply = self._parse()
                    if reply is not None:
                        return reply
        except OSError as error:
            if self.agent.would_block(error):
                return None
            self.close()
            return self._answer(self.agent.explain(error, was_sent=self.pending is not None))

    def half_close(self) -> None:
        """Withdraws the request. An answer that is on its way can still be read."""
        self._is_half_closed = True
        with contextlib.suppress(OSError):
            socket.socket.shutdown(self.socket, socket.SHUT_WR)  # TLS must go on reading.

    def close(self) -> None:
        close_socket(self.socket)

    def _write(self) -> None:
        try:
            while self._output:
                self._output = self._output[self.agent.write(self.socket, self._output):]
        except OSError as error:
            # What the agent sent before it closed the connection says why it did.
            if not self.agent.would_block(error):
                self._output = b""

    def _parse(self) -> Optional[Reply]:
        head_size = self._input.find(b"\r\n\r\n", 0, _HEAD_BYTES_MAX)
        if head_size < 0:
            return self._reject() if len(self._input) >= _HEAD_BYTES_MAX else None
        head = bytes(self._input[:head_size]).lower()
        status, length = _STATUS_LINE.match(head), _CONTENT_LENGTH.search(head)
        if status is None or length is None or self.pending is None:
            return self._reject()
        content = head_size + 4
        if len(self._input) < content + int(length[1]):
            return None
        try:
            body = json.loads(self._input[content:])
        except ValueError:
            return self._reject()
        if not isinstance(body, dict):
            return self._reject()
        self._is_spent = b"\r\nconnection: close" in head or bool(self._output)
        return self._answer(Reply(self.agent, int(status[1]), body))

    def _reject(self) -> Reply:
        self._is_spent = True
        text = f"the answer is not Cachalot's HTTP: {bytes(self._input[:40])!r}"
        was_sent = self.pending is not None
        return self._answer(Reply.failure(self.agent, "garbled", text, is_unknown=was_sent))

    def _answer(self, reply: Reply) -> Reply:
        reply.message, reply.sent_at = self.pending, self._sent_at
        self.pending, self._output = None, b""
        self._input.clear()
        if self._is_spent and not self.agent.is_local:
            self.close()
        return reply
