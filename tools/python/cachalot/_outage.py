"""Tells the user once of each outage that a wait would hide (contract.md, rule 2.7)."""

from __future__ import annotations

import functools

from cachalot._aside import Aside
from cachalot._calls import Call
from cachalot._holder import Holder
from cachalot._library import logger
from cachalot._timers import NEVER
from cachalot._wire import read_text


class Outages:
    def __init__(self, holder: Holder) -> None:
        self._holder = holder
        self._aside = Aside()
        self._look_at = 0.0
        # None: there is no outage. NEVER: it has been reported.
        self._report_at: float | None = None
        self._had_problem = False

    def look(self) -> None:
        """For each turn. It reads the open calls only now and then."""
        holder, now = self._holder, self._holder.timers.now
        if not holder.calls.open:
            self._report_at = None
        if not holder.calls.open or now < self._look_at:
            return
        self._look_at = now + min(holder.timeout / 10, 1)
        problem = holder.chooser.problem()
        stuck = [it for it in holder.calls.open if _waits(it) and (problem or _is_refused(it))]
        if stuck and self._report_at is None:
            self._report_at = now + holder.timeout
        elif stuck and self._report_at is not None and self._report_at <= now:
            self._report_at = NEVER
            key = read_text(stuck[0].body, "key") or read_text(stuck[0].body, "prefix")
            self._warn(key, len(stuck) - 1, holder.calls.explain(stuck[0]).text)
        # A retry that happens to be on its way does not end the outage.
        elif not stuck and not self._had_problem:
            self._report_at = None
        self._had_problem = bool(stuck)

    def _warn(self, key: str, others: int, problem: str) -> None:
        more = {0: "", 1: ", as does 1 other call"}.get(others, f", as do {others} other calls")
        arguments = "still waiting for the lock %r%s: %s", key, more, problem
        self._aside.run(functools.partial(logger.warning, *arguments))


def _waits(call: Call) -> bool:
    """An observer's read waits too."""
    return call.waits or (call.route == "lock" and call.answer_by == NEVER)


def _is_refused(call: Call) -> bool:
    return call.link is None and call.refusal is not None
