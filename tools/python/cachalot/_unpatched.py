"""Threads and system calls as they are without the patches of gevent and eventlet.

Renewal needs a thread of the kernel: a greenlet stands still while any other one blocks in C.
"""

from __future__ import annotations

import importlib
import sys
from typing import Any


def _original(module: str, name: str) -> Any:
    if "gevent.monkey" in sys.modules and hasattr(importlib.import_module(module), name):
        return sys.modules["gevent.monkey"].get_original(module, name)
    if "eventlet.patcher" in sys.modules:
        return getattr(sys.modules["eventlet.patcher"].original(module), name, None)
    return getattr(importlib.import_module(module), name, None)


start_thread = _original("_thread", "start_new_thread")
allocate_lock = _original("_thread", "allocate_lock")
# Nobody patches the module in C.
socket: Any = importlib.import_module("_socket")
select = _original("select", "select")
# Windows has none, but its select() takes any descriptor.
poll: Any = None if sys.platform == "win32" else _original("select", "poll")
