"""lead() for asyncio. It is imported at its first use, because asyncio is slow to import."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Awaitable, Callable, Optional

import cachalot
from cachalot._driver import CLOSE_PATIENCE
from cachalot._errors import Error
from cachalot._lead import RETRY_PAUSE, Candidacy
from cachalot._signal import Signal
from cachalot._term import Term

Work = Callable[["cachalot.Lock", asyncio.Event], Awaitable[object]]


class _Stop(asyncio.Event):
    """Follows a Signal. is_set() is right even if the event loop has been blocked."""

    def __init__(self, signal: Signal) -> None:
        super().__init__()
        self._signal = signal
        loop = asyncio.get_running_loop()

        def wake() -> None:
            with contextlib.suppress(RuntimeError):  # The event loop is closed.
                loop.call_soon_threadsafe(self.set)

        signal._listen(wake)

    def is_set(self) -> bool:
        return super().is_set() or self._signal.is_set()


async def lead(candidacy: Candidacy, work: Work) -> None:
    while not candidacy.ended.is_set():
        try:
            held = await candidacy.client.lock_async(candidacy.key, **candidacy.options)
        except Error as failure:
            candidacy.on_campaign_failed(failure)
            await candidacy.ended.wait_async(RETRY_PAUSE)
            continue
        term = candidacy.new_term(held)
        # In a task of its own, because a cancellation could leave a step running in a thread.
        serving = asyncio.ensure_future(_serve(term, held, work))
        cancellation = None
        while not serving.done():
            try:
                await asyncio.wait([serving])
            except asyncio.CancelledError as error:
                cancellation = error
                candidacy.ended.set()
                term.stop.is_set()
        await term.driver.wait_async(term.end(), CLOSE_PATIENCE)
        problem = asyncio.CancelledError() if serving.cancelled() else serving.result()
        was_stopped = candidacy.ended.is_set() or term.trouble is not None
        if isinstance(problem, asyncio.CancelledError) and was_stopped:
            problem = None
        goes_on = candidacy.goes_on_after(term, problem)
        if cancellation is not None:
            raise cancellation
        if not goes_on:
            return
        if term.trouble is None:
            await candidacy.ended.wait_async(RETRY_PAUSE)


async def _serve(term: Term, held: cachalot.Lock, work: Work) -> Optional[Exception]:
    try:
        if term.begin():
            try:
                await work(held, _Stop(term.stop))
            except Exception as error:
                return error
        return None
    finally:
        term.end()
