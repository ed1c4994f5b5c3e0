"""The client of an agent, in pure Python."""

from __future__ import annotations

import os
import threading
from typing import Any, AsyncIterator, Iterable, Iterator, Mapping, Optional, TypeVar, Union

import cachalot
from cachalot import _arguments, _queries, _transport, _watch
from cachalot._acquire import ClientAttempt
from cachalot._agents import Agents, Query
from cachalot._arguments import Address, Duration, Path, Text
from cachalot._call import Acquisition, Call, Request
from cachalot._election import AsyncElection, Election
from cachalot._errors import Error
from cachalot._results import Event, Holder, LockState, MemberInfo

T = TypeVar("T")
AgentNames = Union[None, Address, Path, Iterable[Union[Address, Path]]]


def connect(
    agent: AgentNames = None,
    *,
    port: Optional[int] = None,
    agent_user: Union[None, int, str] = None,
    cert_file: Optional[Path] = None,
    private_key_file: Optional[Path] = None,
    ca_file: Optional[Path] = None,
    crl_file: Optional[Path] = None,
    timeout: Duration = 10,
) -> Client:
    """A client of the cluster, for `with` or `async with`. It connects when it is first used.

    agent: a socket path, the "HOST:PORT" of an agent's --clients, or several of them, as a list
        or with commas. All must belong to one cluster. The default is $CACHALOT_AGENT, or else
        the default socket of this machine's agent.
    port: selects the default socket of the agent that binds this port.
    agent_user: whose local agent is trusted, besides root's and your own
        ($CACHALOT_AGENT_USER, for the agent of the environment or the default one).
    cert_file, private_key_file, ca_file, crl_file: for "HOST:PORT"
        ($CACHALOT_CLIENT_CERT, _KEY, _CA and _CRL).
    timeout: for how long a call tries the agents before it raises Unavailable. Waits for a lock
        and watches go on for longer, once an agent has been reached.
    """
    seconds = _arguments.to_ms(timeout) / 1000
    if agent is None and port is None:
        agent = os.environ.get("CACHALOT_AGENT") or None
        if agent_user is None:
            agent_user = os.environ.get("CACHALOT_AGENT_USER")
    user = _transport.find_user(agent_user)
    if agent is None:
        paths = _transport.default_sockets(os.geteuid(), port or _transport.DEFAULT_PORT)
        return Client(Agents([_transport.LocalAgent(paths, user)], seconds))

    agents: list[_transport.Agent] = []
    for name in dict.fromkeys(_to_names(agent)):
        if "/" in name or ":" not in name:
            agents.append(_transport.LocalAgent([os.path.abspath(name)], user))
        else:
            files = {"CERT": cert_file, "KEY": private_key_file, "CA": ca_file, "CRL": crl_file}
            agents.append(_remote_agent(name, files))
    if not agents:
        raise Error("the list of agents is empty")
    return Client(Agents(agents, seconds))


def _to_names(agent: Any) -> list[str]:
    if isinstance(agent, str):
        return _arguments.to_list(agent)
    if isinstance(agent, (bytes, os.PathLike)):
        return [os.path.abspath(os.fsdecode(agent))]
    if isinstance(agent, tuple) and len(agent) == 2 and isinstance(agent[1], int):
        return [_arguments.to_address((agent[0], agent[1]))]
    return [name for each in agent for name in _to_names(each)]


def _remote_agent(name: str, files: Mapping[str, Optional[Path]]) -> _transport.Agent:
    from cachalot import _tls  # Slow to import.

    paths = []
    for variable, file in files.items():
        path = _arguments.to_path(file or os.environ.get(f"CACHALOT_CLIENT_{variable}"))
        paths.append(os.path.abspath(os.fsdecode(path)) if path else "")
    if not all(paths[:3]):
        raise Error(
            f"the agent {name} needs cert_file, private_key_file and ca_file, or "
            "CACHALOT_CLIENT_CERT, _KEY and _CA; `cachalot cert client` makes the files"
        )
    return _tls.RemoteAgent(name, _tls.Credentials(*paths))


