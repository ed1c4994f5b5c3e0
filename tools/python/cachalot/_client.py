"""The client of an agent, in pure Python."""

from __future__ import annotations

import contextlib
import os
import re
from typing import (
    Any, AsyncIterator, Callable, Iterable, Iterator, NamedTuple, Optional, TypeVar, Union,
)

import cachalot
from cachalot import _arguments, _driver, _queries, _transport, _watch
from cachalot._arguments import Address, Duration, Path, Text
from cachalot._call import Acquisition, Call, Request
from cachalot._drain import ClientDrain, Drain, to_timeout
from cachalot._driver import Driver
from cachalot._election import AsyncElection, Election
from cachalot._errors import Error, NotGrantedInTime, Unavailable
from cachalot._future import CancelEvent
from cachalot._grant import ClientAttempt, result, result_async
from cachalot._locker import Decorator, Key, Locker, takes_a_key_and_the_rest_of, takes_all_of
from cachalot._results import Event, Holder, LockState, MemberInfo
from cachalot._ticket import Ticket
from cachalot._wire import CLOSED, DRAINING

T = TypeVar("T")
OnLoss = Callable[["cachalot.Lock"], object]
AgentNames = Union[None, Address, Path, Iterable[Union[Address, Path]]]

_SCHEME = r"(?ai)[a-z][a-z0-9+.-]*://"
_HTTPS_URL = r"(?ai)https://((?:\[[^]/\\]+\]|[^][:/\\@?#]*):[0-9]+)/?"


class Settings(NamedTuple):
    """What a client needs to begin again in another process."""

    # Each is a HOST:PORT, or the socket paths at which one agent may listen.
    agents: list[Union[str, list[str]]]
    trusted_user: Optional[int]
    files: tuple[str, ...]
    timeout: float

    def make_agents(self) -> list[_transport.Agent]:
        agents: list[_transport.Agent] = []
        credentials = None
        for each in self.agents:
            if isinstance(each, list):
                agents.append(_transport.LocalAgent(each, self.trusted_user))
                continue
            from cachalot import _tls  # Slow to import.

            credentials = credentials or _tls.Credentials(_tls.Files(*self.files))
            agents.append(_tls.RemoteAgent(each, credentials))
        return agents


def connect(
    agent: AgentNames = None,
    *,
    port: Optional[int] = None,
    agent_user: Union[None, int, str] = None,
    cert_file: Optional[Path] = None,
    private_key_file: Optional[Path] = None,
    ca_file: Optional[Path] = None,
    crl_file: Optional[Path] = None,
    timeout: Union[Duration, None] = 10,
) -> Client:
    """A client of the cluster, for `with` or `async with`. It connects when it is first used.

    agent: a socket path, the "HOST:PORT" of an agent's --clients, or several of them, as a list
        or with commas. All must belong to one cluster. The default is $CACHALOT_AGENT, or else
        the default socket of this machine's agent. "https://HOST:PORT" means "HOST:PORT".
    port: selects the default socket of the agent that binds this port.
    agent_user: whose local agent is trusted, besides root's and your own
        ($CACHALOT_AGENT_USER, for the agent of the environment or the default one).
        The default is the owner of /run/cachalot, if only root can have made that directory.
    cert_file: for "HOST:PORT", a folder with client.pem, client.key, ca.pem and optionally
        crl.pem, or else the certificate's file ($CACHALOT_CLIENT_CERT).
    private_key_file, ca_file, crl_file: the other files, which take precedence over those of
        a folder ($CACHALOT_CLIENT_KEY, _CA and _CRL).
    timeout: for how long a call tries the agents before it raises Unavailable. Waits for a lock
        and watches go on for longer, once an agent has been reached. None means 10 s.
    """
    if timeout is None:
        timeout = 10
    if agent is None and port is None:
        agent = os.environ.get("CACHALOT_AGENT") or None
        if agent_user is None:
            agent_user = os.environ.get("CACHALOT_AGENT_USER")
    names = [] if agent is None else list(dict.fromkeys(_to_names(agent)))
    if agent is not None and not names:
        raise Error("the list of agents is empty")
    remote = [name for name in names if ":" in name and "/" not in name and "\\" not in name]
    user = None
    if remote != names or agent is None:
        _transport.require_sockets()
        user = _transport.find_user(agent_user)
    agents: list[Union[str, list[str]]] = [
        name if name in remote else [os.path.abspath(name)] for name in names
    ] or [_transport.default_sockets(os.geteuid(), port or _transport.DEFAULT_PORT)]
    given = {"CERT": cert_file, "KEY": private_key_file, "CA": ca_file, "CRL": crl_file}
    files = tuple(_to_file(file, variable) for variable, file in given.items())
    if remote and not all(files[:3]) and not os.path.isdir(files[0]):
        raise Error(
            f"the agent {remote[0]} needs a folder as cert_file or CACHALOT_CLIENT_CERT, or else "
            "cert_file, private_key_file and ca_file (CACHALOT_CLIENT_CERT, _KEY and _CA); "
            + (f"{files[0]} is not a folder" if files[0] else "`cachalot cert client` makes them")
        )
    settings = Settings(agents, user, files, _arguments.to_ms(timeout) / 1000)
    settings.make_agents()  # Checks their names.
    return Client(settings)


