"""Election.lead(): campaigns, runs the work for each term, and resigns after it."""

from __future__ import annotations

import threading
from typing import TYPE_CHECKING, Any, Callable, Optional

import cachalot
from cachalot._arguments import Duration
from cachalot._call import check_callback
from cachalot._driver import CLOSE_PATIENCE
from cachalot._errors import Cancelled, Closed, Error, NotGrantedInTime, OutcomeUnknown, Unavailable
from cachalot._library import logger
from cachalot._locker import Locker, check_result
from cachalot._signal import Signal
from cachalot._term import OnOverrun, Term

if TYPE_CHECKING:
    import asyncio

Work = Callable[["cachalot.Lock", threading.Event], object]

RETRY_PAUSE = 0.5


def _is_outage(error: Optional[BaseException]) -> bool:
    """Whether this package has reported an outage, also as the cause of the work's own error."""
    seen: set[int] = set()  # Causes can form a cycle.
    while error is not None and id(error) not in seen:
        if isinstance(error, (Unavailable, OutcomeUnknown)):
            return not isinstance(error, Closed)
        seen.add(id(error))
        error = error.__cause__
    return False


class Candidacy:
    """The decisions of one call of lead(), which threads and tasks share."""

    def __init__(
        self,
        client: Locker,
        key: str,
        label: str,
        ttl: Duration,
        shutdown: threading.Event | asyncio.Event | None,
        on_overrun: Optional[OnOverrun],
    ) -> None:
        if on_overrun is not None:
            check_callback("on_overrun", on_overrun)
        self.client = client
        self.key = key
        # Only is_set() is called: a signal handler's set() would deadlock within a wait().
        self.ended = Signal(lambda: client._is_ending or bool(shutdown and shutdown.is_set()))
        self.options: dict[str, Any] = {"ttl": ttl, "owner": label or None, "cancel": self.ended}
        self._on_overrun = on_overrun

    def on_campaign_failed(self, error: Error) -> None:
        """Raises the error unless a retry can cure it, or the candidacy is over anyway."""
        if isinstance(error, (Cancelled, Closed)) and self.ended.is_set():
            return
        if not isinstance(error, (Unavailable, OutcomeUnknown, NotGrantedInTime)):
            raise error
        logger.warning("the campaign for %r has failed, and is retried: %s", self.key, error)

    def new_term(self, held: cachalot.Lock) -> Term:
        return Term(held, self.ended, self._on_overrun)

    def goes_on_after(self, term: Term, error: Optional[BaseException]) -> bool:
        """Whether to campaign again. Raises an error of the work that is the caller's."""
        if self.ended.is_set():
            if error is not None and not isinstance(error, (Cancelled, Closed)):
                raise error
            return False
        if term.trouble is None and not _is_outage(error):
            if error is not None:
                raise error
            return False
        if isinstance(error, Cancelled):
            error = None
        logger.warning(
            "the leader of %r has stopped its work%s, and campaigns again: %s",
            self.key,
            "" if error is None else " with an error",
            term.trouble or "a call has not reached the cluster",
            exc_info=error,
        )
        return True


def lead(candidacy: Candidacy, work: Work) -> None:
    while not candidacy.ended.is_set():
        try:
            held = candidacy.client.lock(candidacy.key, **candidacy.options)
        except Error as failure:
            candidacy.on_campaign_failed(failure)
            candidacy.ended.wait(RETRY_PAUSE)
            continue
        term, error = candidacy.new_term(held), None
        try:
            if term.begin():
                try:
                    check_result(work, work(held, term.stop))
                except Exception as failure:
                    error = failure
        finally:
            term.driver.wait(term.end(), CLOSE_PATIENCE)
        if not candidacy.goes_on_after(term, error):
            return
        if term.trouble is None:
            candidacy.ended.wait(RETRY_PAUSE)
