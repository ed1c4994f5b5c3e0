"""Agents on other machines, verified by the rules of io/secure/certificates.cc."""

from __future__ import annotations

import errno
import os
import selectors
import socket
import ssl
from typing import Any, NamedTuple, Optional

from cachalot import _x509
from cachalot._errors import Error
from cachalot._http import Reply
from cachalot._loop import Future, close_socket, in_thread, now, open_socket, pause
from cachalot._transport import Agent, Untrusted

# How long a connection waits for fresh addresses and files if older ones are at hand.
_REFRESH_PATIENCE = 0.05
# The kernel breaks a connection whose peer is gone after about 5 s.
_TCP_OPTIONS = {
    socket.TCP_NODELAY: 1,
    socket.TCP_KEEPIDLE: 2,
    socket.TCP_KEEPINTVL: 1,
    socket.TCP_USER_TIMEOUT: 5000,  # type: ignore[attr-defined]
}


class _Trust(NamedTuple):
    context: ssl.SSLContext
    revoked: set[_x509.Serial]


class Credentials:
    """The certificate files of a client. They are read again when they have changed."""

    def __init__(self, cert: str, key: str, ca: str, crl: str) -> None:
        self._cert, self._key, self._ca, self._crl = cert, key, ca, crl
        self._loaded: Optional[tuple[object, _Trust]] = None

    def load(self) -> _Trust:
        files = [file for file in (self._cert, self._key, self._ca, self._crl) if file]
        try:
            version = [(each.st_ino, each.st_ctime_ns) for each in map(os.stat, files)]
            if self._loaded is None or self._loaded[0] != version:
                self._loaded = version, self._read()
        except (OSError, ValueError, IndexError) as error:
            # Files that are being replaced may not match for a moment.
            if self._loaded is None:
                raise Untrusted(f"cannot use {', '.join(files)}: {error}") from None
        return self._loaded[1]

    def _read(self) -> _Trust:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        context.set_alpn_protocols(["http/1.1"])
        # A certificate names a member, not a host, and the authority need not be a root.
        context.check_hostname = False
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        context.load_verify_locations(self._ca)
        context.load_cert_chain(self._cert, self._key, password=b"")
        if not self._crl:
            return _Trust(context, set())
        # OpenSSL's own check fails once a list has expired.
        with open(self._crl, encoding="utf-8") as file:
            lists = _x509.from_pem(file.read(), "X509 CRL")
        if not lists:
            raise ValueError(f"{self._crl} has no revocation list")
        return _Trust(context, {serial for each in lists for serial in _x509.revoked_by(each)})


class _Route(NamedTuple):
    addresses: list[tuple[socket.AddressFamily, Any]]
    trust: _Trust