class Client:
    """The result of connect(). Its locks are released by close(), at the end of a `with`, or at
    the program's exit. A child of os.fork() can use the client, but inherits no lock."""

    def __init__(self, agents: Agents) -> None:
        self._agents = agents
        self._blocks = agents.blocks

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    async def __aenter__(self) -> AsyncClient:
        return AsyncClient(self)

    async def __aexit__(self, *error: object) -> None:
        await AsyncClient(self).close()

    def connect(self, timeout: Optional[Duration] = None) -> None:
        """Waits until locks can be taken. Not needed: lock() waits by itself."""
        self._run(_queries.await_ready(timeout))

    def lock(
        self,
        key: Text,
        ttl: Duration = 30,
        *,
        wait: Optional[Duration] = None,
        owner: Optional[Text] = None,
        renew: bool = True,
        raise_on_loss: bool = False,
        cancel: Optional[threading.Event] = None,
        mode: str = "exclusive",
        permits: int = 0,
        takes: int = 1,
        holding: Union[cachalot.Lock, Iterable[cachalot.Lock]] = (),
        must_progress: bool = False,
        also: Union[None, Text, Iterable[Text], Mapping[str, str]] = None,
        delay: Duration = 0,
        cache: bool = False,
    ) -> cachalot.Lock:
        """Takes `key`, waiting for it in the order of arrival. See Member.lock(); only `cache`
        is refused. The lock outlives a restart of its agent."""
        request = Request(
            key, ttl, wait=wait, owner=owner, renew=renew, raise_on_loss=raise_on_loss,
            cancel=cancel, mode=mode, permits=permits, takes=takes, holding=holding,
            must_progress=must_progress, also=also, delay=delay, cache=cache,
        )
        return Call(self, request).wait()

    def lock_async(self, key: Text, ttl: Duration = 30, **options: Any) -> Acquisition:
        """lock() for `async with` or `await`. Cancelling the task ends the wait."""
        return Acquisition(Call(self, Request(key, ttl, **options)))

    def election(self, name: str, *, label: str = "", ttl: Duration = 15) -> Election:
        """The election `name`, in which this client is an observer or the candidate `label`."""
        return Election(self, name, label, ttl)

    def verify(self, key: Text, token: Union[int, str]) -> None:
        """Asks the leader whether `token` holds `key`. Raises LockLost if not."""
        self._run(_queries.verify(key, token))

    def revoke(self, key: Text, reason: Text, *, token: Union[None, int, str] = None) -> None:
        """Tells the holders of `key`, or the one with `token`, to release it. The lock passes on
        when they have, or when their leases end. Raises LockLost if it is not held."""
        self._run(_queries.revoke(key, reason, token))

    def get(self, key: Text, *, events: bool = False) -> LockState:
        """The holders, waiters and value of `key`, and with `events` its latest events."""
        return self._run(_queries.get(key, events))

    def locks(self, prefix: Text = "") -> list[Holder]:
        """The grants whose keys begin with `prefix`, by key and token."""
        return self._run(_queries.locks(prefix))

    def members(self) -> list[MemberInfo]:
        return self._run(_queries.members())

    def watch(
        self,
        key: Text,
        *,
        prefix: bool = False,
        cursor: Optional[str] = None,
        wait: Optional[Duration] = None,
        cancel: Optional[threading.Event] = None,
    ) -> Iterator[Event]:
        """The events of `key`, or of all keys with that prefix, from now or from the `cursor`
        of get(). It goes on when agents restart, and ends after `wait`."""
        feed = _queries.Feed(key, prefix, cursor, wait)
        if cursor is None:
            self._run(feed.begin, cancel)

        def events() -> Iterator[Event]:
            while not feed.is_over:
                yield from self._run(feed.read, cancel)

        return events()

    def close(self) -> None:
        """Releases all locks and ends all calls."""
        self._agents.close().result()

    @property
    def _is_open(self) -> bool:
        return not self._agents.is_closed

    def _attempt(self, request: Request, watch: Optional[_watch.Watch]) -> ClientAttempt:
        return ClientAttempt(self._agents, request, watch)

    def _run(self, plan: _queries.Plan[T], cancel: Optional[threading.Event] = None) -> T:
        query: Query[T] = Query(self._agents, plan)
        try:
            self._agents.start(query)
            return query.task.future.result(cancel)
        finally:
            query.stop()


class AsyncClient:
    """What `async with connect()` gives: Client's methods, none of which blocks the loop."""

    def __init__(self, client: Client) -> None:
        self._client = client

    async def connect(self, timeout: Optional[Duration] = None) -> None:
        await self._run(_queries.await_ready(timeout))

    def lock(self, key: Text, ttl: Duration = 30, **options: Any) -> Acquisition:
        """For `async with` or `await`. Cancelling the task ends the wait."""
        return self._client.lock_async(key, ttl, **options)

    lock_async = lock

    def election(self, name: str, *, label: str = "", ttl: Duration = 15) -> AsyncElection:
        return AsyncElection(self._client, name, label, ttl)

    async def verify(self, key: Text, token: Union[int, str]) -> None:
        await self._run(_queries.verify(key, token))

    async def revoke(self, key: Text, reason: Text, *, token: Union[None, int, str] = None) -> None:
        await self._run(_queries.revoke(key, reason, token))

    async def get(self, key: Text, *, events: bool = False) -> LockState:
        return await self._run(_queries.get(key, events))

    async def locks(self, prefix: Text = "") -> list[Holder]:
        return await self._run(_queries.locks(prefix))

    async def members(self) -> list[MemberInfo]:
        return await self._run(_queries.members())

    async def watch(
        self,
        key: Text,
        *,
        prefix: bool = False,
        cursor: Optional[str] = None,
        wait: Optional[Duration] = None,
    ) -> AsyncIterator[Event]:
        """For `async for`. Without `cursor`, it begins when the iteration does."""
        feed = _queries.Feed(key, prefix, cursor, wait)
        if cursor is None:
            await self._run(feed.begin)
        while not feed.is_over:
            for event in await self._run(feed.read):
                yield event

    async def close(self) -> None:
        await self._client._agents.close().result_async()

    async def _run(self, plan: _queries.Plan[T]) -> T:
        query: Query[T] = Query(self._client._agents, plan)
        try:
            self._client._agents.start(query)
            return await query.task.future.result_async()
        finally:
            query.stop()
