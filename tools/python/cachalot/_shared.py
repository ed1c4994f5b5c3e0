"""Renews many locks with one request (contract.md, section 8). No I/O."""

from __future__ import annotations

import itertools
from typing import Optional

from cachalot._acquisition import Acquisition
from cachalot._calls import Call
from cachalot._channel import Channel
from cachalot._chooser import Link
from cachalot._lease import Lease, Terms
from cachalot._leases import ASK_PAUSE, Leases
from cachalot._timers import NEVER
from cachalot._wire import Json, Reply, read_text, to_duration

_SHARE_FROM = 16
_ATTACH_MAX = 512
_DETACH_MAX = 1024


def _find_scope(link: Link, key: str) -> Optional[str]:
    return next((each for each in link.hello.get("scopes", ()) if key.startswith(each)), None)


class _Group:
    """The locks that one anchor could renew."""

    def __init__(self, ttl: float, scope: str) -> None:
        self.ttl = ttl
        self.scope = scope
        self.size = 0
        self.shared: Optional[_Shared] = None
        self.acquire_at = -NEVER


class _Shared:
    """An anchor and its locks."""

    def __init__(self, group: _Group, anchor: Lease, now: float) -> None:
        self.group = group
        self.anchor = anchor
        # Renewed alone until a request lists them, the last one first. None has an open renewal.
        self.waiting: dict[Lease, None] = {}
        # By token: those that are attached, or have been listed for that.
        self.locks: dict[str, Lease] = {}
        # What the cluster has yet to confirm. No token is in both.
        self.attach: dict[str, Lease] = {}
        self.detach: dict[str, None] = {}
        self.numbers = itertools.count(1)
        self.is_due = False
        # Where a renewal is open, or has just failed.
        self.busy_at: Optional[Link] = None
        # When the anchor was last due, and its request had room for more attachments.
        self.had_room_at = -NEVER
        # When half of the anchor's last promise has passed.
        self.half_at = (now + anchor.valid_until) / 2


