"""Repeats requests until each has one true answer (contract.md, section 2). No I/O."""

from __future__ import annotations

import collections
from typing import NamedTuple, Optional

from cachalot._chooser import Chooser, Handler, Link, ignore
from cachalot._timers import NEVER, Timer, Timers
from cachalot._wire import Json, Reply

# It doubles four times.
_RETRY_PAUSE = 0.05
# Open requests on a link, beyond which calls that wait, and then all calls, are held back. The
# agent refuses any request beyond 16,384, even a renewal.
_OPEN_MAX = {True: 7000, False: 12000}
_DEFERRED = (
    "this client has deferred the acquire so that no renewal is late; "
    "ask for fewer locks at a time, or use longer leases"
)


class Copy(NamedTuple):
    """The first copy of a request, if the caller has sent that itself."""

    link: Link
    number: int
    sent_at: float


class Query(NamedTuple):
    """A request that needs no lock."""

    route: str
    body: Json
    # For how long it is repeated. None: for the client's timeout.
    patience: Optional[float] = None

    @property
    def is_wait(self) -> bool:
        """Of a watch, an observer or connect(), unlike a read that the client's timeout limits."""
        return self.route == "events" or self.patience is not None

    @property
    def has_effect(self) -> bool:
        return self.route == "revoke"


class Call:
    """One request with its retries."""

    # Whether the agent may withhold its answer.
    waits = False
    has_effect = False
    # Whether it may be sent again after it may have taken effect.
    is_repeatable = True
    # Whether it goes on although no agent trusts the client, or the client is closed.
    is_clean_up = False
    # Whether it asks for a further lock, so that its first copy waits for renewals.
    adds_lock = False
    # Answers that hold whatever became of earlier copies.
    decisive: tuple[str, ...] = ("ok",)

    def __init__(self, route: str, body: Json, answer_by: float, on_done: Handler) -> None:
        self.route = route
        self.body = body
        self.answer_by = answer_by
        self.on_done = on_done
        # Where a copy is open, and when the latest copy was sent.
        self.link: Optional[Link] = None
        self.sent_at = NEVER
        self.sent_as = 0
        # An earlier copy may have had an effect.
        self.is_in_doubt = False
        self.refusal: Optional[Reply] = None
        # It has ended with a decisive answer.
        self.is_decided = False
        self.retries = 0
        self.deadline: Optional[Timer] = None
        self.pause: Optional[Timer] = None

    def prepare(self, link: Link) -> Optional[Json]:
        """The body of the next copy. None: it cannot be sent yet, and each flush asks again."""
        return self.body

    def should_retry(self, reply: Reply) -> bool:
        return reply.is_transient


class Calls:
    def __init__(self, timers: Timers, chooser: Chooser) -> None:
        # In the order of their beginnings.
        self.open: dict[Call, None] = {}
        self._timers = timers
        self._chooser = chooser
        self._queues: dict[bool, collections.deque[Call]] = {
            waits: collections.deque() for waits in (False, True)
        }
        # Those that could not be prepared.
        self._blocked: list[Call] = []
        # The new acquires that wait for renewals (rule 4.2).
        self._deferred: collections.OrderedDict[Call, None] = collections.OrderedDict()

    def begin(self, call: Call, sent: Optional[Copy] = None) -> None:
        self.open[call] = None
        call.deadline = self._timers.set(call.answer_by, lambda: self.give_up(call))
        if sent is not None:
            link, number, call.sent_at = sent
            if link is self._chooser.active:
                call.link = link
                link.await_reply(number, lambda reply: self._on_reply(call, link, reply))
                return
            call.is_in_doubt = True
        self._queues[call.waits].append(call)

    def finish(self, call: Call, reply: Reply) -> None:
        """Answers it, unless it has been answered."""
        if call not in self.open:
            return
        del self.open[call]
        if self._deferred:
            self._deferred.pop(call, None)
        self._timers.cancel(call.deadline)
        self._timers.cancel(call.pause)
        if call.route == "events" and call.link is not None:
            call.link.ask("withdraw", {"id": call.sent_as}, ignore)
        call.is_in_doubt |= call.has_effect and call.link is not None
        call.link = None
        call.is_decided = reply.outcome in call.decisive
        if call.is_in_doubt and not call.is_decided:
            reply = Reply(reply.status, reply.body | {"effect": "unknown"})
        elif reply.is_unknown:
            reply = Reply(reply.status, reply.body | {"effect": "refused"})
        try:
            call.on_done(reply)
        except Exception as error:
            # It must not pass for a fault of the connection: a new one would not repeat this call.
            raise RuntimeError(f"the answer to {call.route} could not be processed") from error

    def explain(self, call: Call) -> Reply:
        """Why it has no answer yet."""
        problem, link = self._chooser.problem(), self._chooser.active
        if not problem and call in self._deferred:
            problem = _DEFERRED
        if problem and call.refusal is not None and link is not None and "text" not in link.hello:
            # Only a refusal names a state such as a quarantine.
            problem += f"; last refusal: {call.refusal.text}"
        if problem or call.refusal is None:
            return Reply.failure("unavailable", problem or "no answer from the agent in time")
        return call.refusal

    def give_up(self, call: Call) -> None:
        self.finish(call, self.explain(call))

    def refuse_all(self, reply: Reply) -> None:
        for call in [each for each in self.open if not each.is_clean_up]:
            self.finish(call, reply)

    def on_link_changed(self) -> None:
        self._deferred.clear()
        for queue in (*self._queues.values(), self._blocked):
            queue.clear()
        for call in list(self.open):
            call.is_in_doubt |= call.has_effect and call.link is not None
            call.link, call.retries = None, 0
            self._timers.cancel(call.pause)
            if call.is_in_doubt and not call.is_repeatable:
                self.finish(call, Reply.failure("unavailable", "the connection broke"))
            else:
                self._queues[call.waits].append(call)

    def flush(self) -> None:
        link = self._chooser.active
        while self._blocked:
            call = self._blocked.pop()
            self._queues[call.waits].appendleft(call)
        now = self._timers.now
        while self._deferred and link is not None:
            if len(link.pending) >= _OPEN_MAX[True] or not link.admit_acquire(now):
                break
            self._send(self._deferred.popitem(last=False)[0], link)
        for waits, queue in self._queues.items():
            while queue:
                call = queue[0]
                if call not in self.open:
                    queue.popleft()
                elif link is None or len(link.pending) >= _OPEN_MAX[waits]:
                    break
                elif call.adds_lock and call.sent_at == NEVER and not link.admit_acquire(now):
                    self._deferred[queue.popleft()] = None
                else:
                    self._send(queue.popleft(), link)

    def _send(self, call: Call, link: Link) -> None:
        body = call.prepare(link)
        if body is not None:
            call.link, call.sent_at = link, self._timers.now
            call.sent_as = link.ask(
                call.route, body, lambda reply: self._on_reply(call, link, reply)
            )
        else:
            self._blocked.append(call)

    def _on_reply(self, call: Call, link: Link, reply: Reply) -> None:
        if call.link is not link:
            return
        call.link = None
        if reply.status != 200:
            call.is_in_doubt |= call.has_effect and reply.is_unknown
            if call.should_retry(reply) and (call.is_repeatable or not call.is_in_doubt):
                call.refusal = reply
                retry_at = self._timers.now + _RETRY_PAUSE * 2 ** min(call.retries, 4)
                call.retries += 1
                queue = self._queues[call.waits]
                call.pause = self._timers.set(retry_at, lambda: queue.append(call))
                return
        self.finish(call, reply)
