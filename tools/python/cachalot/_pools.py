"""Finds the job for which a thread pool has lent the calling thread.

No pool has a public way to ask that, so this reads the job's future from the pool's own call.
"""

from __future__ import annotations

import sys
from types import CodeType, FrameType
from typing import Any, Optional


def _code_of_run(module: str, name: str) -> Optional[CodeType]:
    worker = getattr(sys.modules.get(module), name, None)
    return getattr(getattr(worker, "run", None), "__code__", None)


def current_job() -> Any:
    """Its future, or None outside the pools of concurrent.futures and AnyIO."""
    executor = _code_of_run("concurrent.futures.thread", "_WorkItem")
    anyio = _code_of_run("anyio._backends._asyncio", "WorkerThread")
    frame: Optional[FrameType] = sys._getframe() if executor or anyio else None
    while frame is not None:
        if frame.f_code is executor:
            return getattr(frame.f_locals.get("self"), "future", None)
        if frame.f_code is anyio:
            return frame.f_locals.get("future")
        frame = frame.f_back
    return None