class RemoteAgent(Agent):
    is_local = False

    def __init__(self, name: str, credentials: Credentials) -> None:
        host, _, port = name.rpartition(":")
        if not port.isdecimal() or not 0 < int(port) < 65536:
            raise Error(f"the agent {name} is neither a socket path nor HOST:PORT")
        self.name = name
        self._host, self._port = host.strip("[]") or "localhost", int(port)
        self._credentials = credentials
        self._route: Optional[_Route] = None
        self._lookup: Optional[tuple[int, Future[_Route]]] = None
        self._failures = 0

    async def open(self, until: float) -> socket.socket:
        route = await self._find_route(until)
        for left in range(len(route.addresses), 1, -1):
            try:
                return await self._open(route, now() + (until - now()) / left)
            except OSError:
                pass
        return await self._open(route, until)

    def write(self, stream: socket.socket, data: bytes) -> int:
        return stream.send(data)

    def would_block(self, error: OSError) -> bool:
        return isinstance(error, (ssl.SSLWantReadError, ssl.SSLWantWriteError, BlockingIOError))

    def explain(self, error: OSError, *, was_sent: bool) -> Reply:
        reason = str(getattr(error, "reason", ""))
        if isinstance(error, ssl.SSLCertVerificationError):
            error = Untrusted(f"its certificate is not accepted: {error.verify_message}")
        elif "ALERT" in reason and ("CERTIFICATE" in reason or "UNKNOWN_CA" in reason):
            error = Untrusted(f"it refuses the client's certificate: {reason}")
        return super().explain(error, was_sent=was_sent)

    def _look_up(self) -> _Route:
        trust = self._credentials.load()
        found = socket.getaddrinfo(self._host, self._port, type=socket.SOCK_STREAM)
        return _Route([(family, address) for family, _, _, _, address in found], trust)

    async def _find_route(self, until: float) -> _Route:
        """No renewal may wait for a name server or a disk."""
        if self._lookup is None or self._lookup[0] != os.getpid():
            self._lookup = os.getpid(), in_thread(self._look_up)
        lookup = self._lookup[1]
        if self._route is not None:
            until = min(until, now() + _REFRESH_PATIENCE)
        while not lookup.is_done and now() < until:
            # Only the task that began the lookup is woken by it.
            await pause(min(until, now() + _REFRESH_PATIENCE / 5))
        if lookup.is_done:
            self._lookup = None
            try:
                self._route = lookup.get()
            except OSError:
                if self._route is None:
                    raise
        if self._route is None:
            raise TimeoutError("its address was not resolved in time")
        return self._route

    async def _open(self, route: _Route, until: float) -> socket.socket:
        family, address = route.addresses[self._failures % len(route.addresses)]
        stream = open_socket(lambda: socket.socket(family))
        try:
            await _connect(stream, address, until)
            context = route.trust.context
            stream = open_socket(lambda: context.wrap_socket(stream, do_handshake_on_connect=False))
            assert isinstance(stream, ssl.SSLSocket)
            await _shake_hands(stream, until)
            _check_agent(stream, route.trust)
            return stream
        except BaseException:
            self._failures += 1
            close_socket(stream)
            raise


async def _wait(stream: socket.socket, events: int, until: float) -> None:
    if now() >= until:
        raise TimeoutError("no answer")
    await pause(until, {stream: events})


async def _connect(stream: socket.socket, address: Any, until: float) -> None:
    stream.setblocking(False)
    stream.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option, value in _TCP_OPTIONS.items():
        stream.setsockopt(socket.IPPROTO_TCP, option, value)
    while (code := stream.connect_ex(address)) not in (0, errno.EISCONN):
        if code not in (errno.EINPROGRESS, errno.EALREADY, errno.EAGAIN):
            raise OSError(code, os.strerror(code))
        await _wait(stream, selectors.EVENT_WRITE, until)


async def _shake_hands(stream: ssl.SSLSocket, until: float) -> None:
    while True:
        try:
            return stream.do_handshake()
        except ssl.SSLWantReadError:
            await _wait(stream, selectors.EVENT_READ, until)
        except ssl.SSLWantWriteError:
            await _wait(stream, selectors.EVENT_WRITE, until)


def _check_agent(stream: ssl.SSLSocket, trust: _Trust) -> None:
    # To OpenSSL, a certificate without extended key usages is good for every purpose.
    usages = _x509.usages_of(stream.getpeercert(binary_form=True) or b"")
    if not usages >= {_x509.SERVER_AUTH, _x509.CLIENT_AUTH}:
        raise Untrusted("its certificate is not a member's, which has serverAuth and clientAuth")
    if trust.revoked and any(_x509.serial_of(each) in trust.revoked for each in _chain_of(stream)):
        raise Untrusted("its certificate is revoked, or its authority is")


def _chain_of(stream: Any) -> list[bytes]:
    # Python 3.13 makes this method public.
    chain = "".join(each.public_bytes() for each in stream._sslobj.get_verified_chain())
    return _x509.from_pem(chain, "CERTIFICATE")
