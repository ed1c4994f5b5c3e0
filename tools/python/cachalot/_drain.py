"""drain(): refuses new work, and closes the client or member after the last release."""

from __future__ import annotations

import abc
import contextlib
import functools
import sys
import threading
from typing import Callable, Iterable, Iterator, Optional

from cachalot import _losses, _unpatched, _watch
from cachalot._arguments import Duration, to_seconds
from cachalot._calls import Call
from cachalot._clock import Clock
from cachalot._driver import CLOSE_PATIENCE, Driver
from cachalot._future import Future
from cachalot._lease import Lease
from cachalot._library import logger
from cachalot._timers import NEVER
from cachalot._wire import OK, read_text

LOOK_INTERVAL = 0.02
# For how long after the timeout the caller waits for the driver's thread.
_DRIVER_PATIENCE = 1.0
# A release that it has awaited for so long is logged.
_RELEASE_PATIENCE = 2.0


def to_timeout(timeout: Duration) -> float:
    seconds = to_seconds(timeout)
    if not seconds >= 0:
        raise ValueError(f"{timeout} is not a time in seconds")
    return seconds


def _is_in_the_hub() -> bool:
    """Under gevent, a signal handler may run there. Then no greenlet runs until it returns."""
    if not _watch.uses_gevent():
        return False
    gevent = sys.modules["gevent"]
    return gevent.getcurrent() is gevent.get_hub()


def _name_keys(calls: Iterable[Call]) -> str:
    return _losses.name_all(sorted({read_text(call.body, "key") for call in calls}))


class Drain(abc.ABC):
    """One call of drain(). The caller keeps the time."""

    def __init__(self, timeout: float) -> None:
        self._timeout = timeout
        self._clock = Clock()
        # Of the locks that are still held at the end.
        self._keys: list[str] = []
        # Only the caller's own blocks are left, and they cannot end before the call does.
        self._waits_for_caller = False

    def wait(self) -> list[str]:
        if _is_in_the_hub():
            self._keys = self._held_keys()
            return self._go_on_without_caller()
        for future, seconds in self._waits(threading.get_ident()):
            future.wait(seconds)
        return self._go_on_without_caller() if self._waits_for_caller else self._report()

    async def wait_async(self) -> list[str]:
        for future, seconds in self._waits(None):
            await future.wait_async(seconds)
        return self._report()

    @abc.abstractmethod
    def _waits(self, caller: Optional[int]) -> Iterator[tuple[Future, float]]:
        """What the thread `caller`, or a task, has to wait for, and for how long at most."""

    @abc.abstractmethod
    def _held_keys(self) -> list[str]: ...

    @abc.abstractmethod
    def _continued(self, timeout: float) -> Drain: ...

    def _go_on_without_caller(self) -> list[str]:
        rest = self._continued(self._timeout - self._clock.read())
        with contextlib.suppress(RuntimeError):  # The process exits.
            _unpatched.start_thread(rest.wait, ())
        if self._keys:
            logger.warning(
                "drain() returns before the release of %s, because the holder cannot go on during "
                "this call; call drain() in another thread to wait for it",
                _losses.name_all(self._keys),
            )
        return self._keys

    def _report(self) -> list[str]:
        if self._keys:
            logger.warning(
                "drain() has timed out and told the holders to stop; these locks stay held until "
                "their holders release them or the process ends: %s",
                _losses.name_all(self._keys),
            )
        return self._keys


class ClientDrain(Drain):
    """The driver's thread decides."""

    def __init__(self, driver: Driver, timeout: float, on_close: Callable[[], object]) -> None:
        super().__init__(timeout)
        self._driver = driver
        self._on_close = on_close
        self._decided = Future()
        self._closed = Future()
        self._is_looking = False
        # The releases that it has seen open, and from when each is to be logged.
        self._releases: dict[Call, float] = {}
        driver.is_draining = True
        driver.post(self._end_waits)

    def _held_keys(self) -> list[str]:
        return sorted({_losses.key_of(lease) for lease in self._held()})

    def _continued(self, timeout: float) -> Drain:
        return ClientDrain(self._driver, timeout, self._on_close)

    def _waits(self, caller: Optional[int]) -> Iterator[tuple[Future, float]]:
        driver = self._driver
        while self._decided.reply is None:
            left = self._timeout - self._clock.read()
            # Without the driver's thread, only the work of a leader is left to wait for.
            if driver.end is not None and (left <= 0 or not driver.terms):
                return self._name(set(driver.terms))
            self._log_slow_releases()
            # One at a time, because a look at many locks is slow.
            if not self._is_looking:
                self._is_looking = True
                driver.post(functools.partial(self._look, caller, left))
            if left < -_DRIVER_PATIENCE:
                return self._name(self._held())
            yield self._decided, LOOK_INTERVAL
        if not self._keys:
            yield self._closed, max(0, min(self._timeout - self._clock.read(), CLOSE_PATIENCE))

    def _log_slow_releases(self) -> None:
        now, slow = self._clock.read(), []
        for call in self._driver.holder.calls.open.copy():
            if call.route == "release":
                if self._releases.setdefault(call, now + _RELEASE_PATIENCE) <= now:
                    self._releases[call] = NEVER
                    slow.append(call)
        if slow:
            logger.warning(
                "drain() waits for the cluster to confirm the release of %s", _name_keys(slow)
            )

    def _end_waits(self) -> None:
        self._driver.holder.drain()
        for acquire in self._driver.acquires.copy():
            if not acquire.admit() and self._driver.acquires.pop(acquire, False):
                acquire.refuse()

    def _held(self) -> set[Lease]:
        granted = self._driver.holder.leases.granted()
        return {lease for lease in granted if lease.is_confirmed} | set(self._driver.terms)

    def _name(self, leases: set[Lease]) -> None:
        self._keys = sorted({_losses.key_of(lease) for lease in leases})

    def _look(self, caller: Optional[int], left: float) -> None:
        driver, is_last = self._driver, left <= 0
        further = [each.lease for each in driver.acquires.copy() if each.is_admitted]
        # The caller's own thread may be the one that has yet to take such a grant.
        held = self._held() if is_last else self._held().difference(further)
        if is_last or not (held or further or self._awaits_releases(left)):
            driver.begin_close(self._closed)
        elif held and all(driver.blocks.get(lease, 0) == caller for lease in held):
            self._waits_for_caller = True
        else:
            self._is_looking = False
            return
        self._name(held)
        self._decided.set(OK)

    def _awaits_releases(self, left: float) -> bool:
        """Also one that is postponed, if its minimum hold ends in time. A close would drop it."""
        holder = self._driver.holder
        hold_ends = (timer[0] for timer in holder.leases.postponed.values() if timer)
        return holder.awaits_releases or min(hold_ends, default=NEVER) < holder.timers.now + left

    def _report(self) -> list[str]:
        self._on_close()
        self._driver.given_up = still_open = set(self._driver.holder.calls.open.copy())
        releases = [*self._releases, *(call for call in still_open if call.route == "release")]
        if unconfirmed := _name_keys(call for call in releases if not call.is_decided):
            logger.warning(
                "drain() has closed the client, but the cluster has not confirmed the release of "
                "%s; others may have to wait for the end of the lease",
                unconfirmed,
            )
        return super()._report()
