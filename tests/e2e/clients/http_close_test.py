#!/usr/bin/env python3
"""An HTTP response that is owed arrives, whichever side closes first (RFC 9112, 9.6)."""

import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import sys
import tempfile
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.clients.durable_cluster import PROGRAM, Agent  # noqa: E402
from tests.released.survey import PATIENCE_S, await_true, free_address, output_of  # noqa: E402


def post(route, **fields):
    body = json.dumps(fields)
    head = f"POST /v1/{route} HTTP/1.1\r\nHost: a\r\nContent-Length: {len(body)}\r\n\r\n"
    return (head + body).encode()


def codes(responses):
    return [int(code) for code in re.findall(rb"^HTTP/1.1 (\d+)", responses, re.MULTILINE)]


def read_all(sock):
    return b"".join(iter(lambda: sock.recv(1 << 16), b""))


class LocalClient:
    def __init__(self, path):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(PATIENCE_S)
        self.sock.connect(path)

    def send(self, request):
        self.sock.sendall(request)

    def read_all(self):
        return read_all(self.sock)


class TlsClient:
    """Sends the end of its handshake together with its first request."""

    def __init__(self, address, context):
        host, _, port = address.rpartition(":")
        self.sock = socket.create_connection((host, int(port)), PATIENCE_S)
        self.arrived, self.sealed = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.is_notified = False
        self.tls = context.wrap_bio(self.arrived, self.sealed, server_hostname="a")
        while not self.has_shaken_hands():
            self.sock.sendall(self.sealed.read())
            received = self.sock.recv(1 << 16)
            assert received, "the agent has ended the handshake"
            self.arrived.write(received)

    def has_shaken_hands(self):
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.do_handshake()
            return True
        return False

    def send(self, request, close_notify=False):
        self.tls.write(request)
        if close_notify:
            with contextlib.suppress(ssl.SSLWantReadError):
                self.tls.unwrap()
        self.sock.sendall(self.sealed.read())

    def read_all(self):
        self.arrived.write(read_all(self.sock))
        plain = b""
        with contextlib.suppress(ssl.SSLWantReadError):
            with contextlib.suppress(ssl.SSLZeroReturnError):
                while part := self.tls.read(1 << 16):
                    plain += part
            self.is_notified = True
        return plain


class HttpCloseTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # The path of a socket must be short.
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/tmp")))
        for words in ["ca"], ["node", "a", "b", "c"], ["client", "app"]:
            output_of(PROGRAM, "cert", *words, "--dir", folder)
        cls.context = ssl.create_default_context(cafile=folder / "ca.pem")
        cls.context.load_cert_chain(folder / "app.pem", folder / "app.key")
        cls.clients = free_address()
        addresses = [free_address() for _ in range(3)]
        cls.agents = []
        for name, address in zip("abc", addresses):
            flags = ["--join", *addresses, "--founders", "a,b,c", "--data-dir", folder / name]
            flags += ["--cert", folder / f"{name}.pem", "--key", folder / f"{name}.key"]
            flags += ["--ca", folder / "ca.pem", "--await-init=false"]
            flags += ["--clients", cls.clients] if name == "a" else []
            agent = Agent(PROGRAM, folder, name, *flags, address=address)
            cls.agents.append(cls.enterClassContext(agent))
        cls.agent = cls.agents[0]

    def setUp(self):
        for agent in self.agents:
            agent.await_ready()

    def connect(self, kind):
        is_local = kind == "local"
        client = LocalClient(self.agent.socket) if is_local else TlsClient(
            self.clients, self.context)
        self.addCleanup(client.sock.close)
        return client

    def test_a_client_that_sends_a_large_body_reads_the_refusal(self):
        for kind in "local", "tls":
            with self.subTest(kind):
                client = self.connect(kind)
                client.send(post("value", key="k", token="1", value="x" * (16 << 20)))
                self.assertEqual(codes(client.read_all()), [413])

    def test_requests_before_a_half_close_are_answered(self):
        for kind in "local", "tls":
            with self.subTest(kind):
                client = self.connect(kind)
                client.send(b"".join(post("acquire", key=f"{kind}{n}", ttl=30) for n in range(3)))
                client.sock.shutdown(socket.SHUT_WR)
                self.assertEqual(codes(client.read_all()), [200] * 3)

    def test_a_request_before_close_notify_is_answered(self):
        client = self.connect("tls")
        client.send(post("acquire", key="notified", ttl=30), close_notify=True)
        self.assertEqual(codes(client.read_all()), [200])

    def test_responses_that_exceed_the_socket_buffer_survive_a_half_close(self):
        client = self.connect("local")
        client.send(b"GET /nothing HTTP/1.1\r\nHost: a\r\n\r\n" * 3000)
        client.sock.shutdown(socket.SHUT_WR)
        self.take_turns()
        self.assertEqual(codes(client.read_all()), [404] * 3000)

    def test_a_half_close_withdraws_a_wait(self):
        self.assertEqual(self.agent.post("acquire", key="held", ttl=60)["status"], 200)

        def waiters():
            return self.agent.ask("locks", "--prefix", "held")["locks"][0]["waiters"]

        for kind in "local", "tls":
            with self.subTest(kind):
                client = self.connect(kind)
                client.send(post("acquire", key="held", ttl=30, wait=300))
                await_true("a waiter", lambda: waiters() == 1)
                client.sock.shutdown(socket.SHUT_WR)
                await_true("no waiter", lambda: waiters() == 0)

    def test_a_tls_client_that_gives_up_is_granted_nothing(self):
        client = self.connect("tls")
        with contextlib.ExitStack() as stopped:
            for other in self.agents[1:]:
                other.process.send_signal(signal.SIGSTOP)
                stopped.callback(other.process.send_signal, signal.SIGCONT)
            client.send(post("acquire", key="abandoned", ttl=60))
            self.take_turns()
            client.sock.close()
            self.take_turns()
        grant = self.agent.post("acquire", key="abandoned", ttl=1, wait=30)
        self.assertEqual(grant["status"], 200, grant)

    def test_a_stopping_agent_completes_its_responses(self):
        reader, idler = self.list_many_locks("read"), self.connect("tls")
        idler.send(b"GET /v1/hello HTTP/1.1\r\nHost: a\r\n\r\n")
        self.stop_agent()
        listing = json.loads(reader.read_all().partition(b"\r\n\r\n")[2])
        self.assertEqual(len(listing["locks"]), 1000)
        self.assertEqual(codes(idler.read_all()), [200])
        self.assertTrue(idler.is_notified)

    def test_a_client_that_never_reads_does_not_keep_a_stopping_agent(self):
        self.list_many_locks("unread")
        self.stop_agent()
        self.assertEqual(self.agent.process.wait(PATIENCE_S), 0)

    def list_many_locks(self, prefix):
        """Returns a client whose response has begun, and exceeds the socket's buffer."""
        for first in range(0, 1000, 250):
            keys = (f"{prefix}{n:0240}" for n in range(first, first + 250))
            client = self.connect("local")
            client.send(b"".join(post("acquire", key=key, ttl=600) for key in keys))
            client.sock.shutdown(socket.SHUT_WR)
            self.assertEqual(codes(client.read_all()), [200] * 250)
        client = self.connect("local")
        request = f"GET /v1/locks?limit=1000&prefix={prefix} HTTP/1.1\r\nHost: a\r\n\r\n"
        client.send(request.encode())
        client.sock.recv(1, socket.MSG_PEEK)
        return client

    def stop_agent(self):
        self.take_turns()
        self.addCleanup(self.agent.restart, signal.SIGKILL)
        self.agent.process.terminate()
        await_true("the agent to stop listening", lambda: not os.path.exists(self.agent.socket))

    def take_turns(self):
        """Returns when the agent has handled what was sent to it before."""
        for _ in range(3):
            client = self.connect("local")
            client.send(b"GET /v1/hello HTTP/1.0\r\n\r\n")
            self.assertEqual(codes(client.read_all()), [200])


if __name__ == "__main__":
    unittest.main()
