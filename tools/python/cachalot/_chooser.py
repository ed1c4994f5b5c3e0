"""Chooses the connection on which a client sends its requests (contract.md, section 3). No I/O."""

from __future__ import annotations

import collections
import itertools
from typing import Callable, NamedTuple, Optional

from cachalot._timers import NEVER, Timers
from cachalot._wire import Json, Reply, read_printable

Handler = Callable[[Reply], None]

_LINKS_PER_AGENT_MAX = 3
# The next attempt begins beside one that has taken so long (RFC 8305).
_DIAL_STAGGER = 0.4
# An attempt may make room for another after this time, which doubles twice.
_DIAL_PATIENCE = 1.5
# After all agents have failed. It doubles three times.
_DIAL_PAUSE = 0.05
_UNREADY_INTERVAL = 0.1
_RECOUNT_INTERVAL = 0.4
# No lock is valid for longer without its cluster.
VALIDITY_MAX = 60.0
# With so many locks in open renewals, the client is behind (rule 4.2).
_BEHIND_FROM = 512
# With so many, further locks wait for their renewal (rule 4.3).
_RENEWING_MAX = 4096
# The next renewal would wait behind the requests that follow the last one answered.
_AHEAD_MAX = 1024
_DEFERRED_INTERVAL = 1.0
# A hello need not say why, as in a quarantine.
_UNREADY = "it is not ready; see `cachalot status`"


def ignore(reply: Reply) -> None:
    pass


class Peer(NamedTuple):
    """What the driver knows of the other end of a link."""

    is_local: bool = False
    # How many addresses its name has.
    addresses: int = 1


class Target(NamedTuple):
    """The address of a failed attempt, and all that its name has in that IP family.

    The other family leads to the same agents, or to none, as ::1 of localhost often does.
    """

    address: str = ""
    family: tuple[str, ...] = ()


class Link:
    """One connection. The driver opens it, and sends what `outbox` holds."""

    def __init__(self, agent: int, now: float) -> None:
        self.agent = agent
        self.peer = Peer()
        self.target = Target()
        self.outbox: list[Json] = []
        self.pending: dict[int, Handler] = {}
        self.hello: Json = {}
        self.opened_at = self.greeted_at = self.heard_at = now
        self.awaits_hello = True
        self.unready_since = NEVER
        self.numbers = itertools.count(1)
        # The number of locks that open renewals list.
        self._renewing = 0
        # The numbers of the requests after the last one answered. A borrower's leave gaps.
        self._ahead: collections.deque[int] = collections.deque()
        self._acquire_at = -NEVER

    @property
    def has_room_for_renewals(self) -> bool:
        return self._renewing < _RENEWING_MAX

    @property
    def is_behind(self) -> bool:
        return self._renewing >= _BEHIND_FROM

    def ask(self, route: str, body: Json, on_reply: Handler) -> int:
        number = next(self.numbers)
        self.await_reply(number, on_reply)
        self.outbox.append({"id": number, "route": route, "body": body})
        return number

    def await_reply(self, number: int, on_reply: Handler) -> None:
        self.pending[number] = on_reply
        self._ahead.append(number)

    def take_handler(self, number: int) -> Optional[Handler]:
        """For the reply that has arrived."""
        while self._ahead and self._ahead[0] <= number:
            self._ahead.popleft()
        return self.pending.pop(number, None)

    def renew(self, route: str, count: int, body: Json, on_reply: Handler) -> None:
        """Asks for a renewal that lists `count` locks."""

        def finish(reply: Reply) -> None:
            self._renewing -= count
            on_reply(reply)

        self._renewing += count
        self.ask(route, body, finish)

    def admit_acquire(self, now: float) -> bool:
        """Whether a new acquire may be sent now. If so, it counts as sent."""
        if self.is_behind or len(self._ahead) >= _AHEAD_MAX:
            if now < self._acquire_at:
                return False
            self._acquire_at = now + _DEFERRED_INTERVAL
        return True


class Needs:
    """What the client's locks and calls ask of an agent."""

    def __init__(self) -> None:
        self.is_busy = False
        # The shortest promise for a lock.
        self.span = NEVER
        # Until then a lock may await its release, although none is held.
        self.first_leases_end = -NEVER
        # Since when no renewal was confirmed.
        self.stalled_since = NEVER
        # The tokens of locks that only the member `anchor` can renew or release.
        self.anchored: set[str] = set()
        self.anchor = ""


