"""How the agent of cachalot.testing reads a request, and which ones it refuses."""

from __future__ import annotations

from cachalot._wire import Json, Reply, read_bytes

_DEMAND = "key mode permits takes"
_WHO = "secret first_caller"
_LOCK = f"key token {_WHO}"
_ROUTES = {
    "hello": "",
    "members": "",
    "acquire": f"{_DEMAND} {_WHO} also idempotency_key ttl release_on_disconnect wait owner"
    " holding delay",
    "cancel": f"{_DEMAND} {_WHO} also idempotency_key",
    "renew": f"{_LOCK} ttl release_on_disconnect new_secret",
    "renew-many": f"{_WHO} locks release_on_disconnect",
    "notices": f"{_WHO} wait",
    "release": f"{_LOCK} heir lost",
    "detach": _LOCK,
    "value": f"{_LOCK} value stays",
    "verify": "key token",
    "revoke": "key token reason",
    "lock": "key events",
    "locks": "prefix",
    "events": "key prefix cursor wait",
    "withdraw": "id",
}
_LISTS = {"also": _DEMAND, "locks": "key token ttl"}
_SIZES = {
    "key": (1, 1024), "prefix": (0, 1024), "owner": (0, 64), "heir": (0, 64), "value": (0, 4096),
    "reason": (1, 256),
}


class Refusal(Exception):
    def __init__(self, outcome: str, text: str, **fields: object) -> None:
        body: dict[str, object] = {"outcome": outcome, "effect": "refused", "text": text, **fields}
        self.reply = Reply(400 if outcome == "invalid" else 409, body)


def require(condition: object, text: str) -> None:
    if not condition:
        raise Refusal("invalid", text)


def ok(**fields: object) -> Reply:
    return Reply(200, {"outcome": "ok", **fields})


def seconds(body: Json, name: str, default: float = 0) -> float:
    text = body.get(name)
    return default if text is None else int(text[:-2]) / 1000 if "ms" in text else int(text[:-1])


def check_request(route: str, body: Json) -> None:
    require(route in _ROUTES, f'the test double has no route "{route}"; use a real agent')
    _check_fields(body, _ROUTES[route])


def _check_fields(body: Json, known: str) -> None:
    for field in body:
        name = field.removesuffix("_base64")
        require(name in known.split(), f'the test double has no field "{field}"; use a real agent')
        if name in _SIZES:
            least, most = _SIZES[name]
            size = len(read_bytes(body, name))
            require(least <= size <= most, f'"{name}" must have {least} to {most} bytes')
        for item in body[field] if name in _LISTS else ():
            _check_fields(item, _LISTS[name])
    require(0.1 <= seconds(body, "ttl", 1) <= 24 * 3600, '"ttl" must be from 100ms to 24h')
