"""A lock of a client, as the application's threads see it."""

from __future__ import annotations

import contextlib
import functools
import threading
import weakref
from typing import Callable, Iterator, Optional

from cachalot import _arguments, _loan, _losses, _scope, _watch
from cachalot._acquisition import Acquisition, Begun, to_acquire
from cachalot._call import Attempt, Grant, Request, check_cancel, poll_interval_ms
from cachalot._calls import Copy
from cachalot._chooser import Handler
from cachalot._driver import FAILED, Driver
from cachalot._errors import Error, LockLost
from cachalot._future import CancelEvent, Future
from cachalot._lease import CLOSING, EXPIRED, RELEASED, Lease, Terms, is_usable
from cachalot._passing import Detachment
from cachalot._signal import Signal
from cachalot._ticket import Ticket
from cachalot._timers import NEVER
from cachalot._wire import DRAINING, Json, Reply, read_bytes, read_text, text_field, to_duration

_HEIR_BYTES_MAX = 64
_TTL_MAX = 24 * 3600


def _body_of(reply: Reply) -> Json:
    if reply.status != 200:
        raise reply.error()
    return reply.body


def result(driver: Driver, future: Future, cancel: Optional[CancelEvent] = None) -> Json:
    while (reply := driver.wait(future, poll_interval_ms(cancel) / 1000, cancel)) is None:
        check_cancel(cancel)
    return _body_of(reply)


async def result_async(driver: Driver, future: Future) -> Json:
    seconds = poll_interval_ms(None, is_thread=False) / 1000
    while (reply := await driver.wait_async(future, seconds)) is None:
        pass
    return _body_of(reply)


def _to_claim(request: Request, default_owner: bytes) -> Json:
    def demand(key: _arguments.Text, mode: Optional[bytes]) -> Json:
        mode = (mode or b"exclusive").lower()
        fields = text_field("key", _arguments.to_key(key))
        return fields if mode == b"exclusive" else fields | {"mode": mode.decode("latin-1")}

    # An owner is exempt from its own delay, which a caller must ask for by naming one.
    owner = default_owner if request.owner is None and not request.delay_ms else request.owner
    claim = demand(request.keys[0], request.mode) | text_field("owner", owner or None)
    if request.permits:
        claim["permits"] = request.permits
    if request.takes not in (0, 1):
        claim["takes"] = request.takes
    if request.also:
        claim["also"] = [demand(key, _arguments.to_bytes(m)) for key, m in request.also.items()]
    if request.holding:
        claim["holding"] = [str(token) for token in request.holding]
    if request.delay_ms:
        claim["delay"] = to_duration(request.delay_ms / 1000)
    return claim


def _stands_in_the_way(lease: Lease, claim: Json) -> bool:
    """Whether it certainly keeps the claim waiting until its release."""
    if lease.loss or not lease.terms.renews or lease.terms.must_progress or "holding" in claim:
        return False
    if lease.terms.hold_at_most != NEVER:
        return False
    return any(
        read_bytes(held, "key") == read_bytes(wanted, "key")
        and "exclusive" in (modes := {each.get("mode", "exclusive") for each in (held, wanted)})
        and "null" not in modes
        and "permits" not in held | wanted
        for held in (lease.claim, *lease.claim.get("also", ()))
        for wanted in (claim, *claim.get("also", ()))
    )


def _borrow(loan: _loan.Loan) -> bool:
    # A borrower blocks its thread, which greenlets share.
    return not _watch.uses_gevent() and loan.borrow()


# The claim of an acquire, and where it comes from.
_Origin = tuple[Json, _scope.Origin]


