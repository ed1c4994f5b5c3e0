"""The connection of a client, lent to one caller at a time while the driver has no use for it.

A caller that sends its own request and reads the reply saves two hand-overs between threads. It
never runs the Holder, because an interrupt may end it at any instruction. It writes what it is
about to do into a journal instead, which the driver replays into the Holder when it takes the
connection back. A lock that is released before then leaves nothing to replay.

The driver never depends on a borrower. If one is interrupted, or does not return the connection
in time, the connection counts as broken, and the Holder repeats the requests on a new one.
"""

from __future__ import annotations

import collections
import functools
from types import TracebackType
from typing import Callable, Optional, Protocol

from cachalot import _unpatched
from cachalot._calls import Copy
from cachalot._chooser import Chooser, Link
from cachalot._clock import Clock
from cachalot._connection import FAILURES, Connection, Stream, as_problem, is_raised_here
from cachalot._wire import Json, Reply

# A borrower waits so long for its reply, and the driver looks at the journal as often.
INTERVAL = 0.02
# The driver waits so long for a borrower.
_PATIENCE = 0.25
# Only with promises of this length can no renewal be late because of a loan.
PROMISE_MIN = 8 * _PATIENCE


class Lender(Protocol):
    """The part of the driver that a borrower's thread may use."""

    clock: Clock
    commands: collections.deque[Callable[[], object]]

    def post(self, command: Callable[[], object]) -> None:
        ...

    def ring(self) -> None:
        ...


class Loan:
    def __init__(
        self, driver: Lender, chooser: Chooser, link: Link, connection: Connection, bell: int
    ) -> None:
        self.link = link
        self.connection = connection
        # Whoever pops an entry owns it.
        self.journal: dict[object, Callable[[], object]] = {}
        self.uses = 0
        # The driver sleeps without a timeout, and nobody has read the connection meanwhile.
        self.is_unwatched = False
        # The driver has gone on without the borrower, whose results are void.
        self.is_forfeited = False
        self.problem: Optional[OSError] = None
        self._driver = driver
        self._chooser = chooser
        self._stream = Stream(connection, self._on_reply)
        self._poll = _unpatched.poll()
        for descriptor in connection.socket.fileno(), bell:
            self._poll.register(descriptor, 1)
        # Not empty while the connection can be borrowed.
        self._shelf = [True]
        self._is_recalled = False
        self._returned = _unpatched.allocate_lock()
        self._returned.acquire()
        self._awaited = 0
        self._reply: Optional[Reply] = None

    def __del__(self) -> None:
        if self.is_forfeited:
            self.connection.socket.close()

    @property
    def is_at_rest(self) -> bool:
        return bool(self._shelf) and not self.journal

    def borrow(self) -> bool:
        """If true, the caller uses this object in one `with`."""
        try:
            return not (self._is_recalled or self._driver.commands) and self._shelf.pop()
        except IndexError:
            return False

    def __enter__(self) -> None:
        pass

    def __exit__(
        self, kind: object, error: Optional[BaseException], trace: Optional[TracebackType]
    ) -> bool:
        is_handled = isinstance(error, FAILURES) and is_raised_here(error)
        if error is not None:
            interruption = ConnectionAbortedError("a call was interrupted")
            self.problem = as_problem(error) if is_handled else interruption
            self._is_recalled = True
        self.uses += 1
        self._shelf.append(True)
        if self._is_recalled:
            if self._returned.locked():
                self._returned.release()
            self._driver.post(self.replay)
        elif self.is_unwatched:
            self.is_unwatched = False
            self._driver.ring()
        return is_handled

    def prepare(self) -> Copy:
        """Numbers the borrower's request, unless the agent has closed the connection."""
        if self.is_unwatched:
            self._stream.on_readable()
        return Copy(self.link, next(self.link.numbers), self._driver.clock.read())

    def exchange(self, copy: Copy, route: str, body: Json) -> Optional[Reply]:
        """Returns the reply if it is a success, and comes before the driver has other work.
        Otherwise the driver takes over."""
        driver, connection = self._driver, self.connection
        self._awaited, self._reply = copy.number, None
        self._stream.send([{"id": copy.number, "route": route, "body": body}])
        while not (self._is_recalled or driver.commands or connection.output):
            is_ready = self._poll.poll(INTERVAL * 1000)
            self._stream.on_readable()
            if self._reply is not None:
                return self._reply
            self._is_recalled |= not is_ready or driver.clock.read() > copy.sent_at + INTERVAL
        self._is_recalled = True
        return None

    def pass_on(self, number: int, reply: Reply) -> None:
        """Leaves a reply to the Holder."""
        self.journal[number] = functools.partial(self._chooser.on_reply, self.link, number, reply)
        self._is_recalled = True

    def recall(self) -> None:
        """For the driver. Afterwards nobody else uses the connection, or it is forfeited."""
        self._is_recalled = True
        clock = self._driver.clock
        give_up_at = clock.read() + _PATIENCE
        while not self.is_forfeited:
            try:
                self._shelf.pop()
                return
            except IndexError:
                self._driver.ring()
                self._returned.acquire(True, INTERVAL)
                self.is_forfeited = not self._shelf and clock.read() > give_up_at
        self.problem = ConnectionAbortedError("a call did not return the connection")
        # A descriptor that is closed under the borrower could be reused for another file.
        self.connection.shut_down()

    def replay(self) -> None:
        """For the driver, after recall()."""
        for key in self.journal.copy():
            entry = self.journal.pop(key, None)
            if entry is not None:
                entry()

    def _on_reply(self, number: int, reply: Reply) -> None:
        if number == self._awaited and reply.status == 200:
            self._awaited, self._reply = 0, reply
        else:
            self.pass_on(number, reply)
