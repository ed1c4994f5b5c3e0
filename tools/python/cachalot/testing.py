"""A cluster in this process, for the tests of programs that take locks.

    with cachalot.testing.Cluster() as cluster:
        with cluster.lock("report") as held:
            cluster.lose("report")
            assert held.remaining == 0

It is the real client beside an agent in memory, and needs nothing but this package.
"""

from __future__ import annotations

import weakref
from functools import partial
from typing import Any, Optional

from cachalot import AsyncClient, Client, Error, Member, _arguments, _losses, _watch
from cachalot._arguments import Duration, Text
from cachalot._call import Request
from cachalot._chooser import Link, Peer
from cachalot._client import Settings
from cachalot._connection import Connection
from cachalot._driver import Driver
from cachalot._fake_agent import FakeAgent
from cachalot._grant import ClientAttempt, ClientGrant, _Owner
from cachalot._lease import Lease
from cachalot._transport import Agent, Dial
from cachalot._wire import Reply

__all__ = ["AsyncCluster", "Cluster"]


class _Nowhere(Agent):
    name = "the test cluster"

    def connect(self, dial: Dial) -> Connection:
        raise NotImplementedError("_FakeDriver does not dial")


class _FakeDriver(Driver):
    def __init__(self, timeout: float) -> None:
        super().__init__([_Nowhere()], timeout)
        self._link: Optional[Link] = None
        self.agent = FakeAgent(self.holder.timers, self._deliver)

    def _open(self, link: Link) -> None:
        self._link = link
        self.commands.append(lambda: self._attach(link, self.agent, Peer()))

    def _deliver(self, number: int, reply: Reply) -> None:
        assert self._link is not None
        self.commands.append(partial(self.holder.chooser.on_reply, self._link, number, reply))


class _Grant(ClientGrant):
    keys: set[Optional[bytes]]
    watch: Optional[_watch.Watch]

    def lose(self, reason: str) -> None:
        self._loss = reason
        driver, lease = self._driver, self._lease
        assert isinstance(driver, _FakeDriver)
        agent = driver.agent

        def expire() -> None:
            lease.loss = reason
            driver.holder.leases.remove(lease)
            agent.expire(lease.token)

        driver.post(expire)
        self.lost().is_set()
        _losses.log_loss(lease, reason)


class _Attempt(ClientAttempt):
    grants: weakref.WeakSet[_Grant]

    def _grant(self, lease: Lease, owner: _Owner) -> _Grant:
        grant = _Grant(lease, owner)
        grant.keys = {_arguments.to_key(key) for key in self._request.keys}
        grant.watch = self._watch
        self.grants.add(grant)
        return grant


class Cluster(Client, Member):
    """A new, empty cluster. It stands in for a Client or a Member."""

    def __init__(self) -> None:
        Client.__init__(self, Settings([], None, (), timeout=10))
        self._grants: weakref.WeakSet[_Grant] = weakref.WeakSet()

    def __reduce__(self) -> tuple[Any, ...]:
        raise TypeError("a test cluster exists only in its own process")

    def __enter__(self) -> Cluster:
        return self

    async def __aenter__(self) -> AsyncCluster:
        return AsyncCluster(self)

    async def drain_async(self, timeout: Duration) -> list[str]:
        return await AsyncClient(self).drain(timeout)

    def leave(self) -> None:
        self.close()

    def shutdown(self) -> None:
        self.close()

    def lose(self, key: Text, reason: str = "expired") -> None:
        """Makes the holders of `key` lose it. The next waiter gets it, as after a real loss."""
        name = _arguments.to_key(key)
        grants = [each for each in self._grants.copy() if name in each.keys and each.remaining()]
        if not grants:
            raise Error(f"the lock {key!r} is not held")
        for grant in grants:
            grant.lose(reason)
            if grant.watch is not None:
                grant.watch.on_loss()

    def _new_driver(self) -> Driver:
        return _FakeDriver(self._settings.timeout)

    def _attempt(self, request: Request, watch: Optional[_watch.Watch]) -> _Attempt:
        attempt = _Attempt(self._driver(), request, watch)
        attempt.grants = self._grants
        return attempt


class AsyncCluster(AsyncClient):
    """What `async with Cluster()` gives."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self.lose = cluster.lose
