"""The fields of certificates and revocation lists (RFC 5280) that the module ssl hides."""

from __future__ import annotations

import binascii
import re
from typing import Iterator, NamedTuple, Tuple

_INTEGER, _SEQUENCE, _VERSION, _EXTENSIONS = 0x02, 0x30, 0xA0, 0xA3
_EXTENDED_KEY_USAGE = bytes.fromhex("551d25")
_DISTRIBUTION_POINTS, _ISSUING_POINT = bytes.fromhex("551d1f"), bytes.fromhex("551d1c")
_BASIC_CONSTRAINTS = bytes.fromhex("551d13")
SERVER_AUTH = bytes.fromhex("2b06010505070301")
CLIENT_AUTH = bytes.fromhex("2b06010505070302")

# A tag and a content.
_Element = Tuple[int, bytes]


class Serial(NamedTuple):
    """Identifies a certificate."""

    issuer: bytes
    number: bytes


def _elements(data: bytes) -> list[_Element]:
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


def _signed_fields(der: bytes, version_tag: int) -> list[_Element]:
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


def _extension_of(fields: list[_Element], tag: int, name: bytes) -> list[_Element]:
    """The elements of an extension whose value is a sequence."""
    for _, content in filter(lambda field: field[0] == tag, fields):
        for _, extension in _elements(_elements(content)[0][1]):
            (_, found), *_, (_, value) = _elements(extension)
            if found == name:
                return _elements(_elements(value)[0][1])
    return []


def usages_of(certificate: bytes) -> set[bytes]:
    fields = _signed_fields(certificate, _VERSION)
    return {usage for _, usage in _extension_of(fields, _EXTENSIONS, _EXTENDED_KEY_USAGE)}


def revoked_by(revocation_list: bytes) -> Iterator[Serial]:
    _, (_, issuer), *rest = _signed_fields(revocation_list, _INTEGER)
    for tag, entries in rest:
        for _, entry in _elements(entries) if tag == _SEQUENCE else ():
            yield Serial(issuer, _elements(entry)[0][1])


def _encode(tag: int, *parts: bytes) -> bytes:
    content = b"".join(parts)
    size = len(content).to_bytes((len(content).bit_length() + 7) // 8 or 1, "big")
    return bytes([tag] if len(content) < 0x80 else [tag, 0x80 | len(size)]) + size + content


def _make_extension(name: bytes, *parts: bytes) -> bytes:
    return _encode(_SEQUENCE, _encode(0x06, name), _encode(0x04, _encode(_SEQUENCE, *parts)))


def make_up_chain(authority: bytes, revocation_list: bytes) -> tuple[bytes, bytes]:
    """Two unsigned certificates: the authority without its constraints, and one that it might have
    issued, in the scope of the list."""
    serial, _, issuer, validity, name, key, *_ = (
        _encode(*each) for each in _signed_fields(authority, _VERSION)
    )
    fields = _signed_fields(revocation_list, _INTEGER)
    algorithm, scope = _encode(*fields[0]), dict(_extension_of(fields, 0xA0, _ISSUING_POINT))
    is_authority = _make_extension(_BASIC_CONSTRAINTS, b"\x01\x01\xff")

    def make(serial: bytes, issuer: bytes, subject: bytes, extensions: list[bytes]) -> bytes:
        more = _encode(_EXTENSIONS, _encode(_SEQUENCE, *extensions))
        signed = _encode(_VERSION, b"\x02\x01\x02"), serial, algorithm, issuer, validity, subject
        return _encode(_SEQUENCE, _encode(_SEQUENCE, *signed, key, more), algorithm, b"\3\2\0\0")

    # RFC 5280, 5.2.5: the list's distribution point, and whether it has only authorities.
    extensions = [is_authority] if 0x82 in scope else []
    if 0xA0 in scope:
        point = _encode(_SEQUENCE, _encode(0xA0, scope[0xA0]))
        extensions.append(_make_extension(_DISTRIBUTION_POINTS, point))
    unlisted, nameless = _encode(_INTEGER, b"made up"), _encode(_SEQUENCE)
    return make(serial, issuer, name, [is_authority]), make(unlisted, name, nameless, extensions)
