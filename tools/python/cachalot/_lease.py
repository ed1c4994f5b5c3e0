"""Keeps one lock that an agent has granted, and tells for how long it is certainly held.

The rules on which mutual exclusion depends:
- An answer's `valid_ms` counts from before its request was sent.
- Once `remaining` has been zero, it stays zero.
- It is zero before a release is sent, and before a connection of the lock is closed.
"""

from __future__ import annotations

import collections
from typing import Any, Callable, NamedTuple, Optional

from cachalot import _http
from cachalot._agents import PATIENCE, Agents, Lines
from cachalot._call import Request
from cachalot._errors import Error, LockLost, OutcomeUnknown, Unavailable
from cachalot._http import Json, Message, Reply
from cachalot._loop import NEVER, Future, Task, now

RELEASED = "released"
_EXPIRED = "expired"
# This machine's clock may run 0.1 % slower than the agent's.
_CLOCK_RATE_MIN = 0.999
_TTL_MIN = 0.1
_CHECK_INTERVAL_MIN = 0.03
_CHECK_INTERVAL_MAX = 1.0
_PATIENCE_MIN = 0.05


class _Command:
    """A holder's call that sets a value or, without one, renews the lock for `ttl`."""

    def __init__(self, until: float, value: Optional[Json], ttl: float) -> None:
        self.until = until
        self.value = value
        self.ttl = ttl
        self.future: Future[None] = Future()
        # The requests for it that were sent and not refused.
        self.doubts = 0


class _Purpose(NamedTuple):
    """What a request is meant to do."""

    command: Optional[_Command] = None
    # By how much it extends the lease.
    ttl: float = 0
    is_automatic: bool = False


