"""An acquire with its retries and its cancellation (contract.md, section 2). No I/O."""

from __future__ import annotations

from typing import Callable, NamedTuple, Optional

from cachalot._calls import Call, Copy
from cachalot._chooser import VALIDITY_MAX, Handler, Link, ignore
from cachalot._lease import Lease, Terms
from cachalot._leases import Leases
from cachalot._passing import Redemption
from cachalot._timers import Timer
from cachalot._wire import CLOSED, OK, Json, Reply, to_duration

# The longest wait that an agent accepts.
_WAIT_MAX = 7 * 24 * 3600
# An agent's answer comes after the end of the wait.
_ANSWER_MARGIN = 2.0
# The fields that name an acquire, besides its idempotency key.
_IDENTITY = ("key", "key_base64", "mode", "permits", "takes", "also")


class _Cancellation(Call):
    is_clean_up = True


def to_acquire(
    link: Link, body: Json, terms: Terms, idempotency_key: str, wait: Optional[float]
) -> Json:
    """Completes the body of an acquire."""
    # If a late copy is granted and its agent fails, the lock lasts for this long.
    body["ttl"] = to_duration(min(terms.ttl, VALIDITY_MAX))
    body["idempotency_key"] = idempotency_key
    if wait is not None:
        body["wait"] = to_duration(min(max(wait, 0.001), _WAIT_MAX))
    if link.peer.is_local and not terms.hold_at_least:
        body["release_on_disconnect"] = True
    return body


class Begun(NamedTuple):
    """What a caller has done of an acquire itself, and the lease that it uses already."""

    copy: Copy
    idempotency_key: str
    lease: Optional[Lease] = None


