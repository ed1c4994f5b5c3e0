"""The thread that drives a client's Holder with sockets and a clock.

Callers only post a function and wait for a future, or borrow the connection (_loan.py), so an
interrupt can arrive in them at any moment. This is not asyncio because importing that takes
longer than many scripts run.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import os
import weakref
from typing import Any, Callable, Iterator, Optional, Protocol, Union

from cachalot import _futex, _loan, _losses, _process, _unpatched
from cachalot._calls import Call
from cachalot._chooser import Link, Peer
from cachalot._clock import Clock
from cachalot._connection import (
    FAILURES, Connection, Stream, Untrusted, Wire, as_problem, is_raised_here,
)
from cachalot._danger import BoundedWaits, RunningTerms
from cachalot._errors import Error
from cachalot._future import CancelEvent, Future, is_plain_event
from cachalot._holder import Holder
from cachalot._lease import Lease
from cachalot._library import logger
from cachalot._outage import Outages
from cachalot._signal import Signal
from cachalot._transport import Agent, Dial
from cachalot._watch import Watch
from cachalot._wire import CANCELLED, CLOSED, OK, Reply

# The timeout of poll() does not count the time for which the machine is suspended.
_SLEEP_MAX = 0.1
# For how long close() waits for the releases.
CLOSE_PATIENCE = 3.0
_POLLIN, _POLLOUT = 1, 4
_NO_RING: Iterator[int] = iter(())

FAILED = Reply.failure(
    "failed",
    "the client's thread has failed, and the logger 'cachalot' has the cause; connect again",
    is_unknown=True,
)


def _wait(readers: list[int], writers: list[int], seconds: Optional[float]) -> list[int]:
    """The descriptors that are ready for either."""
    if _unpatched.poll is None:
        readable, writable, _ = _unpatched.select(readers, writers, [], seconds)
        return list({*readable, *writable})
    poll = _unpatched.poll()
    for each in readers:
        poll.register(each, _POLLIN | _POLLOUT if each in writers else _POLLIN)
    return [each for each, _ in poll.poll(None if seconds is None else seconds * 1000)]


def _socket_pair() -> tuple[Any, Any]:
    if hasattr(_unpatched.socket, "socketpair"):
        first, second = _unpatched.socket.socketpair()
    else:
        import socket

        first, second = (_unpatched.socket.socket(fileno=s.detach()) for s in socket.socketpair())
    first.setblocking(False)
    second.setblocking(False)
    return first, second


class OpenAcquire(Protocol):
    """An acquire whose caller has no lock yet, as a drain sees it."""

    # admit() has returned True.
    is_admitted: bool

    @property
    def lease(self) -> Optional[Lease]: ...

    def admit(self) -> bool: ...

    def refuse(self) -> None: ...


class Driver:
    """One client in one process. It does not refer to the Client."""

    def __init__(self, agents: list[Agent], timeout: float) -> None:
        self.pid = os.getpid()
        # Within the 64 bytes of an owner.
        host = os.fsencode(_unpatched.socket.gethostname())[:53]
        self.default_owner = b"%s:%d" % (host, self.pid)
        self.clock = Clock()
        self.holder = Holder([each.name for each in agents], timeout, os.urandom(16).hex())
        self.holder.chooser.recount = lambda agent: agents[agent].recount()
        self.commands: collections.deque[Callable[[], object]] = collections.deque()
        # The locks whose blocks are open, and the threads that have entered them.
        self.blocks: dict[Lease, int] = {}
        # Of the blocks that a loss interrupts.
        self.watches: dict[Lease, Watch] = {}
        # Of the locks whose holders have asked for `lost`.
        self.signals: set[weakref.ref[Signal]] = set()
        self.losses = _losses.LossLog()
        self.is_draining = False
        # The calls that were open when a drain returned. A close or the exit does not await them.
        self.given_up: set[Call] = set()
        # Whoever pops an entry, which is True, decides whether the caller gets its lock.
        self.acquires: dict[OpenAcquire, bool] = {}
        # The locks under which lead() runs its work, even if they are lost.
        self.terms: RunningTerms = {}
        self.bounded_waits = BoundedWaits()
        # Set when the thread has ended: the answer to whatever is posted later.
        self.end: Optional[Reply] = None
        self.loan: Optional[_loan.Loan] = None
        self._was_called = False
        self._agents = agents
        self._unprepared = agents[1:]
        self._wires: dict[Link, Optional[Wire]] = {}
        self._dials: dict[Dial, Link] = {}
        self._closings: list[Future] = []
        # With the event that cancels each.
        self._awaited: dict[Future, Optional[CancelEvent]] = {}
        self._look_for_cancels_at = 0.0
        self._outages = Outages(self.holder)
        self._is_running = False
        # While the thread sleeps, the first next() rings the bell. Each ring lets another thread
        # take the interpreter's lock, so one must suffice. No interrupt can split a call into C.
        self._first_ring: Iterator[int] = _NO_RING
        self._running = _unpatched.allocate_lock()
        self._bell, self._button = _socket_pair()
        # A local agent gets the read end, and frees the locks when the write end is closed.
        self._lifeline = list(os.pipe()) if any(each.is_local for each in agents) else []
        _drivers.add(self)
        _process.end_at_exit(self)

    def __del__(self) -> None:
        if hasattr(self, "_lifeline"):
            self.close_descriptors()

    @property
    def is_inherited(self) -> bool:
        """Whether this is a child of fork(), in which the thread does not run."""
        return self.pid != os.getpid()

    def post(self, command: Callable[[], object]) -> None:
        """Runs it on the thread. Safe in any thread, signal handler or finalizer."""
        if self.end is not None or self.is_inherited:
            return
        self.commands.append(command)
        if not self._is_running:
            _unpatched.start_thread(self._run, ())
        else:
            self._ring(self._first_ring)

    def ring(self) -> None:
        """Wakes the thread, and a borrower."""
        self._ring(self._new_ring())

    def _new_ring(self) -> Iterator[int]:
        return map(self._button.send, (b"!",))

    def _ring(self, ring: Iterator[int]) -> None:
        try:
            next(ring, None)
        except OSError as error:
            # The bell is ringing, or the thread has ended.
            if not is_raised_here(error):
                raise

    def wait(
        self, future: Future, seconds: float, cancel: Optional[CancelEvent] = None
    ) -> Optional[Reply]:
        """The reply of a future, or why it will get none."""
        if seconds and len(self._awaited) >= _futex.CROWD:
            _futex.make_room(self.pid)
        try:
            return self._begin_wait(future, cancel) or future.wait(seconds)
        finally:
            self._awaited.pop(future, None)

    async def wait_async(
        self, future: Future, seconds: float, cancel: Optional[CancelEvent] = None
    ) -> Optional[Reply]:
        try:
            return self._begin_wait(future, cancel) or await future.wait_async(seconds)
        finally:
            self._awaited.pop(future, None)

    def close(self) -> Future:
        """Tells all holders, and releases nothing. The future ends when no lock would outlast its
        validity after the exit, and the thread ends with the last lock."""
        future = Future()
        self.post(functools.partial(self.begin_close, future))
        return future

    def begin_close(self, future: Future) -> None:
        """close() for the driver's thread."""
        for lease in self.holder.leases.granted():
            # The close takes over the renewals only for a block, whose end releases the lock.
            if not lease.terms.renews and lease not in self.blocks:
                lease.renew_until = lease.lease_end
        self.holder.close()
        self._closings.append(future)

    def end_at_exit(self) -> None:
        if self._is_running and self.end is None and not self.is_inherited:
            # Threads, finalizers and the flush of files work on until the process ends, so no lock
            # is released. The agent frees them afterwards.
            self.close().wait(min(self.holder.timeout, CLOSE_PATIENCE))
        if not self.losses.is_idle and not self.is_inherited:
            self.losses.flush(logged := Future())
            logged.wait(_losses.LOG_PATIENCE)

    def close_descriptors(self) -> None:
        for stream in self._streams():
            stream.connection.socket.close()
        self._wires.clear()
        self._bell.close()
        self._button.close()
        while self._lifeline:
            os.close(self._lifeline.pop())

    def _streams(self) -> list[Stream]:
        return [wire for wire in list(self._wires.values()) if isinstance(wire, Stream)]

    def _begin_wait(self, future: Future, cancel: Optional[CancelEvent]) -> Optional[Reply]:
        # First, so that the thread wakes it if it ends after the next line.
        self._awaited[future] = cancel if is_plain_event(cancel) else None
        end = self.end
        if future.reply is None and self.is_inherited:
            raise Error("this call was started by the parent process")
        return future.reply or end

    def _wake_cancelled(self) -> None:
        """An event cannot wake a thread that waits for something else, so this one polls all."""
        if self._look_for_cancels_at > self.holder.timers.now:
            return
        self._look_for_cancels_at = self.holder.timers.now + _SLEEP_MAX / 2
        for future, cancel in self._awaited.copy().items():
            if cancel is not None and cancel.is_set():
                future.set(CANCELLED)

    def _finish(self, end: Reply) -> None:
        self.end = end
        for future in [*self._closings, *self._awaited.copy()]:
            future.set(end)

    def _run(self) -> None:
        if not self._running.acquire(False):
            return
        self._is_running = True
        holder = self.holder
        try:
            while not (holder.is_closed and holder.is_idle and not self.commands):
                self._turn()
            self.end = CLOSED
            for dial in self._dials:
                dial.cancel()
            self.close_descriptors()
            self._finish(CLOSED)
        except BaseException as error:
            # Nothing here needs memory outside the `try`.
            self.end, self.loan = FAILED, None
            must_pause = False
            while True:
                try:
                    if must_pause:
                        self._running.acquire(True, _SLEEP_MAX)
                    return self._announce_failure(error)
                except MemoryError:
                    must_pause = True

    def _announce_failure(self, error: BaseException) -> None:
        """Can be repeated. It only reads the Holder, which may be halfway through a change."""
        for lease, watch in self.watches.copy().items():
            watch.on_loss()
            self.watches.pop(lease, None)
        for reference in self.signals.copy():
            if (lost := reference()) is not None:
                lost.is_set()
        self._finish(FAILED)
        # This ends the waits. The locks may still be in use, so the lifeline stays open.
        for stream in self._streams():
            stream.connection.shut_down()
        keys = _losses.name_all(map(_losses.key_of, self.holder.leases.granted())) or "none"
        logger.error(
            "the client's thread has failed, so its locks are lost: %s", keys, exc_info=error
        )

    def _turn(self) -> None:
        holder = self.holder
        holder.timers.now = self.clock.advance()
        holder.timers.fire()
        self._was_called |= bool(self.commands)
        for _ in range(len(self.commands)):
            self.commands.popleft()()
        deadline = holder.flush()
        if self.terms:
            look_at = self.bounded_waits.end_in_danger(self.terms, holder.timers.now)
            deadline = min(deadline, look_at)
        self._outages.look()
        self._wake_cancelled()
        self._follow_links()
        if holder.is_idle and holder.is_closed:
            return
        while self._closings and not self._delays_close():
            self._closings.pop().set(OK)
        if (loan := self._offer_loan()) is not None:
            self._lend(loan, deadline)
            deadline = 0
        elif holder.is_idle:
            # Nothing else wakes the thread, so a fork without Python's hooks finds it at rest.
            self._sleep(None, {})
            deadline = 0
        streams = {
            stream.connection.socket.fileno(): (link, stream)
            for link, stream in self._wires.items()
            if isinstance(stream, Stream)
        }
        seconds = min(max(deadline - self.clock.read(), 0), _SLEEP_MAX)
        ready = self._sleep(seconds, streams)
        holder.timers.now = self.clock.advance()
        for link, stream in map(streams.__getitem__, ready):
            if stream.connection.socket.fileno() >= 0 and link in holder.chooser.links:
                self._serve(link, stream)

    def _delays_close(self) -> bool:
        holder = self.holder
        return bool(holder.leases.unbound) or not holder.calls.open.keys() <= self.given_up

    def _offer_loan(self) -> Optional[_loan.Loan]:
        """While it keeps locks, the connection is lent only if calls follow each other closely."""
        holder, link = self.holder, self.holder.chooser.active
        is_wanted = not holder.is_closed and (holder.is_idle or self._was_called)
        if holder.calls.open or self.commands or not is_wanted:
            return None
        stream = None if link is None else self._wires.get(link)
        if link is None or not isinstance(stream, Stream) or _unpatched.poll is None:
            return None
        chooser, connection = holder.chooser, stream.connection
        if not chooser.is_settled or chooser.needs.span < _loan.PROMISE_MIN or connection.output:
            return None
        self._was_called = False
        return _loan.Loan(self, chooser, link, connection, self._bell.fileno())

    def _lend(self, loan: _loan.Loan, deadline: float) -> None:
        """Until there is other work, or an entry of the journal is older than an interval."""
        is_idle = self.holder.is_idle
        self.loan, uses, look_at = loan, 0, self.clock.read() + _loan.INTERVAL
        entries: dict[object, Callable[[], object]] = {}
        while not self.commands and (now := self.clock.read()) < deadline:
            if now >= look_at:
                earlier, entries = entries, loan.journal.copy()
                is_used, uses = loan.uses != uses, loan.uses
                if not earlier.keys().isdisjoint(entries):
                    break
                if not is_used:
                    loan.is_unwatched = is_idle
                    if not (is_idle and loan.is_at_rest):
                        break
                    # A fork without Python's hooks finds the thread at rest.
                    self._sleep(None, {})
                look_at = self.clock.read() + _loan.INTERVAL
            self._sleep(max(min(look_at, deadline) - self.clock.read(), 0), {})
        self.loan = None
        loan.recall()
        loan.replay()
        if loan.is_forfeited:
            self._wires[loan.link] = None
        if loan.problem is not None:
            self.holder.timers.now = self.clock.advance()
            self._fail(loan.link, loan.problem)

    def _sleep(
        self, seconds: Optional[float], streams: dict[int, tuple[Link, Stream]]
    ) -> list[int]:
        bell = self._bell.fileno()
        writers = [each for each, (_, stream) in streams.items() if stream.connection.output]
        self._first_ring = self._new_ring()
        ready = _wait([bell, *streams], writers, 0 if self.commands else seconds)
        self._first_ring = _NO_RING
        if bell in ready:
            ready.remove(bell)
            self._bell.recv(4096)
        return ready

    def _serve(self, link: Link, stream: Stream) -> None:
        try:
            stream.connection.flush()
            stream.on_readable()
        except FAILURES as error:
            self._fail(link, as_problem(error))

    def _fail(self, link: Link, error: OSError) -> None:
        problem, is_untrusted = error.strerror or str(error), isinstance(error, Untrusted)
        self.holder.chooser.on_disconnected(link, problem, is_untrusted=is_untrusted)

    def _follow_links(self) -> None:
        links = self.holder.chooser.links
        for link in [each for each in self._wires if each not in links]:
            if isinstance(stream := self._wires.pop(link), Stream):
                stream.connection.socket.close()
            for dial in [each for each, purpose in self._dials.items() if purpose is link]:
                dial.cancel()
        for link in links:
            if link not in self._wires:
                self._wires[link] = None
                self._open(link)
            elif link.outbox and (wire := self._wires[link]) is not None:
                requests, link.outbox = link.outbox, []
                wire.send(requests)

    def _attach(self, link: Link, wire: Wire, peer: Peer) -> None:
        self._wires[link] = wire
        self.holder.chooser.on_connected(link, peer)

    def _open(self, link: Link) -> None:
        """Dials in a thread of its own, so that no renewal waits for a name server or a disk."""
        while self._unprepared:
            self._unprepared.pop().prepare()
        agent = self._agents[link.agent]
        dial = Dial(agent, self._lifeline[0] if agent.is_local else None)
        chooser = self.holder.chooser

        def finish(result: Union[Connection, OSError]) -> None:
            del self._dials[dial]
            if link not in chooser.links:
                if isinstance(result, Connection):
                    result.socket.close()
            elif isinstance(result, OSError):
                link.target = agent.target_of(dial)
                self._fail(link, result)
            else:
                stream = Stream(result, functools.partial(chooser.on_reply, link))
                self._attach(link, stream, Peer(agent.is_local, dial.addresses))

        self._dials[dial] = link
        try:
            _unpatched.start_thread(lambda: self.post(functools.partial(finish, dial.run())), ())
        except RuntimeError as error:
            self.commands.append(functools.partial(finish, OSError(str(error))))


_drivers: weakref.WeakSet[Driver] = weakref.WeakSet()


def forget_inherited() -> None:
    """A child of fork() that kept a lifeline open would keep the locks of its dead parent."""
    for driver in list(_drivers):
        if driver.is_inherited:
            with contextlib.suppress(OSError):
                driver.close_descriptors()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=forget_inherited)