class Lease:
    """The methods that are not coroutines may be called by any thread."""

    def __init__(
        self,
        agents: Agents,
        task: Task[Any],
        lines: Lines,
        request: Request,
        key: bytes,
        grant: Reply,
        first_sent_at: float,
    ) -> None:
        self.token = int(grant.body["token"])
        self.values = _http.read_values(grant.body)
        self.lines = lines
        self._agents = agents
        self._task = task
        self._request = request
        self._key = key
        self._ttl = request.ttl_ms / 1000
        self._is_portable = bool(grant.body.get("portable"))
        # The end of the ttl, beyond which a move must not prolong the lock.
        self._ttl_end = now() + self._ttl
        self._renewed_at = first_sent_at
        self._progress_at = 0.0
        # The latest end that an agent has promised.
        self._end = 0.0
        self._check_at = 0.0
        # Whether the present connection has the lock, as far as is known.
        self._is_here = True
        self._commands: collections.deque[_Command] = collections.deque()

        self.is_handed_out = False
        self.loss_reason: Optional[str] = None
        self._is_in_use = True
        self._heir: Optional[bytes] = None
        self._released: Future[bool] = Future()

        if not self._must_release(grant):
            self._extend(grant)
        # After a long wait, little may be left of what the grant promised.
        self._is_confirmed = self._end - now() > now() - grant.sent_at
        if not self._is_confirmed:
            self._check_at = 0

    def remaining(self) -> float:
        if self.loss_reason is None:
            left = self._end - now()
            if self._task.is_inherited:
                self.loss_reason = "closed"
            elif left <= 0:
                self.loss_reason = _EXPIRED
            else:
                return left
        return 0

    def made_progress(self) -> None:
        self._progress_at = now()

    def set_value(self, key: Optional[bytes], value: bytes, stays: bool) -> Future[None]:
        body = _http.text_field("key", key or self._key) | _http.text_field("value", value)
        return self._post(body | {"token": str(self.token), "stays": bool(stays)}, 0)

    def renew(self, ttl: float) -> Future[None]:
        return self._post(None, ttl)

    def release(self, heir: Optional[bytes] = None) -> Future[bool]:
        """Its result says whether `heir` got the lock."""
        if self.remaining() == 0:
            self.end_use()
            raise LockLost(self.loss_reason)
        self._heir = heir
        self.end_use(RELEASED)
        return self._released

    def end_use(self, reason: str = "closed") -> None:
        self.loss_reason = self.loss_reason or reason
        self._is_in_use = False
        self._task.wake()

    def _post(self, value: Optional[Json], ttl: float) -> Future[None]:
        command = _Command(now() + self._agents.timeout, value, ttl)
        self._commands.append(command)
        # Only now: the task fails the commands that it finds after the loss.
        if self.remaining() == 0:
            raise LockLost(self.loss_reason)
        self._task.wake()
        return command.future

    async def confirm(self, until: float, is_wanted: Callable[[], bool]) -> bool:
        """Whether an agent has promised enough time to hand the lock out."""

        def end() -> float:
            goes_on = is_wanted() and not self._is_confirmed and self.loss_reason is None
            return min(until, self._ttl_end) if goes_on else 0

        await self._keep(end)
        self.is_handed_out = self._is_confirmed and is_wanted() and self.remaining() > 0
        return self.is_handed_out

    async def hold(self, is_wanted: Callable[[], bool]) -> None:
        """Returns when the lock is lost, released or no longer wanted."""

        def end() -> float:
            if self._is_in_use and not is_wanted():
                self.end_use()
            return self._end if self.remaining() > 0 else 0

        try:
            await self._keep(end)
        finally:
            self.loss_reason = self.loss_reason or "closed"
            while self._commands:
                self._commands.popleft().future.fail(LockLost(self.loss_reason))

    async def give_back(self, is_wanted: Callable[[], bool]) -> None:
        try:
            # A holder that has been told of a loss may need the promised time to stop.
            while self._may_be_at_work() and is_wanted():
                await self.lines.receive(self._end)
            await self._release()
        finally:
            self._released.fail(LockLost(self.loss_reason))

    def _may_be_at_work(self) -> bool:
        is_in_use = self.is_handed_out and self._is_in_use and self.loss_reason != RELEASED
        return is_in_use and now() < self._end

    async def _release(self) -> None:
        body = self._name() | _http.text_field("heir", self._heir)
        if self.is_handed_out and self.loss_reason != RELEASED and now() >= self._end:
            body["lost"] = True
        message = _http.post("release", body)
        try:
            reply, in_doubt = await self.lines.ask(message, now() + self._agents.timeout)
        except Error as error:
            self._released.fail(error if type(error) is not Error else Unavailable(*error.args))
            # Its holder goes on, but others would wait for the rest of the ttl.
            reply, in_doubt = await self.lines.ask(message, self._ttl_end)
        is_gone = reply.outcome in ("ok", "not-held")
        self.lines.close(reuse=is_gone)
        if reply.outcome == "ok":
            self._released.set("token" in reply.body and self._heir is not None)
        elif not (is_gone and in_doubt):
            self._released.fail(reply.error())
        elif self._heir is None:
            self._released.set(False)
        else:
            self._released.fail(OutcomeUnknown("the lock is released; its successor is unknown"))

    async def _keep(self, end: Callable[[], float]) -> None:
        lines = self.lines
        turn_ends: Optional[float] = None
        while now() < (until := end()):
            until = min(until, self._expire_commands())
            due = max(self._due(), lines.not_before)
            if turn_ends is None and now() >= due:
                turn_ends = now() + self._patience()
                if not lines.is_busy:
                    await lines.send(self._next_message(), min(turn_ends, until))
                continue  # The holder may have woken the task meanwhile.
            reply = await lines.receive(min(turn_ends or due, until))
            if reply is not None:
                was_asked = reply.agent is lines.agent
                self._take(reply)
                if was_asked or reply.agent is lines.agent:
                    turn_ends = None
            elif turn_ends is not None and now() >= turn_ends:
                self._fail(None)
                turn_ends = None

    def _patience(self) -> float:
        if not self.is_handed_out:
            return min(max(self._ttl / 4, _PATIENCE_MIN), PATIENCE)
        return min(max((self._end - now()) / 4, _PATIENCE_MIN), PATIENCE)

    def _may_renew(self) -> bool:
        has_progressed = self._progress_at > self._renewed_at or not self.is_handed_out
        return self._request.renew and (has_progressed or not self._request.must_progress)

    def _renew_at(self) -> float:
        return self._renewed_at + self._ttl / 3 if self._may_renew() else NEVER

    def _due(self) -> float:
        if self._commands or not self._is_here:
            return 0
        return min(self._check_at, self._renew_at())

    def _expire_commands(self) -> float:
        """Returns when the next one expires."""
        while self._commands:
            command = self._commands[0]
            if not command.future.is_done:
                if now() < command.until:
                    return command.until
                command.future.fail(self.lines.error(command.doubts > 0))
            self._commands.popleft()
        return NEVER

    def _next_message(self) -> Message:
        command = self._commands[0] if self._commands else None
        if now() >= self._renew_at():
            return self._renewal(_Purpose(ttl=self._ttl, is_automatic=True))
        if not self._is_here:
            return self._renewal(_Purpose())
        if command is None or now() >= self._check_at:
            message = _http.post("check", self._name())
            message.context = _Purpose()
            return message
        command.doubts += 1
        if command.value is None:
            return self._renewal(_Purpose(command, command.ttl))
        message = _http.post("value", command.value)
        message.context = _Purpose(command)
        return message

    def _renewal(self, purpose: _Purpose) -> Message:
        """Also moves the lock to the agent that gets it, and ties it to the connection."""
        ttl = purpose.ttl
        if purpose.command is None:
            ttl = max(ttl, self._ttl_end - now(), _TTL_MIN)
        body = self._name() | {"ttl": _http.to_duration(ttl)}
        if self.lines.agent.is_local:
            body["release_on_disconnect"] = True
        message = _http.post("renew", body)
        message.context = purpose
        return message

    def _name(self) -> Json:
        return _http.text_field("key", self._key) | {"token": str(self.token)}

    def _take(self, reply: Reply) -> None:
        is_present = reply.agent is self.lines.agent
        message = reply.message
        if message is None or not isinstance(message.context, _Purpose):
            # An idle connection was closed, or an earlier try of the acquire was answered.
            self._is_here &= not is_present
            return
        command = message.context.command
        if reply.outcome == "ok":
            self._take_success(reply, message.route, message.context)
            return
        if command is not None and not reply.is_unknown:
            command.doubts -= 1
        if reply.outcome == "not-held" and is_present:
            self.loss_reason = self.loss_reason or reply.text
        elif command is not None and not reply.is_transient and reply.outcome != "not-held":
            command.future.fail(reply.error())
        elif is_present:
            # The agent may have restarted: a renewal gives it the lock back.
            self._fail(reply, stay=message.route != "renew")

    def _take_success(self, reply: Reply, route: str, purpose: _Purpose) -> None:
        if self._must_release(reply) or (self.is_handed_out and self.remaining() == 0):
            return
        if route == "renew":
            self._is_here = True
            self._is_portable = bool(reply.body.get("portable"))
            self._ttl_end = max(self._ttl_end, reply.sent_at + purpose.ttl)
            if purpose.is_automatic:
                self._renewed_at = max(self._renewed_at, reply.sent_at)
            self.lines.succeed(reply.agent)
        if route != "value":
            self._extend(reply)
            self._is_confirmed = self._end > now()
        if purpose.command is not None:
            purpose.command.future.set(None)

    def _must_release(self, reply: Reply) -> bool:
        demand = reply.body.get("must_release")
        # An agent from which the lock has moved has no say any more.
        if demand is not None and reply.agent is self.lines.agent:
            words = [_http.read_text(demand, "reason"), _http.read_text(demand, "text")]
            self.loss_reason = self.loss_reason or ": ".join(filter(None, words))
        return demand is not None

    def _extend(self, reply: Reply) -> None:
        promised = reply.sent_at + int(reply.body["valid_ms"]) / 1000 * _CLOCK_RATE_MIN
        self._end = max(self._end, min(promised, self._ttl_end))
        interval = (self._end - now()) / 3
        self._check_at = now() + min(max(interval, _CHECK_INTERVAL_MIN), _CHECK_INTERVAL_MAX)

    def _fail(self, reply: Optional[Reply], *, stay: bool = False) -> None:
        self._is_here = False
        self.lines.fail(reply, stay=stay or not self._is_portable)
