"""A client's list of agents: its tasks, its connections, and failover between the agents."""

from __future__ import annotations

import collections
import threading
from typing import Any, Callable, Coroutine, Generic, Optional, Protocol, TypeVar

from cachalot import _http, _process
from cachalot._errors import Error, OutcomeUnknown, Unavailable
from cachalot._http import Connection, Message, Reply
from cachalot._loop import NEVER, Future, Task, now, pause
from cachalot._transport import Agent

T = TypeVar("T")

# A stopped agent accepts connections and never answers. After so many seconds the next is asked.
PATIENCE = 1.0
CLOSED = "this client is closed"
# For how long a client that is closed tries to release its locks.
_CLOSE_PATIENCE = 3.0
_IDLE_CONNECTIONS_MAX = 4
_RETRY_MIN = 0.005
_RETRY_MAX = 0.2


class Job(Protocol):
    """A lock or a query of a client."""

    @property
    def task(self) -> Task[Any]:
        ...

    def stop(self) -> None:
        """Ends it soon, and releases what it holds."""


class Agents:
    """The part of a client that its tasks share. It does not refer to the Client."""

    def __init__(self, agents: list[Agent], timeout: float) -> None:
        self.all = agents
        self.timeout = timeout
        # The last one that did what was asked.
        self.preferred = agents[0]
        self.was_reached = False
        # When the tasks of a closed client give up.
        self.gives_up_at = NEVER
        # The threads that are in the blocks of its locks, by the id() of the lock.
        self.blocks: dict[int, int] = {}
        self.jobs: set[Job] = set()
        self._idle: list[Connection] = []

    def __del__(self) -> None:
        self._close_idle()

    @property
    def is_closed(self) -> bool:
        return self.gives_up_at != NEVER

    def start(self, job: Job) -> None:
        _process.end_at_exit(self)
        job.task.wake()

    async def run(self, job: Job, body: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """The task of `job`."""
        self.jobs.add(job)
        try:
            if self.is_closed:
                raise Error(CLOSED)
            return await body()
        finally:
            self.jobs.discard(job)

    def close(self) -> Future[None]:
        self.gives_up_at = min(self.gives_up_at, now() + min(self.timeout, _CLOSE_PATIENCE))
        jobs = self._own_jobs()
        for job in jobs:
            job.stop()
        if not jobs:
            self._close_idle()
            done: Future[None] = Future()
            done.set(None)
            return done

        async def await_jobs() -> None:
            while self._own_jobs() and now() < self.gives_up_at:
                await pause(now() + _RETRY_MIN / 5)
            self._close_idle()

        task = Task(await_jobs)
        task.wake()
        return task.future

    def end_at_exit(self) -> None:
        # A daemon thread works on until the process ends, so its lock must not pass on yet.
        if not set(self.blocks.values()) - {threading.get_ident()}:
            self.close().wait(_CLOSE_PATIENCE)

    def take_idle(self, agent: Agent) -> Optional[Connection]:
        for connection in [each for each in self._idle if each.agent is agent]:
            self._idle.remove(connection)
            if connection.is_open and connection.advance() is None:
                return connection
            connection.close()
        return None

    def put_back(self, connection: Connection) -> None:
        self._idle.append(connection)
        if self.is_closed or len(self._idle) > _IDLE_CONNECTIONS_MAX:
            self._idle.pop(0).close()

    def _own_jobs(self) -> list[Job]:
        return [job for job in list(self.jobs) if not job.task.is_inherited]

    def _close_idle(self) -> None:
        idle, self._idle = self._idle, []
        for connection in idle:
            connection.close()


class Lines:
    """The connections of one lock or query, at most one to each agent.

    Closing a local connection releases the lock that was acquired or renewed on it. So none is
    closed before close(), not even one whose answer is overdue: that answer is awaited instead
    of a new request to the same agent.
    """

    def __init__(self, agents: Agents, first: Optional[Agent] = None) -> None:
        self.agent = first or agents.preferred
        # When the next request may be sent.
        self.not_before = 0.0
        self._agents = agents
        self._connections: dict[Agent, Connection] = {}
        self._replies: collections.deque[Reply] = collections.deque()
        # Since the last success.
        self._problems: dict[Agent, Reply] = {}
        self._failures = 0

    @property
    def is_busy(self) -> bool:
        """Whether the present agent has yet to answer."""
        connection = self._connections.get(self.agent)
        return connection is not None and not connection.is_idle

    @property
    def has_pending(self) -> bool:
        return any(each.pending is not None for each in self._connections.values())

    async def send(self, message: Message, until: float) -> None:
        """Sends to the present agent unless it is busy. A failure arrives as a reply."""
        agent = self.agent
        if self.is_busy:
            return
        connection = self._connections.get(agent) or self._agents.take_idle(agent)
        try:
            connection = connection or Connection(agent, await agent.open(until))
        except OSError as error:
            self._replies.append(agent.explain(error, was_sent=False))
            self._replies[-1].message = message
            return
        self._agents.was_reached = True
        self._connections[agent] = connection
        connection.send(message)

    def poll(self) -> Optional[Reply]:
        if self._replies:
            return self._replies.popleft()
        for agent, connection in list(self._connections.items()):
            reply = connection.advance()
            if not connection.is_open:
                del self._connections[agent]
            if reply is not None:
                return reply
        return None

    async def receive(self, until: float, other: Optional[Lines] = None) -> Optional[Reply]:
        """The next reply of any agent. None at `until`, after wake() or for news of `other`."""
        reply = self.poll()
        if reply is not None:
            return reply
        connections = [*self._connections.values(), *(other._connections.values() if other else ())]
        await pause(until, {each.socket: each.interest for each in connections})
        return self.poll()

    def succeed(self, agent: Agent) -> None:
        self.agent = self._agents.preferred = agent
        self.not_before = 0
        self._failures = 0
        self._problems.clear()

    def fail(self, reply: Optional[Reply], *, stay: bool = False) -> None:
        """Turns to the next agent, with a pause after each round. None: there was no answer."""
        agents = self._agents.all
        if reply is not None or self._is_awaited(self.agent):
            self._problems[self.agent] = reply or Reply.failure(self.agent, "silent", "no answer")
        self._failures += 1
        rounds, rest = divmod(self._failures, 1 if stay else len(agents))
        if rest == 0 and reply is not None:
            self.not_before = now() + min(_RETRY_MIN * 2 ** min(rounds - 1, 8), _RETRY_MAX)
        if not stay:
            self.agent = agents[(agents.index(self.agent) + 1) % len(agents)]

    @property
    def is_hopeless(self) -> bool:
        untrusted = [each for each in self._problems.values() if each.outcome == "untrusted"]
        return len(untrusted) == len(self._agents.all)

    def error(self, is_unknown: bool) -> Error:
        """Says what went wrong at each agent."""
        problems = {agent: reply.text for agent, reply in self._problems.items()}
        if self._is_awaited(self.agent) or not problems:
            problems[self.agent] = "no answer"
        text = "; ".join(f"the agent at {agent.name}: {why}" for agent, why in problems.items())
        if is_unknown:
            return OutcomeUnknown(text)
        return Error(text) if self.is_hopeless else Unavailable(text)

    async def ask(
        self,
        message: Message,
        until: float,
        *,
        patience: float = PATIENCE,
        repeats: bool = True,
        check: Callable[[], None] = lambda: None,
    ) -> tuple[Reply, bool]:
        """The first final reply to `message`, and whether an earlier try may have had an effect.

        repeats: whether it may be sent again if it may have taken effect.
        check: is called after each pause, and may raise.
        """
        in_doubt = False
        turn_ends: Optional[float] = None
        while now() < min(until, self._agents.gives_up_at) and not self.is_hopeless:
            check()
            if turn_ends is None and now() >= self.not_before:
                turn_ends = now() + patience
            if turn_ends is not None:
                await self.send(message, min(turn_ends, until))
            reply = await self.receive(min(turn_ends or self.not_before, until))
            if reply is not None and reply.message is message:
                if not reply.is_transient:
                    self.succeed(reply.agent)
                    return reply, in_doubt or self._awaits(message)
                in_doubt |= reply.is_unknown
                if in_doubt and not repeats:
                    self.fail(reply)
                    break
                if reply.agent is self.agent:
                    self.fail(reply)
                    turn_ends = None
            elif turn_ends is not None and now() >= turn_ends and self.is_busy:
                if repeats:
                    self.fail(None)
                turn_ends = None
        is_read = message.data.startswith(b"GET")
        raise self.error(not is_read and (in_doubt or self._awaits(message)))

    def _is_awaited(self, agent: Agent) -> bool:
        return agent in self._connections and self._connections[agent].pending is not None

    def _awaits(self, message: Message) -> bool:
        return any(each.pending is message for each in self._connections.values())

    def half_close(self) -> None:
        for connection in self._connections.values():
            if connection.pending is not None:
                connection.half_close()

    def close(self, *, reuse: bool) -> None:
        """reuse: no lock depends on the connections any more."""
        connections, self._connections = self._connections, {}
        for connection in connections.values():
            if reuse and connection.is_idle:
                self._agents.put_back(connection)
            else:
                connection.close()


class Query(Generic[T]):
    """Requests that need no lock, in a task of their own."""

    def __init__(
        self, agents: Agents, body: Callable[[Query[T]], Coroutine[Any, Any, T]]
    ) -> None:
        self.timeout = agents.timeout
        self._agents = agents
        self._body = body
        self._is_stopped = False
        self._lines = Lines(agents)
        self.task: Task[T] = Task(lambda: agents.run(self, self._run))

    def stop(self) -> None:
        self._is_stopped = True
        self.task.wake()

    async def ask(
        self,
        message: Message,
        *,
        until: Optional[float] = None,
        wait: float = 0,
        repeats: bool = True,
    ) -> _http.Json:
        """wait: for how long the agent may withhold its answer."""
        reply, _ = await self._lines.ask(
            message,
            now() + self.timeout if until is None else until,
            patience=wait + PATIENCE,
            repeats=repeats,
            check=self._check,
        )
        if reply.outcome != "ok":
            raise reply.error()
        return reply.body

    def _check(self) -> None:
        if self._is_stopped:
            raise Error(CLOSED)

    async def _run(self) -> T:
        try:
            return await self._body(self)
        finally:
            self._lines.close(reuse=True)
