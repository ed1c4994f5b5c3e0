"""The only source of time for the I/O-free core. Times are seconds."""

from __future__ import annotations

import heapq
import itertools
from typing import Any, Callable, List, Optional

NEVER = float("inf")

# Its time, a number that breaks ties, and its function or None.
Timer = List[Any]


class Timers:
    def __init__(self) -> None:
        # The driver sets it before each event. It never falls.
        self.now = 0.0
        self._heap: list[Timer] = []
        self._numbers = itertools.count()
        self._cancelled = 0

    def set(self, at: float, function: Callable[[], object]) -> Optional[Timer]:
        if at == NEVER:
            return None
        timer = [at, next(self._numbers), function]
        heapq.heappush(self._heap, timer)
        return timer

    def cancel(self, timer: Optional[Timer]) -> None:
        if timer is None or timer[2] is None:
            return
        timer[2] = None
        self._cancelled += 1
        if self._cancelled > 64 + len(self._heap) // 2:
            self._heap = [each for each in self._heap if each[2] is not None]
            heapq.heapify(self._heap)
            self._cancelled = 0

    def next(self) -> float:
        while self._heap and self._heap[0][2] is None:
            heapq.heappop(self._heap)
            self._cancelled -= 1
        return float(self._heap[0][0]) if self._heap else NEVER

    def fire(self) -> None:
        while self.next() <= self.now:
            timer = heapq.heappop(self._heap)
            function, timer[2] = timer[2], None
            function()
