"""Agents on other machines, verified by the rules of contract.md, section 6."""

from __future__ import annotations

import contextlib
import itertools
import os
import ssl
from typing import Any, NamedTuple, Optional

from cachalot import _x509
from cachalot._chooser import Target
from cachalot._connection import Connection, Untrusted
from cachalot._errors import Error
from cachalot._revocation import is_signed_by
from cachalot._transport import Agent, Dial
from cachalot._unpatched import socket, start_thread


class Files(NamedTuple):
    cert: str
    key: str
    ca: str
    crl: str

    def resolve(self) -> Files:
        """If `cert` is a folder, its files stand in for it and for those that are not set."""
        if not os.path.isdir(self.cert):
            return self
        names = "client.pem", "client.key", "ca.pem", "crl.pem"
        cert, key, ca, crl = (os.path.join(self.cert, name) for name in names)
        # A broken link is an error, and not the absence of a list.
        crl = crl if os.path.lexists(crl) else ""
        return Files(cert, self.key or key, self.ca or ca, self.crl or crl)


class _Trust(NamedTuple):
    context: ssl.SSLContext
    revoked: set[_x509.Serial]


def _read_pem(path: str, label: str) -> list[bytes]:
    with open(path, encoding="latin-1") as file:
        blocks = _x509.from_pem(file.read(), label)
    if not blocks:
        raise ValueError(f"{path} has no {'revocation list' if 'CRL' in label else 'certificate'}")
    return blocks


def _read_trust(files: Files) -> _Trust:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # The setters of ssl.SSLContext recurse without end once gevent has replaced that class.
    base: Any = vars(ssl)["_SSLContext"]
    # A certificate names a member, not a host, and the authority need not be a root.
    context.check_hostname = False
    base.verify_flags.__set__(context, ssl.VERIFY_X509_PARTIAL_CHAIN)
    base.minimum_version.__set__(context, ssl.TLSVersion.TLSv1_3)
    context.set_alpn_protocols(["http/1.1"])
    authorities = _read_pem(files.ca, "CERTIFICATE")
    context.load_verify_locations(cadata=b"".join(authorities))
    context.load_cert_chain(files.cert, files.key, password=b"")
    lists = _read_pem(files.crl, "X509 CRL") if files.crl else []
    if not all(any(is_signed_by(each, signer) for signer in authorities) for each in lists):
        raise ValueError(f"{files.crl} is not signed by an authority in {files.ca}")
    return _Trust(context, {serial for each in lists for serial in _x509.revoked_by(each)})


def _check_chain(tls: Any, revoked: set[_x509.Serial]) -> None:
    # Python 3.13 makes this method public.
    pem = "".join(each.public_bytes() for each in tls._sslobj.get_verified_chain())
    chain = _x509.from_pem(pem, "CERTIFICATE")
    # To OpenSSL, a certificate without extended key usages is good for every purpose.
    if not _x509.usages_of(chain[0]) >= {_x509.SERVER_AUTH, _x509.CLIENT_AUTH}:
        raise Untrusted("its certificate is not a member's, which has serverAuth and clientAuth")
    if any(_x509.serial_of(each) in revoked for each in chain):
        raise Untrusted("its certificate is revoked, or its authority is")


class Credentials:
    """The certificate files of a client. They are read again when they have changed."""

    def __init__(self, files: Files) -> None:
        self._files = files
        self._loaded: Optional[tuple[object, _Trust]] = None

    def load(self) -> _Trust:
        files = self._files.resolve()
        paths = [path for path in files if path]
        try:
            version = [(s.st_ino, s.st_ctime_ns, s.st_mtime_ns) for s in map(os.stat, paths)]
            if self._loaded is None or self._loaded[0] != version:
                self._loaded = version, _read_trust(files)
        except (OSError, ValueError, IndexError) as error:
            # Files that are being replaced may not match for a moment.
            if self._loaded is None:
                raise Untrusted(f"the client cannot use {', '.join(paths)}: {error}") from None
        return self._loaded[1]


class _TlsConnection(Connection):
    def __init__(self, stream: Any, context: ssl.SSLContext, host: str) -> None:
        super().__init__(stream)
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        # The module leaves out an IP address, unless that has a zone.
        name = host.partition("%")[0].rstrip(".")
        self.tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=name)

    def shake_hands(self) -> None:
        while True:
            try:
                return self.tls.do_handshake()
            except ssl.SSLWantReadError:
                pass
            except ssl.SSLCertVerificationError as error:
                why = error.verify_message
                raise Untrusted(f"its certificate is not accepted: {why}") from None
            finally:
                super().write(self._outgoing.read())
            self._incoming.write(self._receive())

    def write(self, data: bytes) -> None:
        # After a failure, the next read tells why.
        with contextlib.suppress(ssl.SSLError):
            self.tls.write(data)
        super().write(self._outgoing.read())

    def read(self) -> None:
        self._incoming.write(self._receive())
        try:
            while self._incoming.pending or self.tls.pending():
                data = self.tls.read(65536)
                if not data:
                    return  # The end of the connection follows.
                self.input += data
        except ssl.SSLWantReadError:
            pass
        except ssl.SSLError as error:
            if "ALERT" not in str(error.reason):
                raise
            raise Untrusted(f"it refuses the client's certificate: {error.reason}") from None


class RemoteAgent(Agent):
    def __init__(self, name: str, credentials: Credentials) -> None:
        host, _, port = name.rpartition(":")
        if not port.isdecimal() or not 0 < int(port) < 65536:
            raise Error(f"the agent {name} is neither a socket path nor HOST:PORT")
        self.name = name
        self._host, self._port = host.strip("[]") or "localhost", int(port)
        self._credentials = credentials
        self._addresses: list[Any] = []
        self._addresses_at_dial: list[Any] = []
        self._is_looking_up = False
        self._turns = itertools.count()

    def connect(self, dial: Dial) -> Connection:
        trust = self._credentials.load()
        addresses = self._addresses_at_dial = self._find_addresses()
        dial.addresses = len(addresses)
        dial.address = addresses[next(self._turns) % len(addresses)]
        family, _, _, _, address = dial.address
        stream = dial.open_socket(family, address)
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection = _TlsConnection(stream, trust.context, self._host)
        connection.shake_hands()
        _check_chain(connection.tls, trust.revoked)
        return connection

    def prepare(self) -> None:
        if not self._is_looking_up:
            self._is_looking_up = True
            try:
                start_thread(self._refresh, ())
            except (RuntimeError, MemoryError):  # No thread can be started.
                self._is_looking_up = False

    def recount(self) -> int:
        self.prepare()
        return len({*self._addresses, *self._addresses_at_dial})

    def target_of(self, dial: Dial) -> Target:
        if dial.address is None:
            return Target()
        family, *_, address = dial.address
        hosts = (each[0] for its_family, *_, each in self._addresses if its_family == family)
        return Target(address[0], tuple(hosts))

    def _find_addresses(self) -> list[Any]:
        """Known addresses serve at once, so that a slow name server costs no lock."""
        if not self._addresses:
            self._look_up()
        else:
            self.prepare()
        return self._addresses

    def _look_up(self) -> None:
        found = socket.getaddrinfo(self._host, self._port, 0, socket.SOCK_STREAM)
        # A name server may change their order each time.
        if sorted(found) != sorted(self._addresses):
            self._addresses = found

    def _refresh(self) -> None:
        try:
            with contextlib.suppress(OSError, UnicodeError):
                self._look_up()
        finally:
            self._is_looking_up = False
