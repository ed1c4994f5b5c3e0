"""The JSON of requests and replies: see tools/agent/http/openapi.yaml."""

from __future__ import annotations

import binascii
import functools
import math
from typing import Any, Dict, NamedTuple, Optional

from cachalot import _errors

Json = Dict[str, Any]

_ERRORS: dict[str, type[_errors.Error]] = {
    "held": _errors.AlreadyHeld,
    "timed-out": _errors.NotGrantedInTime,
    "not-held": _errors.LockLost,
    "deadlock": _errors.Deadlock,
    "cancelled": _errors.Cancelled,
    "closed": _errors.Closed,
}


def text_field(name: str, data: Optional[bytes]) -> Json:
    """The field for bytes that need not be UTF-8."""
    if data is None:
        return {}
    try:
        return {name: data.decode()}
    except UnicodeDecodeError:
        return {f"{name}_base64": binascii.b2a_base64(data, newline=False).decode()}


def read_bytes(body: Json, name: str) -> bytes:
    encoded = body.get(f"{name}_base64")
    return str(body.get(name, "")).encode() if encoded is None else binascii.a2b_base64(encoded)


def read_text(body: Json, name: str) -> str:
    return read_bytes(body, name).decode(errors="surrogateescape")


def read_values(grant: Json) -> list[bytes]:
    if "values_base64" in grant:
        return [binascii.a2b_base64(value) for value in grant["values_base64"]]
    return [value.encode() for value in grant.get("values", ())]


def read_printable(body: Json, name: str) -> str:
    """For messages: another client's text must not forge a line of the log."""
    text = read_bytes(body, name).decode(errors="backslashreplace")
    return "".join(each if each.isprintable() else ascii(each)[1:-1] for each in text)


@functools.lru_cache(maxsize=64)
def to_duration(seconds: float) -> str:
    return f"{max(0, math.ceil(round(seconds * 1000, 3)))}ms"


class Reply(NamedTuple):
    """An agent's response, or with `status` 0 the reason why there is none."""

    status: int
    body: Json

    @staticmethod
    def failure(outcome: str, text: str, *, is_unknown: bool = False) -> Reply:
        effect = "unknown" if is_unknown else "refused"
        return Reply(0, {"outcome": outcome, "effect": effect, "text": text})

    @property
    def outcome(self) -> str:
        return "ok" if self.status == 200 else str(self.body.get("outcome", "invalid"))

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
        text = read_printable(self.body, "text") or self.outcome
        holder = self.body.get("holder")
        if isinstance(holder, dict):
            owner = read_printable(holder, "owner")
            text += f": held by {read_printable(holder, 'name')}" + (owner and f" (owner {owner})")
        return text

    def error(self) -> _errors.Error:
        if self.is_unknown and self.outcome == "closed":
            return _errors.ClosedInDoubt(self.text)
        if self.is_unknown:
            return _errors.OutcomeUnknown(self.text)
        if self.is_transient and self.outcome not in ("untrusted", "closed", "cancelled"):
            return _errors.Unavailable(self.text)
        return _ERRORS.get(self.outcome, _errors.Error)(self.text)


OK = Reply(200, {"outcome": "ok"})
CLOSED = Reply.failure("closed", "this client is closed")
DRAINING = Reply.failure(
    "closed",
    "this client is draining, or was closed by drain(); a drain grants further locks only to a "
    "holder, within the block of a held lock or with that lock in `holding`",
)
CANCELLED = Reply.failure("cancelled", "cancelled by the caller")
