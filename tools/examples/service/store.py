"""A key-value store that checks fencing tokens. Usage: python3 store.py HOST:PORT

GET /NAME?token=T answers with the value, and PUT /NAME?token=T stores the request's body.
Both answer 409 if T is below the highest token that the store has seen for NAME.
"""

import contextlib
import http.server
import re
import sys
import threading


class Store:
    def __init__(self) -> None:
        self._mutex = threading.Lock()
        self._entries: dict[str, tuple[int, bytes]] = {}

    def call(self, name: str, token: int, new_value: bytes | None) -> bytes | None:
        """Writes `new_value` if there is one. Returns the value, or None for a stale token."""
        with self._mutex:
            highest, value = self._entries.get(name, (0, b""))
            if token < highest:
                return None
            if new_value is not None:
                value = new_value
            # A read raises the token too. Otherwise a former holder could still write
            # between its successor's read and write, and that update would be lost.
            self._entries[name] = token, value
            return value


class Handler(http.server.BaseHTTPRequestHandler):
    store = Store()

    def do_GET(self) -> None:
        self.serve(None)

    def do_PUT(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if "Transfer-Encoding" in self.headers or len(body) < length:
            self.answer(400, b"send the whole value, with a Content-Length\n")
        else:
            self.serve(body)

    def serve(self, new_value: bytes | None) -> None:
        target = re.fullmatch(r"/([\w-]+)\?token=(\d+)", self.path)
        if target is None:
            self.answer(400, b"the path must be /NAME?token=NUMBER\n")
        elif (value := self.store.call(target[1], int(target[2]), new_value)) is None:
            self.answer(409, b"the token is stale\n")
        else:
            self.answer(200, value)

    def answer(self, status: int, body: bytes) -> None:
        with contextlib.suppress(ConnectionError):  # The caller has given up.
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(body)


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    host, _, port = sys.argv[1].rpartition(":")
    Server((host, int(port)), Handler).serve_forever()