class Acquisition:
    """An acquire, until the application has its lease. `on_done` then gets OK.

    wait: seconds, or None for a single try.
    predecessor: a lease that another process has detached. A new grant replaces it, whose token
    fences that process off.
    is_anchor: it is for a shared lease, which saves renewals.
    """

    def __init__(
        self,
        leases: Leases,
        claim: Json,
        terms: Terms,
        wait: Optional[float],
        on_done: Handler,
        on_loss: Callable[[], None],
        predecessor: Optional[Lease] = None,
        begun: Optional[Begun] = None,
        *,
        is_anchor: bool = False,
    ) -> None:
        self.leases = leases
        self.channel = channel = leases.channel
        self.claim = claim
        self.terms = terms
        self.is_anchor = is_anchor
        self.lease: Optional[Lease] = None
        self.call: Optional[Call] = None
        now = channel.timers.now
        margin = min(_ANSWER_MARGIN, channel.timeout)
        self.wait_end = None if wait is None else now + wait
        # Even the shortest wait has as long as a try to reach an agent.
        self.answer_by = now + max(channel.timeout, (wait or 0) + margin)
        self._on_done: Optional[Handler] = on_done
        self._on_loss = on_loss
        self._redemption = None if predecessor is None else Redemption(channel, predecessor)
        # An earlier acquire of this adoption may have had an effect.
        self._is_in_doubt = False
        self._timer: Optional[Timer] = None
        self._known_lease = None if begun is None else begun.lease
        if begun is None:
            self._ask()
        else:
            self.call = _Acquire(self, self._on_answer, begun.idempotency_key)
            channel.begin(self.call, begun.copy)

    def abandon(self) -> None:
        """Withdraws the request, or releases its lock."""
        self._finish(CLOSED)
        self._release()

    def withdraw(self) -> None:
        """The same if the application never got the lock, which then has no minimum hold."""
        if self.lease is not None:
            self.lease.held_until = 0
        self.abandon()

    def after_clean_up(self) -> Handler:
        """For a call that undoes a grant. A ticket is restored only after that."""
        return ignore if self._redemption is None else self._redemption.wait_for()

    def _release(self) -> None:
        if self.lease is not None:
            self.leases.release(self.lease, self.after_clean_up())

    def _ask(self) -> None:
        channel = self.channel
        if self._redemption is None:
            self._acquire()
        else:
            self.call = self._redemption.move(self.answer_by, self._on_moved)
            channel.begin(self.call)
        if not channel.chooser.was_reached and self._on_done is not None:
            self._set_timer(channel.timers.now + channel.timeout, self._fail_unless_reached)

    def _on_moved(self, reply: Reply) -> None:
        assert self._redemption is not None and self.call is not None
        if reply.status == 200:
            self._acquire()
        elif self._redemption.must_repeat(self.call):
            self._ask()
        else:
            doubt = {"effect": "unknown"} if self._is_in_doubt else {}
            self._finish(Reply(reply.status, reply.body | doubt))

    def _acquire(self) -> None:
        self.call = _Acquire(self, self._on_answer)
        self.channel.begin(self.call)

    def _set_timer(self, at: float, function: Callable[[], None]) -> None:
        self.channel.timers.cancel(self._timer)
        self._timer = self.channel.timers.set(at, function)

    def _fail_unless_reached(self) -> None:
        if not self.channel.chooser.was_reached and self.call is not None:
            self.channel.calls.give_up(self.call)

    def _on_answer(self, reply: Reply) -> None:
        channel, call, link = self.channel, self.call, self.channel.chooser.active
        assert isinstance(call, _Acquire)
        if reply.status == 200 and link is not None:
            lease, self._known_lease = self._known_lease, None
            if lease is None or lease.token != reply.body["token"]:
                lease = Lease(self.claim, self.terms, channel.who, reply.body, call.sent_at)
            self.lease = lease
            lease.on_change = self._on_lease_changed
            channel.pin(lease, link)
            self.leases.add(lease, call.sent_at, reply.body)
            if self._on_done is not None:
                confirm_by = max(self.answer_by, channel.timers.now + channel.timeout)
                self._set_timer(confirm_by, self._fail_unconfirmed)
            return
        # An agent undoes what it has refused, but may fail before it can.
        if call.is_in_doubt or call.refusal is not None or reply.outcome == "timed-out":
            call.cancel()
        if reply.outcome == "not-held" and self._redemption is not None:
            self._is_in_doubt |= reply.is_unknown
            self._ask()
        elif reply.outcome == "timed-out" and (self.wait_end or 0) - call.sent_at > _WAIT_MAX:
            self._ask()
        else:
            self._finish(reply)

    def _fail_unconfirmed(self) -> None:
        problem = self.channel.chooser.problem() or "the agent has not confirmed the grant"
        self._finish(Reply.failure("unavailable", problem, is_unknown=True))
        self.abandon()

    def _on_lease_changed(self) -> None:
        lease = self.lease
        assert lease is not None
        if lease.loss is None:
            self._finish(OK)
            if self._redemption is not None:
                self._redemption.complete()
        elif lease.is_confirmed:
            self._on_loss()
        elif self._on_done is not None:
            # It has ended before the application could have it.
            self._release()
            self._ask()

    def _finish(self, reply: Reply) -> None:
        on_done, self._on_done = self._on_done, None
        if on_done is None:
            return
        self.channel.timers.cancel(self._timer)
        if self.call is not None:
            self.channel.calls.finish(self.call, reply)
        if reply.status != 200 and self._redemption is not None:
            self._redemption.undo()
        on_done(reply)


class _Acquire(Call):
    waits = has_effect = True
    decisive = ("ok", "held", "timed-out", "deadlock")

    def __init__(self, acquisition: Acquisition, on_done: Handler, sent_key: str = "") -> None:
        super().__init__("acquire", acquisition.claim, acquisition.answer_by, on_done)
        self.adds_lock = not acquisition.is_anchor
        self._channel = acquisition.channel
        self._after_clean_up = acquisition.after_clean_up
        self._terms = acquisition.terms
        self._wait_end = acquisition.wait_end
        # Empty until the first copy.
        self._idempotency_key = sent_key
        leases = acquisition.leases
        self._held = [*filter(None, map(leases.by_token.get, self.body.get("holding", ())))]
        for lease in self._held:
            leases.keep_here(lease, self)

    def prepare(self, link: Link) -> Optional[Json]:
        channel = self._channel
        if any(not lease.is_here and lease.loss is None for lease in self._held):
            return None
        if not self._idempotency_key:
            self._idempotency_key = channel.draw_idempotency_key()
        wait = None if self._wait_end is None else self._wait_end - channel.timers.now
        return to_acquire(link, self.body | channel.who, self._terms, self._idempotency_key, wait)

    def cancel(self) -> None:
        if not self._idempotency_key:
            return
        identity = {field: self.body[field] for field in _IDENTITY if field in self.body}
        body = identity | self._channel.who | {"idempotency_key": self._idempotency_key}
        answer_by = self._channel.timers.now + VALIDITY_MAX
        self._channel.calls.begin(_Cancellation("cancel", body, answer_by, self._after_clean_up()))