class _Job:
    """The part of a lock that the driver's thread keeps."""

    def __init__(self, driver: Driver, watch: Optional[_watch.Watch], origin: _Origin) -> None:
        self.driver = driver
        self.watch = watch
        self.origin = origin
        self.is_admitted = False
        # Created when the holder first asks for it.
        self.lost: Optional[Signal] = None
        # By the holder, who may send the release past the driver.
        self.is_released = False
        self.granted = Future()
        self.acquisition: Optional[Acquisition] = None
        self.backstop: Optional[_Backstop] = None
        # In whose journal its acquire was written.
        self.loan: Optional[_loan.Loan] = None

    def on_loss(self) -> None:
        if self.is_released:
            return
        if (lease := self.lease) is not None and lease.loss is not None and lease.loss != CLOSING:
            self.driver.losses.add(lease, lease.loss)
        if self.lost is not None:
            self.lost.is_set()
        if self.watch is not None:
            self.watch.on_loss()

    def end(self) -> None:
        self.backstop = None
        self.driver.acquires.pop(self, None)
        acquisition, self.acquisition = self.acquisition, None
        if acquisition is not None:
            acquisition.abandon()

    def withdraw(self) -> None:
        if self.acquisition is not None:
            self.acquisition.withdraw()
        self.end()

    @property
    def lease(self) -> Optional[Lease]:
        return None if (acquisition := self.acquisition) is None else acquisition.lease

    def admit(self) -> bool:
        """Whether a drain serves it, because it comes from a holder."""
        claim, origin = self.origin
        if not self.is_admitted and origin.is_holder(read_text(claim, "key"), self._is_own):
            self.is_admitted = True
        return self.is_admitted

    def _is_own(self, grant: Grant) -> bool:
        return isinstance(grant, ClientGrant) and grant._driver is self.driver

    def refuse(self) -> None:
        self.granted.set(DRAINING)
        self.withdraw()


class _Owner:
    """Only the caller's objects refer to it, so its end says that the lock was dropped."""

    def __init__(self, job: _Job) -> None:
        self.job = job
        job.backstop = _Backstop(self, job.driver.commands.append)
        job.backstop.job = job

    def __del__(self) -> None:
        job = getattr(self, "job", None)
        if job is not None and job.backstop is not None:
            job.driver.post(job.end)


class _Backstop(weakref.ref):  # type: ignore[type-arg]
    """Posts itself without running Python code, which an interrupt could end."""

    job: Optional[_Job] = None

    def __call__(self) -> None:
        if self.job is not None:
            self.job.end()


