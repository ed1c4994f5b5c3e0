"""Runs handlers of the log and callbacks for the driver, whose renewals they must not delay."""

from __future__ import annotations

import contextlib
import sys
from typing import Callable

from cachalot import _unpatched


class Aside:
    """Create it in a thread of the application.

    If gevent has patched `threading`, the code runs in a greenlet of that thread. A native thread
    that releases a patched mutex, such as that of the log, does not wake the greenlets that wait.
    """

    def __init__(self) -> None:
        monkey = sys.modules.get("gevent.monkey")
        is_patched = monkey is not None and monkey.is_module_patched("threading")
        self._loop = sys.modules["gevent"].get_hub().loop if is_patched else None

    def run(self, function: Callable[[], object]) -> None:
        if self._loop is not None:
            with contextlib.suppress(ValueError):  # The event loop is destroyed.
                self._loop.run_callback_threadsafe(sys.modules["gevent"].spawn, function)
                return
        try:
            _unpatched.start_thread(function, ())
        except RuntimeError:  # The process is at its limit of threads, or exits.
            function()
