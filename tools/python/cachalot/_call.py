"""A call of lock(), and what it needs from a member or a client."""

from __future__ import annotations

import abc
import contextlib
from typing import (
    Any, Callable, Coroutine, Generator, Iterable, Mapping, Optional, Protocol, TypeVar, Union,
)

import cachalot
from cachalot import _arguments, _losses, _unpatched, _watch
from cachalot._arguments import Duration, Text
from cachalot._clock import Clock
from cachalot._danger import Validity
from cachalot._errors import Cancelled, Deadlock, Error
from cachalot._future import CancelEvent, Future, is_plain_event
from cachalot._library import logger
from cachalot._signal import Signal
from cachalot._ticket import Ticket
from cachalot._timers import NEVER
from cachalot._wire import Reply

T = TypeVar("T")

# Python looks at signals only between two calls into C.
SIGNALS_EVERY_MS = 100
# Nothing wakes a greenlet that a child of fork() has inherited.
_IDLE_POLL_MS = 60_000


def check_cancel(cancel: Optional[CancelEvent]) -> None:
    if cancel is not None and cancel.is_set():
        raise Cancelled("cancelled by the caller")


def check_callback(name: str, callback: object) -> None:
    import inspect  # Slow to import.

    if not callable(callback) or inspect.iscoroutinefunction(callback):
        raise TypeError(f"{name} is called in a thread, so it must be a plain function")


def poll_interval_ms(cancel: Optional[CancelEvent], *, is_thread: bool = True) -> int:
    """For a wait that its result wakes. Thousands of them must cost nothing."""
    must_poll = not is_plain_event(cancel) and cancel is not None
    must_poll |= is_thread and _watch.awaits_interrupts()
    return SIGNALS_EVERY_MS if must_poll else _IDLE_POLL_MS


async def in_thread(function: Callable[..., T], *arguments: object) -> T:
    """Runs `function` to its end, even if the task that awaits it is cancelled.

    All workers of the loop's executor may be waiting for the lock that is to be released.
    """
    import asyncio

    loop, is_done = _watch.running_loop(), asyncio.Event()
    results: list[T] = []
    errors: list[Exception] = []

    def call() -> None:
        try:
            results.append(function(*arguments))
        except Exception as error:
            errors.append(error)
        with contextlib.suppress(RuntimeError):  # The loop has been closed.
            loop.call_soon_threadsafe(is_done.set)

    try:
        _unpatched.start_thread(call, ())
    except RuntimeError:  # The process is at its limit of threads, or exits.
        call()
    await is_done.wait()
    if errors:
        raise errors.pop()
    return results[0]


class Request:
    """The arguments of lock(), checked and converted."""

    def __init__(
        self,
        key: Text,
        ttl: Duration = 30,
        *,
        wait: Optional[Duration] = None,
        owner: Optional[Text] = None,
        renew: bool = True,
        raise_on_loss: bool = False,
        cancel: Optional[CancelEvent] = None,
        mode: str = "exclusive",
        permits: int = 0,
        takes: int = 1,
        holding: Union[cachalot.Lock, Iterable[cachalot.Lock]] = (),
        must_progress: bool = False,
        also: Union[None, Text, Iterable[Text], Mapping[str, str]] = None,
        delay: Duration = 0,
        cache: bool = False,
        hold_at_least: Duration = 0,
        hold_at_most: Optional[Duration] = None,
        on_loss: Optional[Callable[[cachalot.Lock], object]] = None,
    ) -> None:
        self.also = _arguments.to_modes(also)
        self.keys = [key, *self.also]
        self.ttl_ms = _arguments.to_ms(ttl)
        self.wait_ms = _arguments.to_wait_ms(wait)
        self.owner = _arguments.to_bytes(owner)
        self.renew = renew
        self.raise_on_loss = raise_on_loss
        self.cancel = cancel
        self.mode = b"exclusive" if mode == "exclusive" else _arguments.to_bytes(mode)
        self.permits = _arguments.to_count(permits)
        self.takes = _arguments.to_count(takes)
        self.held_locks = [holding] if isinstance(holding, cachalot.Lock) else [*holding]
        self.holding = [held.token for held in self.held_locks]
        self.must_progress = must_progress
        self.delay_ms = _arguments.to_ms(delay) if delay else 0
        self.cache = cache
        self.hold_ms = _arguments.to_ms(hold_at_least) if hold_at_least else 0
        self.hold_at_most = NEVER if hold_at_most is None else _arguments.to_seconds(hold_at_most)
        self.ticket: Optional[Ticket] = None
        if self.hold_at_most != NEVER:
            self._check_maximum_hold()
        self.on_loss = on_loss
        if on_loss is not None:
            check_callback("on_loss", on_loss)

    def _check_maximum_hold(self) -> None:
        if not self.renew:
            raise ValueError("hold_at_most limits renewals, so it cannot be used with renew=False")
        for name, least_ms in ("ttl", self.ttl_ms), ("hold_at_least", self.hold_ms):
            if _arguments.to_ms(self.hold_at_most) < least_ms:
                raise ValueError(
                    f"hold_at_most is {self.hold_at_most:g} s; "
                    f"it must not be below {name}, which is {least_ms / 1000:g} s"
                )