class SharingLeases(Leases):
    """To Leases, a listed or attached lock, or an anchor that is due, seems to be asked for."""

    def __init__(self, channel: Channel) -> None:
        super().__init__(channel)
        self._groups: dict[tuple[float, str], _Group] = {}
        self._group_of: dict[Lease, _Group] = {}
        self._anchors: dict[Lease, _Shared] = {}
        self._shared_of: dict[Lease, _Shared] = {}

    def keep_here(self, lease: Lease, call: Call) -> None:
        super().keep_here(lease, call)
        self._detach(lease)

    def stop(self, lease: Lease, loss: str, *, is_gone: bool = False) -> None:
        super().stop(lease, loss, is_gone=is_gone)
        if (shared := self._anchors.get(lease)) is None:
            if lease in self._shared_of and self._shared_of[lease].anchor.is_kept:
                self._detach(lease)
        elif lease.is_gone or not shared.locks:
            self._dissolve(shared)
        else:
            # The anchor is released after them, so an agent that leaves waits for them.
            for each in shared.locks.values():
                super().stop(each, loss)

    def on_result(self, lease: Lease, sent_at: float, outcome: str, result: Json) -> None:
        super().on_result(lease, sent_at, outcome, result)
        shared = self._group_of[lease].shared if lease in self._group_of else None
        if shared is None or lease.is_asking:
            return
        if self._offer(shared, lease) and sent_at < shared.had_room_at:
            # It has missed that request. With the same period it would miss each later one too.
            lease.ask_at = lease.renew_at = self._timers.now
            self._review(lease)

    def granted(self) -> list[Lease]:
        return [lease for lease in super().granted() if lease not in self._anchors]

    def remove(self, lease: Lease) -> bool:
        was_kept = super().remove(lease)
        self._detach(lease)
        if (group := self._group_of.pop(lease, None)) is not None:
            group.size -= 1
            if not group.size:
                del self._groups[group.ttl, group.scope]
            shared = group.shared
            if shared and (not group.size or (not shared.anchor.is_kept and not shared.locks)):
                self._dissolve(shared)
        return was_kept

    def _bind(self, lease: Lease) -> None:
        # An attached lock is bound through its anchor.
        if lease not in self._shared_of:
            super()._bind(lease)

    def _on_displaced(self, lease: Lease) -> None:
        self._detach(lease)
        self.renew_at_once(lease)

    def _renew(self, link: Link, due: list[Lease]) -> None:
        for lease in due:
            self._note_due(link, lease)
        for shared in list(self._anchors.values()):
            is_full = len(shared.waiting) >= _ATTACH_MAX or len(shared.detach) >= _DETACH_MAX
            if (shared.is_due or is_full) and shared.busy_at is not link and shared.anchor.is_kept:
                self._renew_shared(link, shared)
        alone = [each for each in due if each not in self._shared_of and each not in self._anchors]
        for lease in alone:
            self._withdraw(lease)
        # Those that were detached meanwhile are due again.
        super()._renew(link, [each for each in alone if each.is_kept and each not in self._due])

    def _note_due(self, link: Link, lease: Lease) -> None:
        now = self._timers.now
        if lease in self._anchors:
            self._anchors[lease].is_due = True
        elif lease in self._shared_of:
            # The request that has listed it has failed.
            if lease.token in self._shared_of[lease].attach:
                self._detach(lease)
        elif not self._is_eligible(lease) or (group := self._join(link, lease)) is None:
            pass
        elif (shared := group.shared) is None:
            if group.size >= _SHARE_FROM and group.acquire_at <= now:
                self._acquire_anchor(group)
        else:
            self._offer(shared, lease)

    def _offer(self, shared: _Shared, lease: Lease) -> bool:
        """For a lock without an open renewal. Returns whether it may be listed."""
        shared.waiting.pop(lease, None)
        is_listed = lease in self._shared_of or lease.token in shared.detach
        if shared.anchor.is_kept and not is_listed and self._is_eligible(lease):
            shared.waiting[lease] = None
        return lease in shared.waiting

    def _withdraw(self, lease: Lease) -> None:
        if (group := self._group_of.get(lease)) is not None and group.shared is not None:
            group.shared.waiting.pop(lease, None)

    def _list(self, shared: _Shared) -> list[str]:
        """Fills the list of attachments. The request counts as a renewal of each."""
        while shared.waiting and len(shared.attach) < _ATTACH_MAX:
            lease = shared.waiting.popitem()[0]
            if self._is_eligible(lease) and lease.token not in shared.detach:
                shared.locks[lease.token] = shared.attach[lease.token] = lease
                self._shared_of[lease] = shared
                self._queued.pop(lease, None)
        for lease in shared.attach.values():
            lease.is_asking = True
        return list(shared.attach)

    def _is_eligible(self, lease: Lease) -> bool:
        is_plain = lease.terms == Terms(lease.terms.ttl) and lease.is_portable
        is_in_use = lease.is_confirmed and lease.loss is None
        return is_plain and is_in_use and lease.is_here and not lease.users

    def _join(self, link: Link, lease: Lease) -> Optional[_Group]:
        if lease not in self._group_of:
            if (scope := _find_scope(link, read_text(lease.name, "key"))) is None:
                return None
            terms = lease.terms.ttl, scope
            group = self._group_of[lease] = self._groups.setdefault(terms, _Group(*terms))
            group.size += 1
        return self._group_of[lease]

    def _acquire_anchor(self, group: _Group) -> None:
        def on_done(reply: Reply) -> None:
            group.acquire_at = self._timers.now + group.ttl
            if reply.status == 200 and (anchor := acquisition.lease) is not None:
                group.shared = self._anchors[anchor] = _Shared(group, anchor, self._timers.now)
                if not group.size:
                    self._dissolve(group.shared)

        group.acquire_at = NEVER
        claim = {"key": f"cachalot lease {self.channel.draw_word()} {group.scope}"}
        acquisition: Acquisition = Acquisition(
            self, claim, Terms(group.ttl), None, on_done, lambda: None, is_anchor=True
        )

    def _detach(self, lease: Lease) -> None:
        self._withdraw(lease)
        if (shared := self._shared_of.pop(lease, None)) is not None:
            del shared.locks[lease.token]
            shared.attach.pop(lease.token, None)
            shared.detach[lease.token] = None
            self.renew_at_once(lease)

    def _dissolve(self, shared: _Shared) -> None:
        del self._anchors[shared.anchor]
        shared.group.shared = None
        while shared.locks:
            self._detach(next(reversed(shared.locks.values())))
        self.release(shared.anchor)

    def _renew_shared(self, link: Link, shared: _Shared) -> None:
        anchor, sent_at = shared.anchor, self._timers.now
        # Another agent may have other access rules, and so other scopes.
        if _find_scope(link, shared.group.scope) is None:
            return self._dissolve(shared)
        is_partial = len(shared.detach) > _DETACH_MAX
        body: Json = anchor.name | anchor.who | {
            "ttl": to_duration(anchor.terms.ttl),
            "release_on_disconnect": anchor.binds_to(link),
            "number": next(shared.numbers),
            "attach": [] if is_partial else self._list(shared),
            "detach": list(itertools.islice(shared.detach, _DETACH_MAX)),
            "partial": is_partial,
        }
        was_due, shared.is_due, shared.busy_at = shared.is_due, False, link
        if was_due and not is_partial and len(shared.attach) < _ATTACH_MAX:
            shared.had_room_at = sent_at
        self._needs.stalled_since = min(self._needs.stalled_since, sent_at)

        def resume() -> None:
            if shared.busy_at is link:
                shared.busy_at = None

        def on_reply(reply: Reply) -> None:
            if anchor not in self._anchors:
                return
            is_renewed = self._on_shared_reply(shared, body, reply)
            if is_renewed:
                self._extend_shared(shared, body["attach"], was_due, sent_at, reply.body)
            else:
                shared.is_due |= was_due
                self._on_not_extended(shared, reply)
            is_progress = is_renewed or (is_partial and reply.status == 200)
            self._timers.set(self._timers.now + (0 if is_progress else ASK_PAUSE), resume)

        link.renew("renew-shared", len(body["attach"]), body, on_reply)

    def _on_shared_reply(self, shared: _Shared, request: Json, reply: Reply) -> bool:
        """Takes in all but the promise. Returns whether there is one."""
        if not reply.is_transient:
            self._needs.stalled_since = NEVER
        for token in request["detach"] if reply.status == 200 else ():
            del shared.detach[token]
        for missing in reply.body.get("missing", ()):
            shared.detach[missing["token"]] = None
            if (lease := shared.locks.get(missing["token"])) is not None:
                self._detach(lease)
                self._take_loss(lease, "ok", missing)
        if shared.anchor not in self._anchors or self._take_loss(shared.anchor, "ok", reply.body):
            return False
        if reply.status != 200 and not reply.is_transient:
            self._dissolve(shared)
        return bool(reply.body.get("valid_ms"))

    def _on_not_extended(self, shared: _Shared, reply: Reply) -> None:
        for lease in list(shared.attach.values()):
            lease.is_asking = False
            self._review(lease)
        is_open = shared.anchor in self._anchors and shared.anchor.is_kept
        if is_open and reply.status == 200 and shared.half_at <= self._timers.now:
            self._dissolve(shared)

    def _extend_shared(
        self, shared: _Shared, listed: list[str], was_due: bool, sent_at: float, promise: Json
    ) -> None:
        """Between its due times it extends only the new locks, so that these cost no sweep."""
        new = [shared.attach.pop(token) for token in listed if token in shared.attach]
        for lease in shared.locks.values() if was_due else new:
            if lease.token not in shared.attach and self._timers.now < lease.valid_until:
                lease.lease_end = max(lease.lease_end, sent_at + lease.terms.ttl)
                lease.extend(sent_at, promise)
        if was_due:
            anchor = shared.anchor
            anchor.is_asking, anchor.lease_end = False, sent_at + anchor.terms.ttl
            self.on_result(anchor, sent_at, "ok", promise)
            shared.half_at = (sent_at + anchor.valid_until) / 2
