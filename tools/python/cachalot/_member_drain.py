"""What Member.drain() waits for."""

from __future__ import annotations

import contextlib
from typing import Callable, Iterator, Optional

from cachalot import _unpatched
from cachalot._drain import LOOK_INTERVAL, Drain
from cachalot._errors import Error
from cachalot._future import Future
from cachalot._process import Life
from cachalot._wire import OK


class MemberDrain(Drain):
    def __init__(self, life: Life, timeout: float, shut_down: Callable[[], object]) -> None:
        super().__init__(timeout)
        self._life = life
        self._shut_down = shut_down
        life.is_draining = True
        life.wake_all()

    def _held_keys(self) -> list[str]:
        return sorted({grant.name for grant in self._life.held()})

    def _continued(self, timeout: float) -> Drain:
        return MemberDrain(self._life, timeout, self._shut_down)

    def _waits(self, caller: Optional[int]) -> Iterator[tuple[Future, float]]:
        life = self._life
        while (left := self._timeout - self._clock.read()) > 0:
            # In this order, because a further lock is held before its attempt ends.
            is_acquiring, held = life.has_admitted_attempts(), life.held()
            if not (held or is_acquiring):
                break
            blocks = [life.blocks.get(id(grant)) for grant in held]
            if held and all(block is not None and block.thread == caller for block in blocks):
                self._keys, self._waits_for_caller = self._held_keys(), True
                return
            del held  # A lock that its holder drops must end.
            yield Future(), min(left, LOOK_INTERVAL)
        self._keys = self._held_keys()
        closed = Future()

        def shut_down() -> None:
            with contextlib.suppress(Error):  # It has ended already.
                self._shut_down()
            closed.set(OK)

        life.tell_holders()
        try:
            _unpatched.start_thread(shut_down, ())
        except RuntimeError:  # The process exits, which shuts the member down.
            return
        if not self._keys:
            yield closed, max(0, self._timeout - self._clock.read())
