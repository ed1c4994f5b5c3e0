"""A proxy that delays, drops, closes and replays. It passes bytes, but no descriptor."""

import base64
import contextlib
import socket
import threading
import time

from tests.conformance.rules import await_true


def _connect(address):
    if address.startswith("/"):
        stream = socket.socket(socket.AF_UNIX)
        stream.connect(address)
        return stream
    host, port = address.split(":")
    return socket.create_connection((host, int(port)))


def _shut(stream):
    with contextlib.suppress(OSError):
        stream.shutdown(socket.SHUT_RDWR)


def _start(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


class Pair:
    """A client's connection, and the one to the agent."""

    def __init__(self, client, agent):
        self.client, self.agent = client, agent
        self.requests = b""
        # The requests that have not been passed on.
        self.withheld = b""
        self.is_open = True
        self.passes_requests = self.passes_replies = True
        self.replies = 0

    def deliver(self):
        """Passes on what was withheld, and waits for an answer."""
        before = self.replies
        self.agent.sendall(self.withheld)
        await_true("the agent answers a late request", lambda: self.replies > before)


class Relay:
    def __init__(self, agent, path=None, at=("127.0.0.1", 0)):
        self._agent = agent
        if path:
            self._listener = socket.create_server(path, family=socket.AF_UNIX)
        else:
            self._listener = socket.create_server(at)
        self.address = path or "%s:%d" % self._listener.getsockname()
        self.pairs = []
        self.is_down = False
        self.refusals = self.most_open = 0
        # Before a new connection carries anything.
        self.delay_s = 0
        self._trap = None
        self._sprung = []
        _start(self._accept)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        _shut(self._listener)
        self._listener.close()
        for pair in self.pairs:
            for stream in (pair.client, pair.agent):
                _shut(stream)
                stream.close()

    def cut(self):
        """Closes all connections, on both sides."""
        for pair in list(self.pairs):
            _shut(pair.client)
            _shut(pair.agent)

    def silence(self):
        """The present connections stay open, and carry nothing more."""
        for pair in list(self.pairs):
            pair.passes_requests = pair.passes_replies = False

    def trap(self, marker, passes_request):
        """The next request that has `marker`, or its base64, gets no reply, nor any after it."""
        self._trap = (marker.encode(), base64.b64encode(marker.encode())), passes_request

    def await_trapped(self):
        await_true("the client sends the request", lambda: self._sprung)
        return self._sprung.pop()

    def disconnect_client(self, pair):
        """The agent's side stays open."""
        pair.passes_requests = pair.passes_replies = False
        _shut(pair.client)

    def replay(self, requests):
        """Sends a copy on a new connection, and waits for an answer."""
        pair = Pair(socket.socket(), _connect(self._agent))
        pair.withheld, pair.passes_replies, pair.is_open = requests, False, False
        self.pairs.append(pair)
        _start(self._pass_replies, pair)
        pair.deliver()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                _start(self._pass_requests, self._listener.accept()[0])

    def _pass_requests(self, client):
        time.sleep(self.delay_s)
        try:
            if self.is_down:
                raise ConnectionRefusedError
            pair = Pair(client, _connect(self._agent))
        except OSError:
            self.refusals += 1
            return client.close()
        self.pairs.append(pair)
        self.most_open = max(self.most_open, sum(each.is_open for each in self.pairs))
        _start(self._pass_replies, pair)
        with contextlib.suppress(OSError):
            while data := client.recv(65536):
                self._take_request(pair, data)
        pair.is_open = False
        if pair.passes_requests:
            _shut(pair.agent)

    def _take_request(self, pair, data):
        pair.requests += data
        is_trapped = self._trap is not None and any(each in data for each in self._trap[0])
        if is_trapped:
            pair.passes_requests, pair.passes_replies, self._trap = self._trap[1], False, None
        if pair.passes_requests:
            pair.agent.sendall(data)
        else:
            pair.withheld += data
        if is_trapped:
            pair.passes_requests = False
            self._sprung.append(pair)

    def _pass_replies(self, pair):
        with contextlib.suppress(OSError):
            while data := pair.agent.recv(65536):
                pair.replies += 1
                if pair.passes_replies:
                    pair.client.sendall(data)
        if pair.passes_replies:
            _shut(pair.client)
