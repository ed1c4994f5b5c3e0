"""A detached lock, in the format of contract.md, section 7."""

from __future__ import annotations

import base64
import json

from cachalot import _arguments
from cachalot._lease import Lease
from cachalot._wire import Json, read_text

_PREFIX = "cachalot1."
# Above that of 16 keys in which every byte is escaped.
_LENGTH_MAX = 200_000
_CLAIM_FIELDS = ("key", "key_base64", "mode", "also", "owner", "owner_base64", "delay")
_WHO_FIELDS = ("secret", "first_caller")


def _pick(fields: Json, names: tuple[str, ...]) -> Json:
    return {name: fields[name] for name in names if name in fields}


def _decode(text: str) -> Json:
    if not text.startswith(_PREFIX) or len(text) > _LENGTH_MAX:
        raise ValueError
    encoded = text[len(_PREFIX):]
    fields: Json = json.loads(base64.urlsafe_b64decode(encoded + "=" * (-len(encoded) % 4)))
    first = _pick(fields, (*_CLAIM_FIELDS, *_WHO_FIELDS))
    for each in [first] + first.pop("also", []):
        for name, value in each.items():
            if name not in ("permits", "takes") or not isinstance(value, int):
                str.encode(value)  # Raises unless it is text.
    return fields


class Ticket:
    def __init__(self, text: str) -> None:
        try:
            fields = _decode(text.strip())
            self.claim = _pick(fields, _CLAIM_FIELDS)
            self.who = _pick(fields, _WHO_FIELDS)
            self.token = str(_arguments.to_token(str(fields["token"])))
            self.keys = [read_text(each, "key") for each in (fields, *fields.get("also", ()))]
            if not all(self.keys):
                raise ValueError
        except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
            raise ValueError("this is not a ticket; pass the result of detach()") from None

    @staticmethod
    def of(lease: Lease) -> str:
        fields = _pick(lease.claim, _CLAIM_FIELDS) | lease.who | {"token": lease.token}
        text = json.dumps(fields, separators=(",", ":"))
        return _PREFIX + base64.urlsafe_b64encode(text.encode()).decode().rstrip("=")
