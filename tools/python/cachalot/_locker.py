"""The ways to take a lock, which members and clients share."""

from __future__ import annotations

import collections.abc
import contextlib
import contextvars
import functools
import sys
from typing import (
    Any, Callable, Concatenate, Iterable, Mapping, Optional, ParamSpec, TypeVar, Union, cast,
)

import cachalot
from cachalot import _watch
from cachalot._arguments import Duration, Text
from cachalot._call import Acquisition, Attempt, Call, Request
from cachalot._errors import Error
from cachalot._future import CancelEvent
from cachalot._library import logger

P = ParamSpec("P")
R = TypeVar("R")
F = TypeVar("F", bound=Callable[..., Any])
Key = Union[Text, Callable[..., Text]]

_DEFERRED = (
    collections.abc.Generator,
    collections.abc.AsyncGenerator,
    collections.abc.Coroutine,
    contextlib._GeneratorContextManager,
    contextlib._AsyncGeneratorContextManager,
)

_current: contextvars.ContextVar[cachalot.Lock] = contextvars.ContextVar("cachalot.current_lock")


# These three give a method with **options the types of lock(), for type checkers.


def takes_all_of(
    _: Callable[Concatenate[Any, P], Any]
) -> Callable[[Callable[..., R]], Callable[Concatenate[Any, P], R]]:
    return lambda method: method


def takes_a_key_and_the_rest_of(
    _: Callable[Concatenate[Any, Any, P], Any]
) -> Callable[[Callable[..., R]], Callable[Concatenate[Any, Key, P], R]]:
    return lambda method: method


def takes_the_options_of(
    _: Callable[Concatenate[Any, Any, Any, P], Any]
) -> Callable[[Callable[..., R]], Callable[Concatenate[Any, P], R]]:
    return lambda method: method


def current_lock() -> cachalot.Lock:
    """The lock of the innermost running function that is decorated with locked()."""
    try:
        return _current.get()
    except LookupError:
        raise Error("current_lock() needs a function that is decorated with locked()") from None


class Locker:
    @property
    def _is_open(self) -> bool:
        raise NotImplementedError

    @property
    def _is_ending(self) -> bool:
        """Whether it is closed or drains."""
        raise NotImplementedError

    def _attempt(self, request: Request, watch: Optional[_watch.Watch]) -> Attempt:
        raise NotImplementedError

    def lock(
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
    ) -> cachalot.Lock:
        """Takes `key`, waiting for it in the order of arrival.

        ttl: how long the lock outlives a process that hangs or is cut off.
        wait: at most so long; None: for as long as it takes; 0: not at all, and
            AlreadyHeld is raised if another holds it.
        owner: a label that others see. A Client's default is HOST:PID, or none
            with `delay`.
        renew: whether the lock is kept until it is released.
        raise_on_loss: a loss cancels the task of asyncio that is within the
            lock's `with`, or raises LockLost in its greenlet. A thread is not
            interrupted. With or without it, the end of the block raises LockLost.
        cancel: ends the wait when it is set.
        mode: "shared" lets others hold the lock who also say so: for those that
            only read what it protects.
        permits: makes the lock a semaphore with so many permits, of which this
            takes `takes`. Callers may differ on it during a deploy.
        holding: locks that the caller has and keeps while it waits. They are
            not in its way: so it can take a lock once more, or in another mode.
            Deadlock is raised if it waited for somebody who waits for them.
        must_progress: keeps the lock only while made_progress() is called now
            and then, so that a process that hangs loses it.
        also: more keys, which are granted together with `key` or not at all.
            A mapping gives the mode of each.
        delay: if the lock is lost and not released, nobody else gets it for so
            long after its end.
        cache: the lock stays with this member after its release until another
            wants it, and is taken again without the network. Only for a Member.
        hold_at_least: nobody else gets the lock for so long after its grant, even
            if it is released or this process ends. Only for a Client.
        hold_at_most: the lock expires so long after its grant, even if its holder
            hangs. Not below `ttl`. Only for a Client.
        on_loss: is called with the Lock, once and in a thread or greenlet of its
            own, when Lock.lost is set.

        Raises NotGrantedInTime, AlreadyHeld, Cancelled, Deadlock, Unavailable,
        OutcomeUnknown, or another Error.
        """
        request = Request(
            key, ttl, wait=wait, owner=owner, renew=renew, raise_on_loss=raise_on_loss,
            cancel=cancel, mode=mode, permits=permits, takes=takes, holding=holding,
            must_progress=must_progress, also=also, delay=delay, cache=cache,
            hold_at_least=hold_at_least, hold_at_most=hold_at_most, on_loss=on_loss,
        )
        return Call(self, request).wait()

    @takes_all_of(lock)
    def lock_async(self, key: Text, ttl: Duration = 30, **options: Any) -> Acquisition:
        """lock() for asyncio, which does not block the event loop:

            async with cluster.lock_async("report") as held: ...

        The result can also be awaited. Cancelling the task ends the wait.
        """
        return Acquisition(Call(self, Request(key, ttl, **options)))

    @takes_a_key_and_the_rest_of(lock)
    def locked(self, key: Key, ttl: Duration = 30, **options: Any) -> Decorator:
        """A decorator: each call of the function runs under the lock, which current_lock()
        returns. `key` may be a function, which gets the arguments of the call."""
        return Decorator(self, key, ttl, options)


def check_result(function: object, result: Any) -> Any:
    """The lock ends when the function returns, so its result must not be the work."""
    if isinstance(result, _DEFERRED):
        if isinstance(result, collections.abc.Coroutine):
            result.close()
        raise TypeError(f"{function!r} returned work that would run after the release")
    modules = filter(None, map(sys.modules.get, ("asyncio", "concurrent.futures")))
    is_future = any(isinstance(result, module.Future) for module in modules)
    if (is_future and not result.done()) or isinstance(result, (map, filter)):
        logger.warning("%r returned %r, whose work goes on without the lock", function, result)
    return result


class Decorator:
    def __init__(self, locker: Locker, key: Key, ttl: Duration, options: dict[str, Any]) -> None:
        # Every call reads the options again, but an iterator yields its items only once.
        for name in ("also", "holding"):
            if isinstance(options.get(name), collections.abc.Iterator):
                options[name] = list(options[name])
        # Mistakes show when the function is defined.
        Request("key" if callable(key) else key, ttl, **options)
        self._locker, self._key, self._ttl, self._options = locker, key, ttl, options

    def __call__(self, function: F) -> F:
        import inspect  # Slow to import.

        if not inspect.isroutine(function) and not isinstance(function, functools.partial):
            raise TypeError("locked() needs a key, and must be the innermost decorator")
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError("the body of a generator would run after the release; lock within it")
        locker, ttl, options = self._locker, self._ttl, self._options

        def key_of(arguments: Any, keywords: Any) -> Text:
            return self._key(*arguments, **keywords) if callable(self._key) else self._key

        def run(*arguments: Any, **keywords: Any) -> Any:
            with locker.lock(key_of(arguments, keywords), ttl, **options) as held:
                former = _current.set(held)
                try:
                    return check_result(function, function(*arguments, **keywords))
                finally:
                    _current.reset(former)

        async def run_async(*arguments: Any, **keywords: Any) -> Any:
            async with locker.lock_async(key_of(arguments, keywords), ttl, **options) as held:
                former = _current.set(held)
                try:
                    return check_result(function, await function(*arguments, **keywords))
                finally:
                    _current.reset(former)

        is_async = inspect.iscoroutinefunction(function)
        return cast(F, functools.wraps(function)(run_async if is_async else run))