class _ClusterPin:
    """A recovery changes a cluster's id. So the client follows a member that it knows, or any
    agent of the same cluster name once none of its locks can be valid."""

    def __init__(self) -> None:
        self.unreachable_since = NEVER
        self.cluster = ""
        self._name: Optional[str] = None
        self._members: set[tuple[int, str]] = set()

    def objection(self, now: float, agent: int, hello: Json) -> str:
        name, cluster = read_printable(hello, "cluster_name"), hello["cluster"]
        if self._name not in (None, name):
            return f'it belongs to cluster "{name}", but this client uses "{self._name}"'
        member = agent, hello["name"]
        may_succeed = member in self._members or self.unreachable_since + VALIDITY_MAX <= now
        if self.cluster not in ("", cluster) and not may_succeed:
            return "it belongs to another cluster" if cluster else "it has not joined the cluster"
        return ""

    def note(self, agent: int, hello: Json, is_used: bool) -> None:
        """Only the member in use decides the cluster, because only it grants locks."""
        self._name = read_printable(hello, "cluster_name")
        if is_used and hello["cluster"]:
            self.cluster = hello["cluster"]
        if self.cluster and hello["cluster"] == self.cluster:
            self._members.add((agent, hello["name"]))


class Chooser:
    """Keeps its connection until it has found a better one."""

    def __init__(self, names: list[str], timers: Timers, on_change: Callable[[], None]) -> None:
        self.needs = Needs()
        # The driver keeps exactly these open.
        self.links: list[Link] = []
        self.active: Optional[Link] = None
        self.was_reached = False
        # Has the driver resolve an entry of the list again, and count its addresses so far.
        self.recount: Optional[Callable[[int], int]] = None
        self._names = names
        self._timers = timers
        self._on_change = on_change
        self._pin = _ClusterPin()
        self._last_member = ""
        self._last_entry: Optional[tuple[int, str]] = None
        self._problems = [""] * len(names)
        self._untrusted: set[int] = set()
        self._untrusted_addresses: set[tuple[int, str]] = set()
        self._next_agent = self._failures = self._abandoned = 0
        self._addresses = 1
        self._dial_at = self._recount_at = self._round_trip = 0.0

    def problem(self) -> str:
        """Why there is no agent that is ready, if there is none."""
        link, problems = self.active, list(self._problems)
        if link is not None and link.unready_since != NEVER:
            problems[link.agent] = read_printable(link.hello, "text") or _UNREADY
        elif link is not None and self._silent_at(link) > self._timers.now:
            return ""
        elif link is not None or not any(problems):
            problems = [problem or "no answer" for problem in problems]
        pairs = zip(self._names, problems)
        return "; ".join(f"the agent at {name}: {problem}" for name, problem in pairs if problem)

    @property
    def is_settled(self) -> bool:
        """Whether its only link is to an agent that is ready, owes it no sign of life, and
        is not behind with renewals."""
        link = self.active
        if link is None or len(self.links) > 1 or self.needs.stalled_since != NEVER:
            return False
        return link.unready_since == NEVER and not link.awaits_hello and not link.is_behind

    def take_distrust(self) -> str:
        """The problems, once, if a certificate or permission stands between it and every agent."""
        if len(self._untrusted) < len(self._names) or self.active is not None:
            return ""
        self._untrusted.clear()
        self._untrusted_addresses.clear()
        return self.problem()

    def on_connected(self, link: Link, peer: Peer) -> None:
        link.peer = peer
        self._addresses = max(self._addresses, peer.addresses)
        self._greet(link)

    def on_reply(self, link: Link, number: int, reply: Reply) -> None:
        handler = link.take_handler(number)
        if handler is not None and link in self.links:
            handler(reply)
        link.heard_at = self._timers.now
        if reply.status == 503 and reply.outcome == "leaving":
            link.unready_since = -NEVER

    def on_disconnected(self, link: Link, problem: str, *, is_untrusted: bool = False) -> None:
        if link not in self.links:
            return
        self.links.remove(link)
        if link is self.active:
            self._problems[link.agent] = problem
            # An agent that drops each connection after its hello is not hurried.
            self._dial_at = link.opened_at + _DIAL_PAUSE
            self.active = None
            self._on_change()
        else:
            self._note_failure(link, problem, is_untrusted)

    def flush(self) -> float:
        """Greets and dials as necessary. Returns when it must be called again."""
        now, link = self._timers.now, self.active
        if not self.needs.is_busy:
            self._dismiss_others()
            return NEVER
        greet_at = NEVER
        if link is not None and not link.awaits_hello:
            is_ready = link.unready_since == NEVER
            greet_at = link.greeted_at + (self._patience() if is_ready else _UNREADY_INTERVAL)
            if greet_at <= now:
                self._greet(link)
                greet_at = NEVER
        is_reachable = link is not None and link.unready_since > now < self._silent_at(link)
        pin = self._pin
        pin.unreachable_since = NEVER if is_reachable else min(pin.unreachable_since, now)
        recount_at = self._look_for_addresses()
        failing_at = self._failing_at()
        if failing_at > now:
            self._dismiss_others()
            return min(greet_at, failing_at, recount_at)
        if self._dial_at <= now:
            self._dial()
        return min(greet_at, self._dial_at)

    def _look_for_addresses(self) -> float:
        """The only name may have gained an address. Returns when to look again."""
        link, now = self.active, self._timers.now
        if link is None or self.recount is None or len(self._names) * self._addresses > 1:
            return NEVER
        due_at = max(self._unfit_at(link), self._recount_at)
        if due_at > now:
            return due_at
        self._addresses, self._recount_at = self.recount(0), now + _RECOUNT_INTERVAL
        return self._recount_at

    def _patience(self) -> float:
        return min(max(self.needs.span / 8, 0.1), 1) + 2 * self._round_trip

    def _silent_at(self, link: Link) -> float:
        if not link.awaits_hello:
            return NEVER
        return max(link.greeted_at, link.heard_at) + self._patience()

    def _failing_at(self) -> float:
        link = self.active
        if link is None:
            return -NEVER
        if self.needs.anchored or len(self._names) * self._addresses == 1:
            return self._silent_at(link)
        return min(self._silent_at(link), self._unfit_at(link))

    def _unfit_at(self, link: Link) -> float:
        """From when another member would serve better."""
        patience = self._patience()
        # Slow hellos must leave the time to move a short lease.
        stalled_at = self.needs.stalled_since + min(2 * patience, max(self.needs.span * 3 / 8, 0.2))
        return min(link.unready_since + patience, stalled_at)

    def _greet(self, link: Link) -> None:
        link.awaits_hello, link.greeted_at = True, self._timers.now
        link.ask("hello", {}, lambda reply: self._on_hello(link, reply))

    def _objection(self, link: Link, hello: Json) -> str:
        if link is not self.active:
            if self.needs.anchored and hello["id"] != self.needs.anchor:
                return "a lock of this client is not portable, so only its agent can serve it"
            # An agent has granted a lock before it named its cluster.
            entry = link.agent, hello["name"]
            is_granter = hello["id"] == self._last_member or entry == self._last_entry
            is_unknown = not self._pin.cluster and not is_granter
            may_be_held = self._timers.now < self.needs.first_leases_end
            if is_unknown and (may_be_held or self.needs.span != NEVER):
                return "the cluster of this client's locks is not known yet"
        return self._pin.objection(self._timers.now, link.agent, hello)

    def _on_hello(self, link: Link, reply: Reply) -> None:
        now, present = self._timers.now, self.active
        is_wanted = self._failing_at() <= now
        link.awaits_hello = False
        if reply.is_transient and link is present:
            link.unready_since = min(link.unready_since, now)
            return
        objection = self._objection(link, reply.body) if reply.status == 200 else reply.text
        if objection:
            return self.on_disconnected(link, objection)
        is_ready = reply.body["ready"]
        # An agent that was never ready gets no patience.
        since = min(link.unready_since, now if link.hello else -NEVER)
        link.unready_since = NEVER if is_ready else since
        link.hello = reply.body
        self._pin.note(link.agent, link.hello, link.hello["id"] == self._last_member)
        if link is present:
            self._round_trip = min(now - link.greeted_at, 0.5)
        elif (
            present is None
            or self._silent_at(present) <= now
            or (is_wanted and is_ready and link.hello["id"] != present.hello["id"])
        ):
            self._activate(link)
        else:
            self.on_disconnected(link, "")

    def _activate(self, link: Link) -> None:
        self._pin.note(link.agent, link.hello, is_used=True)
        self.active = link
        self._last_member = link.hello["id"]
        self._last_entry = link.agent, link.hello["name"]
        self._dismiss_others()
        self.was_reached = True
        self._next_agent = (link.agent + 1) % len(self._names)
        self._failures = self._abandoned = 0
        self._dial_at = self._timers.now
        self._problems = [""] * len(self._names)
        self._untrusted.clear()
        self._untrusted_addresses.clear()
        self._on_change()

    def _dismiss_others(self) -> None:
        if len(self.links) > (self.active is not None):
            self.links = [each for each in self.links if each is self.active]

    def _note_failure(self, link: Link, problem: str, is_untrusted: bool) -> None:
        agent, target, refused = link.agent, link.target, self._untrusted_addresses
        self._problems[agent] = problem
        (refused.add if is_untrusted else refused.discard)((agent, target.address))
        is_untrusted &= all((agent, each) in refused for each in target.family)
        (self._untrusted.add if is_untrusted else self._untrusted.discard)(agent)
        self._addresses = max(self._addresses, len(target.family))
        self._failures += 1
        rounds, rest = divmod(self._failures, len(self._names) * self._addresses)
        self._dial_at = self._timers.now + (0 if rest else _DIAL_PAUSE * 2 ** min(rounds - 1, 3))

    def _dial(self) -> None:
        now, agent = self._timers.now, self._next_agent
        self._next_agent = (agent + 1) % len(self._names)
        self._dial_at = now + _DIAL_STAGGER
        links = [each for each in self.links if each.agent == agent]
        if len(links) >= _LINKS_PER_AGENT_MAX:
            oldest = next(each for each in links if each is not self.active)
            if now - oldest.opened_at < _DIAL_PATIENCE * 2**self._abandoned:
                # The next attempt must not go to an address that the name has lost meanwhile.
                if self.recount is not None:
                    self.recount(agent)
                return
            self._abandoned = min(self._abandoned + 1, 2)
            self.links.remove(oldest)
        self.links.append(Link(agent, now))
