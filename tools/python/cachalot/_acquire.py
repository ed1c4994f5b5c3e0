"""A lock of a client, from its request to its release."""

from __future__ import annotations

import contextlib
import os
import weakref
from typing import Optional

from cachalot import _arguments, _http, _watch
from cachalot._agents import CLOSED, PATIENCE, Agents, Lines
from cachalot._call import SIGNALS_EVERY_MS, Attempt, Grant, Request
from cachalot._errors import Error, NotGrantedInTime
from cachalot._http import Json, Message, Reply
from cachalot._lease import RELEASED, Lease
from cachalot._library import logger
from cachalot._loop import NEVER, Future, Task, now
from cachalot._transport import Agent

# The longest wait that an agent accepts.
_WAIT_MAX = 7 * 24 * 3600
_FIRST_PROBE_AFTER = 0.25
_PROBE_INTERVAL = 2.0
_HEIR_BYTES_MAX = 64


def _describe(request: Request) -> Json:
    """The fields of an acquire that are the same in each try."""

    def claim(key: _arguments.Text, mode: Optional[bytes]) -> Json:
        fields = _http.text_field("key", _arguments.to_bytes(key))
        mode = (mode or b"exclusive").lower()
        return fields | _http.text_field("mode", None if mode == b"exclusive" else mode)

    if request.cache:
        raise Error("cache=True needs a cachalot.Member; a client cannot cache locks")
    optional = {
        "permits": request.permits,
        "takes": 0 if request.takes == 1 else request.takes,
        "also": [claim(key, _arguments.to_bytes(mode)) for key, mode in request.also.items()],
        "holding": [str(token) for token in request.holding],
        "delay": request.delay_ms and f"{request.delay_ms}ms",
    }
    return (
        claim(request.keys[0], request.mode)
        | {"ttl": f"{request.ttl_ms}ms"}
        | _http.text_field("owner", request.owner)
        | {name: value for name, value in optional.items() if value}
    )


class _Probe:
    """Tells a long wait in the queue from an agent that has stopped or lost its cluster."""

    def __init__(self, agents: Agents, agent: Agent, key: bytes) -> None:
        self.lines = Lines(agents, agent)
        self.due = now() + _FIRST_PROBE_AFTER if len(agents.all) > 1 else NEVER
        self._key = key

    async def has_failed(self) -> bool:
        reply = self.lines.poll()
        if reply is not None and reply.message is not None:
            self.due = now() + _PROBE_INTERVAL
            return reply.is_transient and reply.outcome != "busy"
        if now() < self.due:
            return False
        if self.lines.is_busy:
            return True
        self.due = now() + PATIENCE
        await self.lines.send(_http.get("waiters", key=self._key, limit=1), self.due)
        return await self.has_failed()