class ClientAttempt(Attempt):
    def __init__(self, driver: Driver, request: Request, watch: Optional[_watch.Watch]) -> None:
        self._request = request
        self._terms = Terms(
            request.ttl_ms / 1000, request.renew, request.must_progress, request.hold_ms / 1000,
            request.hold_at_most,
        )
        if not 100 <= request.ttl_ms <= _TTL_MAX * 1000:
            raise Error(f"the ttl is {self._terms.ttl} s; it must be from 100ms to 24h")
        if self._terms.hold_at_least > _TTL_MAX:
            raise Error("hold_at_least must be at most 24h")
        self._claim = _to_claim(request, driver.default_owner)
        self._origin: _Origin = self._claim, _scope.Origin.of(request)
        self._driver = driver
        self._watch = watch
        self._owner: Optional[_Owner] = None

    def poll(self, timeout_ms: int) -> Optional[Grant]:
        lease = self._start(timeout_ms > 0) if self._owner is None else None
        assert self._owner is not None
        driver, job = self._driver, self._owner.job
        if lease is None:
            if (reply := driver.wait(job.granted, timeout_ms / 1000, self._request.cancel)) is None:
                return None
            _body_of(reply)
            lease = job.lease
        if (driver.is_draining and not job.admit()) or not driver.acquires.pop(job, False):
            raise DRAINING.error()
        assert lease is not None
        return self._grant(lease, self._owner)

    def abandon(self) -> None:
        if self._owner is not None:
            self._driver.post(self._owner.job.withdraw)

    async def pause(self) -> None:
        assert self._owner is not None
        seconds = poll_interval_ms(self._request.cancel, is_thread=False) / 1000
        await self._driver.wait_async(self._owner.job.granted, seconds, self._request.cancel)

    def later_poll_ms(self) -> int:
        return poll_interval_ms(self._request.cancel)

    def waits_for_this_thread(self) -> bool:
        if self._request.wait_ms != 0 or self._request.cancel is not None:
            return False
        return any(
            thread == threading.get_ident() and _stands_in_the_way(lease, self._claim)
            for lease, thread in self._driver.blocks.copy().items()
        )

    def _grant(self, lease: Lease, owner: _Owner) -> ClientGrant:
        return ClientGrant(lease, owner)

    def _start(self, may_block: bool) -> Optional[Lease]:
        """Returns the lease if this thread got it by itself."""
        holder, claim, terms, request = self._driver.holder, self._claim, self._terms, self._request
        wait = None if request.wait_ms < 0 else request.wait_ms / 1000 or NEVER
        former = None
        if (ticket := request.ticket) is not None:
            former = Lease(ticket.claim, terms, ticket.who, {"token": ticket.token, "portable": 1})
            claim = ticket.claim | {"holding": [ticket.token]}
        watch = self._watch if self._watch and not _watch.uses_gevent() else None
        job = _Job(self._driver, watch, self._origin)

        def begin(begun: Optional[Begun] = None) -> None:
            # Unlike lock(), adopt() takes no signal.
            answer = job.driver.bounded_waits.add(job.granted) if former else job.granted.set
            job.acquisition = Acquisition(
                holder.leases, claim, terms, wait, answer, job.on_loss, former, begun
            )

        self._owner = _Owner(job)
        self._driver.acquires[job] = True
        if self._driver.is_draining and not job.admit():
            raise DRAINING.error()
        loan = self._driver.loan
        # These depend on the state of other locks, or would not be usable at once.
        is_plain = "holding" not in claim and not terms.hold_at_least
        if may_block and is_plain and terms.ttl >= _loan.PROMISE_MIN and loan and _borrow(loan):
            lease = None
            with loan:
                lease = self._acquire_directly(loan, job, wait, begin)
            if lease is not None:
                return lease
        if job.loan is None:
            self._driver.post(begin)
        return None

    def _acquire_directly(
        self, loan: _loan.Loan, job: _Job, wait: Optional[float], begin: Callable[[Begun], None]
    ) -> Optional[Lease]:
        holder, claim, terms = self._driver.holder, self._claim, self._terms
        copy, key = loan.prepare(), holder.channel.draw_idempotency_key()
        # The time of the reply, the reply, and the lease; set in one step.
        granted: Optional[tuple[float, Reply, Lease]] = None

        def replay() -> None:
            timers, outcome = holder.timers, granted
            timers.now = max(timers.now, copy.sent_at)
            begin(Begun(copy, key, None if outcome is None else outcome[2]))
            if outcome is not None:
                timers.now = max(timers.now, outcome[0])
                holder.chooser.on_reply(copy.link, copy.number, outcome[1])

        loan.journal[job], job.loan = replay, loan
        body = to_acquire(copy.link, claim | holder.who, terms, key, wait)
        if (reply := loan.exchange(copy, "acquire", body)) is None:
            return None
        now, promise = self._driver.clock.read(), reply.body["valid_ms"] / 1000
        if promise < _loan.PROMISE_MIN or not is_usable(terms, now - copy.sent_at, reply.body):
            loan.pass_on(copy.number, reply)
            return None
        lease = Lease(claim, terms, holder.who, reply.body, copy.sent_at)
        lease.extend(copy.sent_at, reply.body)
        granted = now, reply, lease
        return None if loan.is_forfeited else lease