def _to_names(agent: Any) -> list[str]:
    if isinstance(agent, str):
        return [_without_scheme(name) for name in _arguments.to_list(agent)]
    if isinstance(agent, (bytes, os.PathLike)):
        return [os.path.abspath(os.fsdecode(agent))]
    if isinstance(agent, tuple) and len(agent) == 2 and isinstance(agent[1], int):
        return [_arguments.to_address((agent[0], agent[1]))]
    return [name for each in agent for name in _to_names(each)]


def _without_scheme(name: str) -> str:
    if not re.match(_SCHEME, name):
        return name
    url = re.fullmatch(_HTTPS_URL, name)
    if url is None:
        raise Error(f"the URL {name} names no agent: give HOST:PORT or the path of a socket")
    return url[1]


def _to_file(file: Optional[Path], variable: str) -> str:
    path = _arguments.to_path(file or os.environ.get(f"CACHALOT_CLIENT_{variable}"))
    return os.path.abspath(os.fsdecode(path)) if path else ""


def _to_adoption(
    ticket: str, ttl: Duration, renew: bool, raise_on_loss: bool, hold_at_most: Optional[Duration],
    on_loss: Optional[OnLoss],
) -> Request:
    parsed = Ticket(ticket)
    request = Request(
        parsed.keys[0], ttl, wait=0, renew=renew, raise_on_loss=raise_on_loss,
        hold_at_most=hold_at_most, on_loss=on_loss,
    )
    request.keys, request.ticket = list(parsed.keys), parsed
    return request


class Client(Locker):
    """The result of connect(). Its locks outlive a restart of their agent. The end of its `with`
    closes it.

    A child of os.fork() and a pickled copy can use the client, but inherit no lock.
    """

    def __init__(self, agents: Settings) -> None:
        self._settings = agents
        self._is_closed = self._is_draining = False
        # By process id, since servers such as uWSGI fork without calling Python's hooks.
        self._drivers: dict[int, Driver] = {}

    def __del__(self) -> None:
        driver = getattr(self, "_drivers", {}).get(os.getpid())
        if driver is not None and not self._is_closed:
            with contextlib.suppress(RuntimeError):  # The interpreter is exiting.
                driver.close()

    def __reduce__(self) -> tuple[Any, ...]:
        return Client, (self._settings,)

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    async def __aenter__(self) -> AsyncClient:
        _watch.running_loop()
        return AsyncClient(self)

    async def __aexit__(self, *error: object) -> None:
        await AsyncClient(self).close()

    def connect(self, timeout: Optional[Duration] = None) -> None:
        """Waits until locks can be taken. Not needed: lock() waits by itself."""
        try:
            self._run(_queries.await_ready(timeout))
        except Unavailable as error:
            raise NotGrantedInTime(*error.args) from None

    def adopt(
        self, ticket: str, ttl: Duration = 30, *, renew: bool = True, raise_on_loss: bool = False,
        hold_at_most: Optional[Duration] = None, on_loss: Optional[OnLoss] = None,
    ) -> cachalot.Lock:
        """Takes over the lock for which Lock.detach() returned `ticket`, ahead of all waiters and
        under a new token. A ticket works once. Raises LockLost or AlreadyHeld otherwise."""
        request = _to_adoption(ticket, ttl, renew, raise_on_loss, hold_at_most, on_loss)
        return Call(self, request).wait()

    def election(self, name: str, *, label: str = "", ttl: Duration = 15) -> Election:
        """The election `name`, in which this is an observer or the candidate `label`."""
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
        cancel: Optional[CancelEvent] = None,
    ) -> Iterator[Event]:
        """The events of `key`, or of all keys with that prefix, from now or from the `cursor`
        of get(). It goes on through outages, and ends after `wait`."""
        feed = _queries.Feed(key, prefix, cursor, wait)
        self._run(feed.begin(), cancel)

        def events() -> Iterator[Event]:
            while not feed.is_over:
                yield from self._run(feed.read(), cancel)

        return events()

    def drain(self, timeout: Duration) -> list[str]:
        """Shuts the client down without disturbing its holders. New locks and waits raise Closed,
        and each lead() ends. Held locks stay usable, and after their release the client is closed.
        A holder still gets further locks: within its block, or with its lock in `holding`.

        At the timeout it closes the client too, and returns the keys that are still held. Those
        locks are kept until their release. It does not wait for a block of the calling thread,
        such as one that a signal handler has interrupted, but returns its key.
        """
        drain = self._begin_drain(timeout)
        return [] if drain is None else drain.wait()

    def close(self) -> None:
        """Ends all calls, and tells each holder to stop, as by a loss. A lock stays held until its
        release or the end of the process; this call does not wait for that."""
        if (driver := self._begin_close()) is not None:
            driver.close().wait(min(self._settings.timeout, _driver.CLOSE_PATIENCE))

    @property
    def _is_open(self) -> bool:
        return not self._is_closed

    @property
    def _is_ending(self) -> bool:
        return self._is_closed or self._is_draining

    def _begin_close(self) -> Optional[Driver]:
        self._is_closed = True
        driver = self._drivers.get(os.getpid())
        return driver if driver is not None and driver.end is None else None

    def _begin_drain(self, timeout: Duration) -> Optional[Drain]:
        seconds = to_timeout(timeout)
        self._is_draining = True
        if (driver := self._drivers.get(os.getpid())) is None:
            self._is_closed = True
            return None
        return ClientDrain(driver, seconds, self._begin_close)

    def _new_driver(self) -> Driver:
        return Driver(self._settings.make_agents(), self._settings.timeout)

    def _driver(self) -> Driver:
        if self._is_closed:
            raise (DRAINING if self._is_draining else CLOSED).error()
        pid = os.getpid()
        if pid not in self._drivers:
            _driver.forget_inherited()
            self._drivers.setdefault(pid, self._new_driver())
            # A drain may have found no driver just before.
            if self._is_draining:
                raise DRAINING.error()
        if self._drivers[pid].end is _driver.FAILED:
            raise Error(_driver.FAILED.text)
        return self._drivers[pid]

    def _attempt(self, request: Request, watch: Optional[_watch.Watch]) -> ClientAttempt:
        if request.cache:
            raise Error("cache=True needs a cachalot.Member; a client cannot cache locks")
        return ClientAttempt(self._driver(), request, watch)

    def _run(self, plan: _queries.Plan[T], cancel: Optional[CancelEvent] = None) -> T:
        body: Any = None
        while True:
            try:
                query = plan.send(body)
            except StopIteration as end:
                value: T = end.value
                return value
            driver = self._driver()
            asking = _queries.Asking(driver, query)
            try:
                asking.begin()
                body = result(driver, asking.future, cancel)
            finally:
                asking.end()

    async def _run_async(self, plan: _queries.Plan[T]) -> T:
        _watch.running_loop()
        body: Any = None
        while True:
            try:
                query = plan.send(body)
            except StopIteration as end:
                value: T = end.value
                return value
            driver = self._driver()
            asking = _queries.Asking(driver, query)
            try:
                asking.begin()
                body = await result_async(driver, asking.future)
            finally:
                asking.end()