class _Wait:
    """An acquire and its retries, which share an idempotency key."""

    def __init__(self, job: LockJob) -> None:
        self.lines = Lines(job.agents, job.first_agent())
        self.first_sent_at = now()
        self._job = job
        self._agents = job.agents
        self._idempotency_key = os.urandom(16).hex()
        # Whether a try whose answer was lost may have been granted.
        self._in_doubt = False

    async def await_answer(self) -> Reply:
        job, lines = self._job, self.lines
        probe: Optional[_Probe] = None
        try:
            while now() < (until := job.gives_up_at()) and not lines.is_hopeless:
                if not job.is_wanted():
                    raise Error(CLOSED)
                if probe is None and now() >= lines.not_before:
                    await lines.send(self._message(job.wait_end - now()), now() + PATIENCE)
                    probe = _Probe(self._agents, lines.agent, job.key)
                    continue
                until = min(until, probe.due if probe else lines.not_before)
                reply = await lines.receive(until, probe.lines if probe else None)
                if reply is not None and reply.message is not None:
                    if not reply.is_transient:
                        self._in_doubt = False
                        lines.succeed(reply.agent)
                        return reply
                    self._in_doubt |= reply.is_unknown
                if probe is None or (reply is not None and reply.agent is not lines.agent):
                    continue
                if reply is not None or await probe.has_failed():
                    lines.fail(reply)
                    job.warn(lines)
                    probe.lines.close(reuse=True)
                    probe = None
            raise lines.error(self._in_doubt or lines.has_pending)
        finally:
            if probe is not None:
                probe.lines.close(reuse=True)

    async def withdraw(self) -> Optional[Reply]:
        """Ends the wait. Returns the grant that came too late, if there is one."""
        lines = self.lines
        lines.half_close()
        until = now() + PATIENCE
        while lines.has_pending and now() < until:
            reply = await lines.receive(until)
            if reply is not None and reply.outcome == "ok":
                lines.close(reuse=False)
                return reply
        if lines.has_pending:
            self._in_doubt = True
            lines.fail(None)
        lines.close(reuse=not self._in_doubt)
        if not self._in_doubt:
            return None
        # A retry gets the same grant. It is not tied to a connection, whichever agent gets it.
        retry = self._message(0, is_tied=False)
        reply, _ = await lines.ask(retry, now() + self._agents.timeout)
        return reply if reply.outcome == "ok" else None

    def _message(self, wait: float, *, is_tied: bool = True) -> Message:
        body = self._job.fields | {
            "wait": _http.to_duration(min(wait, _WAIT_MAX)),
            "idempotency_key": self._idempotency_key,
        }
        if is_tied and self.lines.agent.is_local:
            body["release_on_disconnect"] = True
        return _http.post("acquire", body)


class _Owner:
    """Only the caller's objects refer to it, so its end says that the lock was dropped."""


class LockJob:
    def __init__(
        self, agents: Agents, request: Request, watch: Optional[_watch.Watch], owner: _Owner
    ) -> None:
        self.agents = agents
        self.fields = _describe(request)
        self.key = _arguments.to_bytes(request.keys[0]) or b""
        self.granted: Future[Lease] = Future()
        self.warning: Optional[str] = None
        self.task = task = Task(self._run)
        self._request = request
        self._watch = watch
        self._owner = weakref.ref(owner, lambda _: task.wake())
        self._is_stopped = False
        self._lease: Optional[Lease] = None
        self._began_at = now()
        self._warn_at = self._began_at + agents.timeout
        self.wait_end = self._began_at + (request.wait_ms / 1000 if request.wait_ms else NEVER)

    def stop(self) -> None:
        self._is_stopped = True
        if self._lease is not None:
            self._lease.end_use()
        self.task.wake()

    def is_wanted(self) -> bool:
        return not self._is_stopped and self._owner() is not None

    def gives_up_at(self) -> float:
        """Later than the end of the wait, because the agent's answer comes after that."""
        limit = self._began_at + self.agents.timeout
        if self._request.wait_ms < 0:
            return limit
        return min(self.wait_end + 2 * PATIENCE, NEVER if self.agents.was_reached else limit)

    def first_agent(self) -> Optional[Agent]:
        """The agent that has the locks in `holding`."""
        for job in list(self.agents.jobs) if self._request.holding else ():
            lease = job._lease if isinstance(job, LockJob) else None
            if lease is not None and lease.token in self._request.holding:
                return lease.lines.agent
        return None

    def warn(self, lines: Lines) -> None:
        """Once, so that a wait without a limit does not hide an outage."""
        if now() >= self._warn_at and self.agents.was_reached:
            self._warn_at = NEVER
            self.warning = str(lines.error(False))

    async def _run(self) -> None:
        try:
            await self.agents.run(self, self._take_and_keep)
        except Error as error:
            self.granted.fail(error)
        except Exception as error:
            self.granted.fail(Error(f"the client failed: {error!r}"))
            raise

    async def _take_and_keep(self) -> None:
        while not self.granted.is_done:
            wait = _Wait(self)
            try:
                reply = await self._await_grant(wait)
                if reply is not None:
                    lease = self._lease = self._to_lease(wait, reply)
                    await self._keep(lease)
                    await self._give_back(lease)
                elif reply := await wait.withdraw():
                    await self._give_back(self._to_lease(wait, reply))
            finally:
                wait.lines.close(reuse=False)

    async def _await_grant(self, wait: _Wait) -> Optional[Reply]:
        try:
            reply = await wait.await_answer()
            if reply.outcome == "ok":
                return reply
            if reply.outcome == "held" and self._request.wait_ms >= 0:
                # A retry after the end of the wait.
                raise NotGrantedInTime(reply.text)
            if reply.outcome != "timed-out" or self.wait_end - reply.sent_at <= _WAIT_MAX:
                raise reply.error()
        except Error as error:
            self.granted.fail(error)
        return None

    def _to_lease(self, wait: _Wait, grant: Reply) -> Lease:
        return Lease(
            self.agents, self.task, wait.lines, self._request, self.key, grant, wait.first_sent_at
        )

    async def _keep(self, lease: Lease) -> None:
        """If the lock is lost before it can be handed out, the wait begins again."""
        until = max(self.gives_up_at(), now() + PATIENCE)
        if await lease.confirm(until, self.is_wanted):
            self.granted.set(lease)
            try:
                await lease.hold(self.is_wanted)
            finally:
                if self._watch is not None and lease.loss_reason != RELEASED:
                    self._watch.on_loss()
        elif not self.is_wanted():
            self.granted.fail(Error(CLOSED))
        elif now() >= self.gives_up_at():
            self.granted.fail(lease.lines.error(False))

    async def _give_back(self, lease: Lease) -> None:
        with contextlib.suppress(Error):
            await lease.give_back(self.is_wanted)


