"""Converts what Python programs pass to what the C functions take."""

from __future__ import annotations

import ctypes
import os
from datetime import timedelta
from typing import Dict, Iterable, List, Mapping, Optional, Sequence, Tuple, Union

Text = Union[str, bytes]
Path = Union[str, bytes, "os.PathLike[str]", "os.PathLike[bytes]"]
Duration = Union[float, timedelta]  # a number is seconds
Address = Union[str, Tuple[str, int]]


def to_key(text: Optional[Text]) -> Optional[bytes]:
    """A client's key may have any bytes."""
    if text is None:
        return None
    if not isinstance(text, (str, bytes)):
        raise TypeError(f"expected str or bytes, not {type(text).__name__}: {text!r}")
    return text.encode(errors="surrogateescape") if isinstance(text, str) else text


def to_bytes(text: Optional[Text]) -> Optional[bytes]:
    data = None if text is None else to_key(text)
    if data and b"\0" in data:
        raise ValueError("a string must not contain a zero byte")
    return data


def to_path(path: Optional[Path]) -> Optional[bytes]:
    if path is None:
        return None
    name = os.fsencode(path)
    # An earlier version may have created a directory that is called "~".
    return to_bytes(name if os.path.lexists(name) else os.path.expanduser(name))


def to_value(value: Union[Text, bytearray, memoryview]) -> bytes:
    return value.encode() if isinstance(value, str) else bytes(memoryview(value))


def to_address(address: Address) -> str:
    if not isinstance(address, tuple):
        return address
    host, port = address
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def to_list(items: Union[str, Iterable[str]]) -> List[str]:
    """A single string is a list with commas, as in the agent's options."""
    listed = items.split(",") if isinstance(items, str) else items
    stripped = [item.strip() if isinstance(item, str) else item for item in listed]
    return [item for item in stripped if item != ""]


def to_seeds(seeds: Union[Address, Iterable[Address]]) -> List[str]:
    if isinstance(seeds, str):
        return to_list(seeds)
    if isinstance(seeds, tuple) and len(seeds) == 2 and isinstance(seeds[1], int):
        return [to_address((seeds[0], seeds[1]))]
    return to_list(to_address(seed) for seed in seeds)  # type: ignore[arg-type]


def to_modes(keys: Union[None, Text, Iterable[Text], Mapping[str, str]]) -> Dict[Text, str]:
    """The mode of each key. Keys without one are exclusive."""
    if keys is None:
        return {}
    if isinstance(keys, Mapping):
        return {key: mode for key, mode in keys.items()}
    return dict.fromkeys([keys] if isinstance(keys, (str, bytes)) else keys, "exclusive")


def to_texts(texts: Sequence[Text]) -> ctypes.Array[ctypes.c_char_p]:
    if any(text is None for text in texts):
        raise TypeError("a list of strings must not contain None")
    return (ctypes.c_char_p * len(texts))(*[to_bytes(text) for text in texts])


def to_tokens(tokens: Sequence[int]) -> ctypes.Array[ctypes.c_uint64]:
    return (ctypes.c_uint64 * len(tokens))(*tokens)


def to_seconds(duration: Duration) -> float:
    if isinstance(duration, (str, bytes)):
        raise TypeError(f"a duration is a number of seconds or a timedelta, not {duration!r}")
    return duration.total_seconds() if isinstance(duration, timedelta) else float(duration)


def to_ms(duration: Optional[Duration]) -> int:
    """0 selects the library's default."""
    if duration is None:
        return 0
    seconds = to_seconds(duration)
    if not 0 <= seconds < 1e9:
        raise ValueError(f"{duration} is not a time in seconds")
    return max(1, round(seconds * 1000))


def to_wait_ms(duration: Optional[Duration]) -> int:
    if duration is None or to_seconds(duration) == float("inf"):
        return 0  # without a limit
    return -1 if to_seconds(duration) == 0 else to_ms(duration)


def to_count(count: int) -> int:
    if not 0 <= count < 2**16:
        raise ValueError(f"{count} permits: a lock has at most 65535")
    return count


def to_token(token: Union[int, str]) -> int:
    token = int(token)
    if not 0 < token < 2**63:
        raise ValueError(f"{token} is not a token")
    return token
