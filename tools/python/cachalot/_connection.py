"""A connection to an agent, and the upgrade of HTTP to a stream of JSON lines."""

from __future__ import annotations

import contextlib
import json
import re
from typing import Any, Callable, Optional, Protocol

from cachalot._unpatched import socket
from cachalot._wire import Json, Reply

Deliver = Callable[[int, Reply], None]

_HEAD_BYTES_MAX = 65536
_BODY_BYTES_MAX = 64 << 20
_STATUS_LINE = re.compile(rb"http/1\.[01] (\d{3})")
_CONTENT_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)")
_UPGRADE = (
    b"GET /v1/stream HTTP/1.1\r\nHost: localhost\r\n"
    b"Connection: Upgrade\r\nUpgrade: cachalot-json\r\n\r\n"
)
# A host such as uWSGI may not ignore SIGPIPE.
_NO_SIGNAL = getattr(socket, "MSG_NOSIGNAL", 0)

encode = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode
# json.loads() takes as long to find the encoding and the spaces as to read a reply.
_decode = json.JSONDecoder().raw_decode


class Untrusted(OSError):
    """One side does not accept the other, and a retry will not change that."""


# What the use of a connection raises.
FAILURES = OSError, ValueError, LookupError, TypeError, AttributeError


def as_problem(error: BaseException) -> OSError:
    if isinstance(error, OSError):
        return error
    return ConnectionError(f"its answer is malformed: {error!r}")


def is_raised_here(error: BaseException) -> bool:
    """False if it comes from a signal handler of the application, such as a TimeoutError."""
    trace = error.__traceback__
    while trace is not None and trace.tb_next is not None:
        trace = trace.tb_next
    module = "" if trace is None else str(trace.tb_frame.f_globals.get("__name__"))
    return module.partition(".")[0] in ("cachalot", "json", "ssl")


class Connection:
    """Its methods raise OSError. They block only until the socket is made non-blocking."""

    def __init__(self, stream: Any) -> None:
        self.socket = stream
        self.input = bytearray()
        self.output = bytearray()

    def write(self, data: bytes) -> None:
        self.output += data
        self.flush()

    def flush(self) -> None:
        try:
            while self.output:
                del self.output[:self.socket.send(self.output, _NO_SIGNAL)]
        except BlockingIOError:
            pass
        except OSError as error:
            if not is_raised_here(error):
                raise
            # The next read tells why.
            self.output.clear()

    def read(self) -> None:
        """Adds what has arrived to `input`."""
        self.input += self._receive()

    def shut_down(self, how: int = socket.SHUT_RDWR) -> None:
        """Unlike a close, this is safe while another thread waits for the socket."""
        with contextlib.suppress(OSError):
            self.socket.shutdown(how)

    def take_response(self) -> Optional[Reply]:
        """Removes an HTTP response from `input`, if it is complete."""
        head_size = self.input.find(b"\r\n\r\n", 0, _HEAD_BYTES_MAX)
        if head_size < 0 and len(self.input) < _HEAD_BYTES_MAX:
            return None
        head = bytes(self.input[:max(head_size, 0)]).lower()
        status, length = _STATUS_LINE.match(head), _CONTENT_LENGTH.search(head)
        size = int(length[1]) if length else 0
        end = head_size + 4 + size
        if status is not None and len(self.input) < end and size <= _BODY_BYTES_MAX:
            return None
        with contextlib.suppress(ValueError):
            body = json.loads(self.input[head_size + 4:end] or b"{}")
            if status is not None and isinstance(body, dict):
                del self.input[:end]
                return Reply(int(status[1]), body)
        raise ConnectionError(f"the answer is not Cachalot's HTTP: {bytes(self.input[:40])!r}")

    def upgrade(self, lifeline: Optional[int]) -> None:
        """Blocks."""
        if lifeline is None:
            self.write(_UPGRADE)
        else:
            import array

            rights = socket.SOL_SOCKET, socket.SCM_RIGHTS, array.array("i", [lifeline])
            self.write(_UPGRADE[self.socket.sendmsg([_UPGRADE], [rights], _NO_SIGNAL):])
        while (reply := self.take_response()) is None:
            self.read()
        if reply.status != 101:
            raise ConnectionError(f"it answers {reply.status}: {reply.text}")

    def _receive(self) -> bytes:
        try:
            data: bytes = self.socket.recv(65536)
        except BlockingIOError:
            return b""
        if not data:
            raise ConnectionResetError("the agent closed the connection")
        return data


class Wire(Protocol):
    """What carries the requests of one link: a stream, or the agent of a test double."""

    def send(self, requests: list[Json]) -> None:
        ...


class Stream:
    """The requests of a turn leave in one write."""

    def __init__(self, connection: Connection, deliver: Deliver) -> None:
        self.connection = connection
        self._deliver = deliver

    def send(self, requests: list[Json]) -> None:
        # One call for all, because each call builds an encoder. Only a request begins with "id",
        # and a string cannot contain that text, since its quotes are escaped.
        lines = encode(requests)[1:-1].replace(',{"id":', '\n{"id":')
        self.connection.write(f"{lines}\n".encode())

    def on_readable(self) -> None:
        """Raises OSError if the link is of no more use."""
        connection = self.connection
        connection.read()
        end = connection.input.rfind(b"\n")
        if end < 0:
            if len(connection.input) > _BODY_BYTES_MAX:
                raise ConnectionError("the answer is too long")
            return
        text = "[%s]" % connection.input[:end].decode().replace("\n", ",")
        del connection.input[:end + 1]
        responses, size = _decode(text)
        if size != len(text):
            raise ValueError("a line has more than one value")
        for each in responses:
            self._deliver(each["id"], Reply(each["status"], each["body"]))