class ClientGrant(Grant):
    def __init__(self, lease: Lease, owner: _Owner) -> None:
        self.token = lease.token
        self._lease = lease
        self._owner = owner

    def remaining(self) -> float:
        return self._lease.remaining()

    def loss_reason(self) -> str:
        return self._lease.loss_reason or "none"

    def value(self, number: int) -> bytes:
        values = self._lease.values
        return values[number] if number < len(values) else b""

    def made_progress(self) -> None:
        self._lease.made_progress()

    def end_use(self) -> None:
        self._lease.end_use()

    def set_value(self, key: Optional[bytes], value: bytes, stays: bool) -> None:
        self._lease.set_value(key, value, stays).result()

    def renew(self, ttl_ms: int) -> None:
        self._lease.renew(ttl_ms / 1000).result()

    def release(self) -> None:
        self._lease.release().result()

    def hand_over(self, heir: Optional[bytes]) -> bool:
        return self._hand_over(heir).result()

    async def set_value_async(self, key: Optional[bytes], value: bytes, stays: bool) -> None:
        await self._lease.set_value(key, value, stays).result_async()

    async def renew_async(self, ttl_ms: int) -> None:
        await self._lease.renew(ttl_ms / 1000).result_async()

    async def release_async(self) -> None:
        await self._lease.release().result_async()

    async def hand_over_async(self, heir: Optional[bytes]) -> bool:
        return await self._hand_over(heir).result_async()

    def _hand_over(self, heir: Optional[bytes]) -> Future[bool]:
        # Checked here, because the lock is to stay held.
        if not heir or len(heir) > _HEIR_BYTES_MAX:
            raise Error(f"the successor's name must have 1 to {_HEIR_BYTES_MAX} bytes")
        return self._lease.release(heir)


class ClientAttempt(Attempt):
    def __init__(self, agents: Agents, request: Request, watch: Optional[_watch.Watch]) -> None:
        self._agents = agents
        self._request = request
        self._watch = watch
        self._owner = _Owner()
        self._job: Optional[LockJob] = None

    def poll(self, timeout_ms: int) -> Optional[Grant]:
        if self._job is None:
            self._job = LockJob(self._agents, self._request, self._watch, self._owner)
            self._agents.start(self._job)
        job = self._job
        if job.granted.wait(timeout_ms / 1000):
            return ClientGrant(job.granted.get(), self._owner)
        warning, job.warning = job.warning, None
        if warning is not None:
            logger.warning("still waiting for the lock %r: %s", self._request.keys[0], warning)
        return None

    def abandon(self) -> None:
        if self._job is not None:
            self._job.stop()

    async def pause(self) -> None:
        assert self._job is not None
        await self._job.granted.wait_async(SIGNALS_EVERY_MS / 1000)
