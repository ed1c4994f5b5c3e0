"""Checks who has signed a revocation list (contract.md, rule 6.2).

The module ssl verifies a list only during a handshake, for the issuer of the peer's certificate.
So this plays the first message of a TLS 1.2 server, which needs no key, with a made-up certificate
of that issuer. OpenSSL checks the list before it finds that the certificate is not signed.
"""

from __future__ import annotations

import contextlib
import os
import ssl
import tempfile
from typing import Any, Iterator

from cachalot import _x509

# Of X509_verify_cert(3) and X509_VERIFY_PARAM_set_flags(3).
_CERT_SIGNATURE_FAILURE = 7
_IGNORE_CRITICAL, _NO_CHECK_TIME = 0x10, 0x200000
_FLAGS = ssl.VERIFY_CRL_CHECK_LEAF | ssl.VERIFY_X509_PARTIAL_CHAIN
# Version, random, no session, ECDHE-RSA-AES128-GCM-SHA256, no compression, renegotiation_info.
_SERVER_HELLO = b"\x03\x03" + bytes(32) + bytes.fromhex("00 c02f 00 0005 ff01000100")


def _sized(size: int, data: bytes) -> bytes:
    return len(data).to_bytes(size, "big") + data


@contextlib.contextmanager
def _as_file(text: str) -> Iterator[str]:
    """In memory if possible, since a container may have no directory to write to."""
    with contextlib.ExitStack() as stack:
        if hasattr(os, "memfd_create") and os.path.isdir("/proc/self/fd"):
            descriptor = os.memfd_create("crl")
            stack.callback(os.close, descriptor)
            path = f"/proc/self/fd/{descriptor}"
        else:
            path = os.path.join(stack.enter_context(tempfile.TemporaryDirectory()), "crl.pem")
        with open(path, "w") as file:
            file.write(text)
        yield path


def is_signed_by(revocation_list: bytes, authority: bytes) -> bool:
    if _x509.issuer_of_list(revocation_list) != _x509.subject_of(authority):
        return False
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # The setters of ssl.SSLContext recurse without end once gevent has replaced that class.
    base: Any = vars(ssl)["_SSLContext"]
    context.check_hostname = False
    base.minimum_version.__set__(context, ssl.TLSVersion.TLSv1_2)
    base.verify_flags.__set__(context, int(_FLAGS) | _IGNORE_CRITICAL | _NO_CHECK_TIME)
    context.set_ciphers("ECDHE-RSA-AES128-GCM-SHA256")
    issuer, subject = _x509.make_up_chain(authority, revocation_list)
    context.load_verify_locations(cadata=issuer)
    pem = ssl.DER_cert_to_PEM_cert(revocation_list).replace("CERTIFICATE", "X509 CRL")
    with _as_file(pem) as path:
        context.load_verify_locations(path)
    hello, certificate = _sized(3, _SERVER_HELLO), _sized(3, _sized(3, _sized(3, subject)))
    incoming = ssl.MemoryBIO()
    incoming.write(b"\x16\x03\x03" + _sized(2, b"\x02" + hello + b"\x0b" + certificate))
    try:
        context.wrap_bio(incoming, ssl.MemoryBIO()).do_handshake()
    except ssl.SSLCertVerificationError as error:
        return error.verify_code == _CERT_SIGNATURE_FAILURE
    return False
