"""The fields of certificates and revocation lists (RFC 5280) that the module ssl hides."""

from __future__ import annotations

import binascii
import re
from typing import Iterator, NamedTuple

_INTEGER, _SEQUENCE, _VERSION, _EXTENSIONS = 0x02, 0x30, 0xA0, 0xA3
_EXTENDED_KEY_USAGE = bytes.fromhex("551d25")
SERVER_AUTH = bytes.fromhex("2b06010505070301")
CLIENT_AUTH = bytes.fromhex("2b06010505070302")


class Serial(NamedTuple):
    """Identifies a certificate."""

    issuer: bytes
    number: bytes


def _elements(data: bytes) -> list[tuple[int, bytes]]:
    """The tag and the content of each DER element in `data`."""
    elements = []
    at = 0
    while at < len(data):
        tag, size = data[at:at + 2]
        at += 2
        if size & 0x80:
            end = at + (size & 0x7F)
            size, at = int.from_bytes(data[at:end], "big"), end
        if at + size > len(data):
            raise ValueError("a DER element is truncated")
        elements.append((tag, data[at:at + size]))
        at += size
    return elements


def _signed_fields(der: bytes, version_tag: int) -> list[tuple[int, bytes]]:
    """The fields after the version, which is optional."""
    [(_, whole)] = _elements(der)
    (_, signed), _, _ = _elements(whole)
    fields = _elements(signed)
    return fields[1:] if fields and fields[0][0] == version_tag else fields


def from_pem(text: str, label: str) -> list[bytes]:
    blocks = re.findall(f"-----BEGIN {label}-----(.*?)-----END {label}-----", text, re.S)
    return [binascii.a2b_base64(block) for block in blocks]


def serial_of(certificate: bytes) -> Serial:
    (_, number), _, (_, issuer), *_ = _signed_fields(certificate, _VERSION)
    return Serial(issuer, number)


def subject_of(certificate: bytes) -> bytes:
    return _signed_fields(certificate, _VERSION)[4][1]


def issuer_of_list(revocation_list: bytes) -> bytes:
    return _signed_fields(revocation_list, _INTEGER)[1][1]


def usages_of(certificate: bytes) -> set[bytes]:
    for tag, content in _signed_fields(certificate, _VERSION):
        for _, extension in _elements(_elements(content)[0][1]) if tag == _EXTENSIONS else ():
            (_, name), *_, (_, value) = _elements(extension)
            if name == _EXTENDED_KEY_USAGE:
                return {usage for _, usage in _elements(_elements(value)[0][1])}
    return set()


def revoked_by(revocation_list: bytes) -> Iterator[Serial]:
    _, (_, issuer), *rest = _signed_fields(revocation_list, _INTEGER)
    for tag, entries in rest:
        for _, entry in _elements(entries) if tag == _SEQUENCE else ():
            yield Serial(issuer, _elements(entry)[0][1])
