"""A cluster in this process, for the tests of programs that take locks.

    with cachalot.testing.Cluster() as cluster:
        with cluster.lock("report") as held:
            cluster.lose("report")
            assert held.remaining == 0

The locks are real ones of a Member, so this module needs libcachalot.
"""

from __future__ import annotations

import contextlib
import socket
import threading
import weakref
from typing import Any, Optional, Union

from cachalot import AlreadyHeld, AsyncElection, Error, LockLost, Member
from cachalot import _arguments, _library, _native, _watch
from cachalot._arguments import Duration, Text
from cachalot._call import Acquisition, Request, in_executor

__all__ = ["AsyncCluster", "Cluster"]

_START_TIMEOUT = 30
_PORT_TRIES = 100
# Two founders bootstrap at once. A single one first listens for an existing cluster.
_FOUNDERS = ["test", "test-peer"]


def _start_peer() -> tuple[Member, tuple[str, int]]:
    for _ in range(_PORT_TRIES):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = probe.getsockname()
        with contextlib.suppress(AlreadyHeld):  # The port is taken.
            return Member(address, name=_FOUNDERS[1], founders=_FOUNDERS, bootstrap=True), address
    raise Error("found no free port on loopback")


class _Grant(_native.MemberGrant):
    def __init__(
        self, handle: _library.LockHandle, request: Request, watch: Optional[_watch.Watch]
    ) -> None:
        super().__init__(handle)
        self.keys = {_arguments.to_bytes(key) for key in request.keys}
        self.watch = watch
        self.reason: Optional[str] = None

    def loss_reason(self) -> str:
        return self.reason or super().loss_reason()


class _Attempt(_native.MemberAttempt):
    def __init__(self, cluster: Cluster, request: Request, watch: Optional[_watch.Watch]) -> None:
        super().__init__(cluster, request, watch)
        self._cluster = cluster
        self._request = request
        self._watch = watch

    def _grant(self, handle: _library.LockHandle) -> _Grant:
        grant = _Grant(handle, self._request, self._watch)
        with self._cluster._mutex:
            self._cluster._grants.add(grant)
        return grant


class Cluster(Member):
    """A new cluster on free loopback ports, without files. It is used like a Member."""

    def __init__(self) -> None:
        self._mutex = threading.Lock()
        self._grants: weakref.WeakSet[_Grant] = weakref.WeakSet()
        self._peer, seed = _start_peer()
        super().__init__("127.0.0.1:0", seed, name=_FOUNDERS[0], founders=_FOUNDERS, bootstrap=True)
        self.connect(_START_TIMEOUT)

    def __enter__(self) -> Cluster:
        return self

    async def __aenter__(self) -> AsyncCluster:
        return AsyncCluster(self)

    async def __aexit__(self, *error: object) -> None:
        await in_executor(self.__exit__)

    def shutdown(self) -> None:
        """Ends the whole cluster, so there is nothing to leave."""
        self.close()

    def close(self) -> None:
        super().close()
        self._peer.close()

    def lose(self, key: Text, reason: str = "expired") -> None:
        """Makes the holders of `key` lose it. The next waiter gets it, as after a real loss."""
        name = _arguments.to_bytes(key)
        with self._mutex:
            grants = [each for each in self._grants if name in each.keys and each.remaining() > 0]
        if not grants:
            raise Error(f"the lock {key!r} is not held")
        for grant in grants:
            grant.reason = reason
            with contextlib.suppress(LockLost):
                grant.release()
        watches = [grant.watch for grant in grants if grant.watch is not None]
        # The caller's own block last, because its interruption ends this call.
        for watch in sorted(watches, key=lambda each: each.interrupts_this_thread):
            watch.on_loss()

    def _attempt(self, request: Request, watch: Optional[_watch.Watch]) -> _Attempt:
        return _Attempt(self, request, watch)


class AsyncCluster:
    """What `async with Cluster()` gives. It takes locks as an AsyncClient does."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self.lose = cluster.lose

    def lock(self, key: Text, ttl: Duration = 30, **options: Any) -> Acquisition:
        return self._cluster.lock_async(key, ttl, **options)

    lock_async = lock

    def election(self, name: str, *, label: str = "", ttl: Duration = 15) -> AsyncElection:
        return AsyncElection(self._cluster, name, label, ttl)

    async def verify(self, key: Text, token: Union[int, str]) -> None:
        await in_executor(self._cluster.verify, key, token)
