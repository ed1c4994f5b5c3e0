"""Passes a lock to another process with a ticket (contract.md, rules 7.3 and 7.4). No I/O."""

from __future__ import annotations

from typing import Callable, Optional

from cachalot._calls import Call
from cachalot._channel import Channel
from cachalot._chooser import Handler, Link
from cachalot._lease import Lease
from cachalot._leases import Leases, Renewal
from cachalot._wire import CLOSED, Json, Reply, read_printable, to_duration

# For how long each step of a clean-up is repeated.
_CLEAN_UP_TIME = 60.0


def _revoked_as_lost(reply: Reply) -> Reply:
    if (demand := reply.body.get("must_release")) is None:
        return reply
    return Reply(409, {"outcome": "not-held", "text": read_printable(demand, "text") or "revoked"})


def _release(channel: Channel, lease: Lease, other_secret: str = "") -> None:
    lease.lease_end = max(lease.lease_end, channel.timers.now + _CLEAN_UP_TIME)
    channel.give_back(lease, other_secret=other_secret)


class _Move(Call):
    """Moves a lock here, and with `new_secret` replaces its secret. Of several such calls with one
    secret, one succeeds. A cluster that has not enabled that feature answers 400."""

    decisive = ("ok", "not-held")

    def __init__(self, lease: Lease, new_secret: str, answer_by: float, on_done: Handler) -> None:
        body = lease.name | lease.who | ({"new_secret": new_secret} if new_secret else {})
        super().__init__("renew", body, answer_by, lambda reply: on_done(_revoked_as_lost(reply)))
        self.has_effect = bool(new_secret)
        self.may_send: Callable[[], bool] = lambda: True

    def prepare(self, link: Link) -> Optional[Json]:
        return self.body if self.may_send() else None


class Detachment:
    """Leaves a lease held for `ttl` under a secret of its own, or else releases it."""

    def __init__(self, leases: Leases, lease: Lease, ttl: float, on_done: Handler) -> None:
        self._leases = leases
        self._channel = channel = leases.channel
        self._lease = lease
        self._ttl = ttl
        self._on_done = on_done
        self._answer_by = channel.timers.now + channel.timeout
        self._call: Optional[Call] = None
        # The lock may have it instead of that of the lease.
        self._new_secret = ""
        self._is_detached = False
        self._renew()

    def abandon(self) -> None:
        """Nobody gets the ticket."""
        if self._call is not None:
            self._channel.calls.finish(self._call, CLOSED)
        if self._is_detached:
            self._is_detached = False
            _release(self._channel, self._lease)

    def _begin(self, call: Call) -> None:
        self._call, call.answer_by = call, self._answer_by
        self._channel.begin(call)

    def _renew(self) -> None:
        self._begin(Renewal(self._leases, self._lease, self._ttl, self._on_renewed))

    def _on_renewed(self, reply: Reply) -> None:
        lease, link, reply = self._lease, self._channel.chooser.active, _revoked_as_lost(reply)
        if reply.status != 200 or link is None or not lease.binds_to(link):
            return self._change_secret(reply)
        self._begin(Call("detach", lease.name | lease.who, self._answer_by, self._on_unbound))

    def _on_unbound(self, reply: Reply) -> None:
        # It is bound to another connection than this one.
        self._renew() if reply.outcome == "not-held" else self._change_secret(reply)

    def _change_secret(self, unbound: Reply) -> None:
        lease = self._lease
        if unbound.status != 200 or not lease.is_portable:
            return self._end(unbound)

        def on_done(reply: Reply) -> None:
            if reply.status == 200:
                lease.who = lease.who | {"secret": secret}
            elif call.is_in_doubt or reply.outcome == "not-held":
                self._new_secret = secret
            self._end(unbound if reply.status == 400 and not call.is_in_doubt else reply)

        secret = self._channel.draw_word()
        call: Call = _Move(lease, secret, self._answer_by, on_done)
        call.body["ttl"] = to_duration(self._ttl)
        self._begin(call)

    def _end(self, reply: Reply) -> None:
        self._is_detached = reply.status == 200
        if self._is_detached:
            self._channel.unpin(self._lease)
        else:
            _release(self._channel, self._lease, self._new_secret)
        self._on_done(reply)


class Redemption:
    """One use of a ticket. It gives the ticket's lease a new secret, so that a ticket works only
    once, and undoes that if no new grant replaces the lease."""

    def __init__(self, channel: Channel, lease: Lease) -> None:
        self._channel = channel
        self._lease = lease
        self._ticket_secret: str = lease.who.get("secret", "")
        # Empty if the secret cannot be changed.
        self._new_secret = self._ticket_secret and channel.draw_word()
        # Whether the lock has the new secret, and whether it may have it.
        self._has_changed = self._is_in_doubt = False
        self._is_over = False
        # The number of cancellations and releases that the clean-up has to follow.
        self._awaited = 0

    def move(self, answer_by: float, on_done: Handler) -> Call:
        """A call that brings the lease to the present agent, where alone it can be replaced."""
        secret = "" if self._has_changed else self._new_secret

        def finish(reply: Reply) -> None:
            if secret and reply.status == 400 and not call.is_in_doubt:
                self._new_secret = ""
            elif secret:
                self._is_in_doubt = call.is_in_doubt
                self._note_change(reply)
            if reply.outcome == "not-held":
                self._discard()
            on_done(reply)

        call: _Move = _Move(self._lease, secret, answer_by, finish)
        call.may_send = lambda: self._lease.token not in self._channel.restoring
        return call

    def must_repeat(self, move: Call) -> bool:
        """Whether that call was refused only because the secret cannot be changed."""
        return "new_secret" in move.body and not self._new_secret

    def wait_for(self) -> Handler:
        """Delays the clean-up until the result is called."""

        def resume(reply: Reply) -> None:
            self._awaited -= 1

        self._awaited += 1
        return resume

    def complete(self) -> None:
        """A new grant has replaced the lease."""
        self._is_over = True
        _release(self._channel, self._lease)

    def undo(self) -> None:
        if self._is_over or not (self._has_changed or self._is_in_doubt):
            return
        self._channel.restoring[self._lease.token] += 1
        if self._has_changed:
            return self._restore()

        def on_decided(reply: Reply) -> None:
            self._note_change(reply)
            self._restore() if reply.status == 200 else self._end_clean_up(reply)

        self._clean_up(self._new_secret, on_decided)

    def _note_change(self, reply: Reply) -> None:
        if reply.status == 200:
            self._has_changed = True
            self._lease.who = self._lease.who | {"secret": self._new_secret}

    def _restore(self) -> None:
        self._clean_up(self._ticket_secret, self._end_clean_up)

    def _clean_up(self, secret: str, on_done: Handler) -> None:
        call = _Move(self._lease, secret, self._channel.timers.now + _CLEAN_UP_TIME, on_done)
        call.is_clean_up, call.may_send = True, lambda: not self._awaited
        self._channel.calls.begin(call)

    def _end_clean_up(self, reply: Reply) -> None:
        restoring, token = self._channel.restoring, self._lease.token
        restoring[token] -= 1
        if not restoring[token]:
            del restoring[token]
        # No other process could release it.
        if reply.status != 200 and not reply.is_transient:
            self._discard()

    def _discard(self) -> None:
        """An agent answers for a revoked lock as for a spent ticket, whose release does nothing."""
        self._is_over = True
        other_secret = self._ticket_secret if self._has_changed else self._new_secret
        _release(self._channel, self._lease, other_secret)
