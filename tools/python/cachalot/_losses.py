"""Reports the loss of a client's lock: in the log, and to the holder's callback."""

from __future__ import annotations

import collections
import functools
import sys
import weakref
from typing import Callable, Iterable

import cachalot
from cachalot import _unpatched
from cachalot._aside import Aside
from cachalot._future import Future
from cachalot._lease import EXPIRED, Lease
from cachalot._library import logger
from cachalot._wire import OK, read_text

# For how long the end of a block, or of the process, waits for the log.
LOG_PATIENCE = 1.0
_NAMES_MAX = 20


def key_of(lease: Lease) -> str:
    return read_text(lease.name, "key")


def name_all(keys: Iterable[str]) -> str:
    """For one line of the log."""
    names = [repr(key) for key in keys]
    more = f" and {len(names) - _NAMES_MAX} more" if len(names) > _NAMES_MAX else ""
    return ", ".join(names[:_NAMES_MAX]) + more


def log_loss(lease: Lease, reason: str) -> None:
    if reason == EXPIRED and lease.lease_end >= lease.renew_until and not lease.is_cut_short:
        reason = "expired at the end of hold_at_most"
    logger.warning(
        "the lock %r is lost (%s); stop the work that it protects, since another client may get it",
        key_of(lease),
        reason,
    )


def call_at_loss(held: cachalot.Lock, on_loss: Callable[[cachalot.Lock], object]) -> None:
    # A Lock that the application drops must still be released.
    reference, aside = weakref.ref(held), Aside()

    def call(lock: cachalot.Lock) -> None:
        try:
            on_loss(lock)
        except Exception:
            logger.exception("on_loss of the lock %r has failed", lock.key)

    def start() -> None:
        if (lock := reference()) is not None:
            aside.run(functools.partial(call, lock))

    held.lost._listen(start)


class LossLog:
    """Logs for the driver's thread. One thread serves any number of losses, and then ends."""

    def __init__(self) -> None:
        self._lines: collections.deque[Callable[[], object]] = collections.deque()
        self._writing = _unpatched.allocate_lock()
        self._aside = Aside()

    @property
    def is_idle(self) -> bool:
        return not self._lines and not self._writing.locked()

    def add(self, lease: Lease, reason: str) -> None:
        self._append(functools.partial(log_loss, lease, reason))

    def flush(self, future: Future) -> None:
        """Sets `future` when all earlier losses are in the log."""
        if self.is_idle:
            future.set(OK)
        else:
            self._append(functools.partial(future.set, OK))

    def _append(self, line: Callable[[], object]) -> None:
        self._lines.append(line)
        if self._writing.acquire(False):
            self._aside.run(self._write)

    def _write(self) -> None:
        while True:
            while self._lines:
                try:
                    self._lines.popleft()()
                except Exception as error:
                    # It comes from a handler of the log, so it is not logged.
                    sys.__excepthook__(type(error), error, error.__traceback__)
            self._writing.release()
            if not (self._lines and self._writing.acquire(False)):
                return