class AsyncClient:
    """What `async with connect()` gives: Client's methods, none of which blocks the loop."""

    def __init__(self, client: Client) -> None:
        self._client = client

    async def connect(self, timeout: Optional[Duration] = None) -> None:
        try:
            await self._client._run_async(_queries.await_ready(timeout))
        except Unavailable as error:
            raise NotGrantedInTime(*error.args) from None

    @takes_all_of(Locker.lock)
    def lock(self, key: Text, ttl: Duration = 30, **options: Any) -> Acquisition:
        """For `async with` or `await`. Cancelling the task ends the wait."""
        return self._client.lock_async(key, ttl, **options)

    lock_async = lock

    @takes_a_key_and_the_rest_of(Locker.lock)
    def locked(self, key: Key, ttl: Duration = 30, **options: Any) -> Decorator:
        return self._client.locked(key, ttl, **options)

    def adopt(
        self, ticket: str, ttl: Duration = 30, *, renew: bool = True, raise_on_loss: bool = False,
        hold_at_most: Optional[Duration] = None, on_loss: Optional[OnLoss] = None,
    ) -> Acquisition:
        request = _to_adoption(ticket, ttl, renew, raise_on_loss, hold_at_most, on_loss)
        return Acquisition(Call(self._client, request))

    def election(self, name: str, *, label: str = "", ttl: Duration = 15) -> AsyncElection:
        return AsyncElection(self._client, name, label, ttl)

    async def verify(self, key: Text, token: Union[int, str]) -> None:
        await self._client._run_async(_queries.verify(key, token))

    async def revoke(self, key: Text, reason: Text, *, token: Union[None, int, str] = None) -> None:
        await self._client._run_async(_queries.revoke(key, reason, token))

    async def get(self, key: Text, *, events: bool = False) -> LockState:
        return await self._client._run_async(_queries.get(key, events))

    async def locks(self, prefix: Text = "") -> list[Holder]:
        return await self._client._run_async(_queries.locks(prefix))

    async def members(self) -> list[MemberInfo]:
        return await self._client._run_async(_queries.members())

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
        await self._client._run_async(feed.begin())
        while not feed.is_over:
            for event in await self._client._run_async(feed.read()):
                yield event

    async def drain(self, timeout: Duration) -> list[str]:
        _watch.running_loop()
        drain = self._client._begin_drain(timeout)
        return [] if drain is None else await drain.wait_async()

    async def close(self) -> None:
        if (driver := self._client._begin_close()) is not None:
            await driver.close().wait_async(min(driver.holder.timeout, _driver.CLOSE_PATIENCE))