class TermKeeper(Protocol):
    """A client's driver or a member's life, as a term of lead() sees it."""

    clock: Clock
    # By the Validity of each running term: what tells that term of a danger.
    terms: dict[Any, Callable[[], object]]

    def wait(self, future: Future, seconds: float) -> Optional[Reply]: ...

    async def wait_async(self, future: Future, seconds: float) -> Optional[Reply]: ...


class Grant(abc.ABC):
    """What a Lock stands on. The lock is released when this object is dropped."""

    token: int
    # Whether its methods let other greenlets run.
    yields = False

    @abc.abstractmethod
    def remaining(self) -> float:
        ...

    @abc.abstractmethod
    def loss_reason(self) -> str:
        ...

    @abc.abstractmethod
    def value(self, number: int) -> bytes:
        ...

    @abc.abstractmethod
    def made_progress(self) -> None:
        ...

    @abc.abstractmethod
    def set_value(self, key: Optional[bytes], value: bytes, stays: bool) -> None:
        ...

    @abc.abstractmethod
    def renew(self, ttl_ms: int) -> None:
        ...

    @abc.abstractmethod
    def release(self) -> None:
        ...

    @abc.abstractmethod
    def hand_over(self, heir: Optional[bytes]) -> bool:
        ...

    @abc.abstractmethod
    def enter_block(self, watch: Optional[_watch.Watch]) -> None:
        """The calling thread works under it until leave_block()."""

    @abc.abstractmethod
    def leave_block(self) -> None:
        ...

    @abc.abstractmethod
    def lost(self) -> Signal:
        ...

    @abc.abstractmethod
    def tenure(self) -> tuple[Validity, TermKeeper]:
        """For a term of lead()."""

    @abc.abstractmethod
    def resign(self) -> Future:
        """Ends the block and releases the lock, also if it is lost or its grantor has ended."""

    def await_loss_log(self) -> None:
        """Waits briefly until the loss is in the log."""

    def detach(self, ttl_ms: int) -> str:
        raise Error("detach() needs cachalot.connect(); a member's locks end with it")

    async def detach_async(self, ttl_ms: int) -> str:
        return self.detach(ttl_ms)

    def end_use(self) -> None:
        """The holder of a lost lock has stopped working under it. Does not wait."""

    async def set_value_async(self, key: Optional[bytes], value: bytes, stays: bool) -> None:
        await in_thread(self.set_value, key, value, stays)

    async def renew_async(self, ttl_ms: int) -> None:
        await in_thread(self.renew, ttl_ms)

    async def release_async(self) -> None:
        await in_thread(self.release)

    async def hand_over_async(self, heir: Optional[bytes]) -> bool:
        return await in_thread(self.hand_over, heir)