class ClientGrant(Grant):
    yields = True

    def __init__(self, lease: Lease, owner: _Owner) -> None:
        self.token = int(lease.token)
        self._lease = lease
        self._owner = owner
        self._driver = owner.job.driver
        self._holder = self._driver.holder
        # Once `remaining` has been zero it stays zero, whatever the driver has seen meanwhile.
        self._loss: Optional[str] = None
        self._scope: Optional[_scope.Scope] = None

    def remaining(self) -> float:
        if self._loss is None:
            lease = self._lease
            left = lease.valid_until - self._driver.clock.read()
            if self._driver.is_inherited:
                self._loss = CLOSING
            elif lease.loss is not None:
                self._loss = lease.loss
            elif self._driver.end is FAILED:
                self._loss = FAILED.text
            elif left <= 0:
                self._loss = EXPIRED
                leases = self._holder.leases
                self._driver.post(lambda: leases.stop(lease, EXPIRED, is_gone=True))
            else:
                return left
        return 0

    def loss_reason(self) -> str:
        driver, lease = self._driver, self._lease
        # A close keeps the lock, so a loss can follow it.
        if self._loss == CLOSING and not driver.is_inherited:
            if not lease.is_kept or lease.valid_until <= driver.clock.read():
                return "it expired or was revoked after its client was closed"
        return self._loss or "none"

    def lost(self) -> Signal:
        job, signals = self._owner.job, self._driver.signals
        if job.lost is None:
            # The driver keeps the signal, and must not keep a lock that is dropped.
            grant = weakref.ref(self)
            new = Signal(lambda: (it := grant()) is not None and it._is_lost())
            # In one step, because two threads may ask at once.
            job.lost = vars(self).setdefault("_lost", new)
            signals.add(weakref.ref(new, signals.discard))
        assert job.lost is not None
        return job.lost

    def tenure(self) -> tuple[Lease, Driver]:
        return self._lease, self._driver

    def await_loss_log(self) -> None:
        if self._loss == CLOSING:
            return
        logged = Future()
        self._driver.post(functools.partial(self._driver.losses.flush, logged))
        self._driver.wait(logged, _losses.LOG_PATIENCE)

    def value(self, number: int) -> bytes:
        values = self._lease.values
        return values[number] if number < len(values) else b""

    def made_progress(self) -> None:
        self._lease.has_progressed = True

    def enter_block(self, watch: Optional[_watch.Watch]) -> None:
        self._driver.blocks[self._lease] = threading.get_ident()
        self._scope = _scope.Scope(self)
        if watch is not None:
            self._driver.watches[self._lease] = watch

    def leave_block(self) -> None:
        if self._scope is not None:
            self._scope.end()
        self._driver.blocks.pop(self._lease, None)
        self._driver.watches.pop(self._lease, None)

    def end_use(self) -> None:
        self._driver.post(self._owner.job.end)

    def set_value(self, key: Optional[bytes], value: bytes, stays: bool) -> None:
        result(self._driver, self._set_value(key, value, stays))

    def renew(self, ttl_ms: int) -> None:
        result(self._driver, self._renew(ttl_ms))
        self._require()

    def release(self) -> None:
        self._end_validity()
        job, lease = self._owner.job, self._lease
        loan, future, copy = job.loan, Future(), None

        def begin(sent: Optional[Copy] = None) -> None:
            job.backstop = job.acquisition = None
            self._holder.leases.release(lease, self._driver.bounded_waits.add(future), sent=sent)

        if loan is not None and _borrow(loan):
            with loan:
                copy = loan.prepare()
                loan.journal[future] = functools.partial(begin, copy)
                reply = loan.exchange(copy, "release", lease.name | lease.who)
                if reply is not None and loan.journal.pop(future, None) is not None:
                    if loan.journal.pop(job, None) is not None:
                        job.backstop = None
                    else:  # The driver has taken the lease over meanwhile.
                        self.end_use()
                    return
        if copy is None:
            self._driver.post(begin)
        result(self._driver, future)

    def resign(self) -> Future:
        """Ends the block and releases the lock, also if it is lost or the client is closed."""
        self._loss = self._loss or RELEASED
        self.leave_block()
        holder, lease = self._holder, self._lease
        return self._post_end(lambda on_done: holder.leases.release(lease, on_done))

    def hand_over(self, heir: Optional[bytes]) -> bool:
        return "token" in result(self._driver, self._release(_to_heir(heir)))

    def detach(self, ttl_ms: int) -> str:
        with self._detaching(ttl_ms) as future:
            result(self._driver, future)
            return Ticket.of(self._lease)

    async def set_value_async(self, key: Optional[bytes], value: bytes, stays: bool) -> None:
        await result_async(self._driver, self._set_value(key, value, stays))

    async def renew_async(self, ttl_ms: int) -> None:
        await result_async(self._driver, self._renew(ttl_ms))
        self._require()

    async def release_async(self) -> None:
        await result_async(self._driver, self._release({}))

    async def hand_over_async(self, heir: Optional[bytes]) -> bool:
        return "token" in await result_async(self._driver, self._release(_to_heir(heir)))

    async def detach_async(self, ttl_ms: int) -> str:
        with self._detaching(ttl_ms) as future:
            await result_async(self._driver, future)
            return Ticket.of(self._lease)

    def _is_lost(self) -> bool:
        return self.remaining() == 0 and self._loss != RELEASED

    def _require(self) -> None:
        if self.remaining() == 0:
            raise LockLost(self._loss)

    def _post(self, command: Callable[[Handler], None]) -> Future:
        future, waits = Future(), self._driver.bounded_waits
        self._driver.post(lambda: command(waits.add(future)))
        return future

    def _set_value(self, key: Optional[bytes], value: bytes, stays: bool) -> Future:
        self._require()
        holder, lease = self._holder, self._lease
        name = lease.name if key is None else text_field("key", key)
        fields = name | text_field("value", value) | {"stays": bool(stays)}
        return self._post(lambda on_done: holder.write(lease, fields, on_done))

    def _renew(self, ttl_ms: int) -> Future:
        self._require()
        holder, lease = self._holder, self._lease
        return self._post(lambda on_done: holder.renew(lease, ttl_ms / 1000, on_done))

    def _release(self, heir: Json) -> Future:
        holder, lease = self._holder, self._lease
        return self._end(lambda on_done: holder.leases.release(lease, on_done, heir))

    @contextlib.contextmanager
    def _detaching(self, ttl_ms: int) -> Iterator[Future]:
        """Releases the lock if the caller is interrupted or cancelled, and so gets no ticket."""
        holder, lease = self._holder, self._lease
        if "permits" in lease.claim:
            raise Error("the permits of a semaphore cannot be detached")
        if lease.terms.hold_at_least:
            raise Error("a lock with hold_at_least cannot be detached")
        if not 100 <= ttl_ms <= _TTL_MAX * 1000:
            raise Error("the ttl must be from 100ms to 24h")
        detachment: Optional[Detachment] = None

        def begin(on_done: Handler) -> None:
            nonlocal detachment
            detachment = holder.detach(lease, ttl_ms / 1000, on_done)

        def abandon() -> None:
            if detachment is not None:
                detachment.abandon()

        try:
            yield self._end(begin)
        except BaseException:
            self._driver.post(abandon)
            raise

    def _end_validity(self) -> None:
        if self.remaining() == 0:
            self.end_use()
            raise LockLost(self._loss)
        self._loss, self._owner.job.is_released = RELEASED, True
        self._driver.watches.pop(self._lease, None)

    def _end(self, command: Callable[[Handler], None]) -> Future:
        self._end_validity()
        return self._post_end(command)

    def _post_end(self, command: Callable[[Handler], None]) -> Future:
        job = self._owner.job

        def run(on_done: Handler) -> None:
            job.backstop = job.acquisition = None
            command(on_done)

        return self._post(run)


def _to_heir(heir: Optional[bytes]) -> Json:
    # Checked here, because the lock is to stay held.
    if not heir or len(heir) > _HEIR_BYTES_MAX:
        raise Error(f"the successor's name must have 1 to {_HEIR_BYTES_MAX} bytes")
    return text_field("heir", heir)