class Attempt(abc.ABC):
    """A request for a lock. It is sent by the first poll()."""

    @abc.abstractmethod
    def poll(self, timeout_ms: int) -> Optional[Grant]:
        """It lets other greenlets run while it waits."""

    @abc.abstractmethod
    def abandon(self) -> None:
        """Withdraws the request or releases the lock at once, because a traceback may keep
        this object for long."""

    @abc.abstractmethod
    def later_poll_ms(self) -> int:
        """The timeout of each poll() after the first."""

    def waits_for_this_thread(self) -> bool:
        """Whether only the end of a block that this thread has entered can end the wait."""
        return False

    @abc.abstractmethod
    async def pause(self) -> None:
        """Waits until it is worth polling again."""


class Grantor(Protocol):
    """A member or a client, as a call and its Lock see it."""

    @property
    def _is_open(self) -> bool:
        ...

    def _attempt(self, request: Request, watch: Optional[_watch.Watch]) -> Attempt:
        ...


class Call:
    """Waits for an attempt in a thread, a greenlet or a task."""

    def __init__(self, cluster: Grantor, request: Request) -> None:
        self._cluster = cluster
        self._request = request
        self._watch = _watch.Watch() if request.raise_on_loss else None
        self._attempt: Attempt = cluster._attempt(request, self._watch)

    def wait(self) -> cachalot.Lock:
        try:
            if (held := self._poll(SIGNALS_EVERY_MS)) is None:
                self._check_event_loop()
            while held is None:
                held = self._poll(self._attempt.later_poll_ms())
            return held
        except BaseException:
            self._attempt.abandon()
            raise

    async def wait_async(self) -> cachalot.Lock:
        _watch.running_loop()
        try:
            while True:
                held = self._poll(0)
                if held is not None:
                    return held
                await self._attempt.pause()
        except BaseException:
            self._attempt.abandon()
            raise

    def _check_event_loop(self) -> None:
        if not _watch.is_in_event_loop():
            return
        text = f"lock({self._request.keys[0]!r}) blocks the event loop"
        advice = "use lock_async() with asyncio, or else a worker thread"
        if self._attempt.waits_for_this_thread():
            raise Deadlock(f"{text}, in which the holder of that lock runs; {advice}")
        logger.warning("%s while it waits; %s", text, advice)

    def _poll(self, timeout_ms: int) -> Optional[cachalot.Lock]:
        check_cancel(self._request.cancel)
        grant = self._attempt.poll(timeout_ms)
        if grant is None:
            return None
        held = cachalot.Lock(self._cluster, self._request.keys, grant, self._watch)
        if self._request.on_loss is not None:
            _losses.call_at_loss(held, self._request.on_loss)
        return held


class Acquisition(Coroutine[Any, Any, "cachalot.Lock"]):
    """The result of lock_async(), for `async with`, `await` or asyncio.create_task()."""

    def __init__(self, call: Call) -> None:
        self._call: Optional[Call] = call
        self._task: Optional[Coroutine[Any, Any, cachalot.Lock]] = None

    def __await__(self) -> Generator[Any, None, cachalot.Lock]:
        return self._acquire().__await__()

    def send(self, value: Any) -> Any:
        self._task = self._task or self._acquire()
        return self._task.send(value)

    def throw(self, *error: Any) -> Any:
        self._task = self._task or self._acquire()
        return self._task.throw(*error)

    def close(self) -> None:
        if self._task is not None:
            self._task.close()

    async def __aenter__(self) -> cachalot.Lock:
        self._held = await self._acquire()
        return await self._held.__aenter__()

    async def __aexit__(self, *error: Any) -> None:
        await self._held.__aexit__(*error)

    async def _acquire(self) -> cachalot.Lock:
        call, self._call = self._call, None
        if call is None:
            raise RuntimeError("the result of lock_async() can be used only once")
        return await call.wait_async()
