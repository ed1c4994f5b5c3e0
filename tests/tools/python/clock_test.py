"""The package keeps the real time."""

import contextlib
import time
import unittest
from unittest import mock

import cachalot.testing
from cachalot import _clock
from tests.released.survey import PATIENCE_S


class Sources:
    """Two clocks. Reading the first takes `delay`."""

    def __init__(self):
        self.now = self.delay = self.suspended = 0.0

    def first(self):
        self.now += self.delay
        return self.now - self.delay + self.suspended

    def second(self):
        return self.now


class ClockTest(unittest.TestCase):
    def setUp(self):
        self.sources = Sources()
        with mock.patch.object(_clock, "_SOURCES", (self.sources.first, self.sources.second)):
            self.clock = _clock.Clock()

    def test_a_delay_between_its_readings_counts_once(self):
        for step in range(1000):
            self.sources.delay = step % 2 * 0.3
            self.sources.now += 0.4
            self.assertLessEqual(self.clock.advance(), self.sources.now + 1e-6)

    def test_it_counts_a_suspend_after_the_first_clock_was_slow(self):
        self.sources.now, self.sources.suspended = 100, -10
        self.assertEqual(self.clock.advance(), 100)
        self.sources.suspended += 5
        self.assertEqual(self.clock.read(), 105)


class FakedTime(unittest.TestCase):
    def test_leases_and_waits_end_while_the_time_is_frozen(self):
        names = [name for name in dir(time) if name.startswith(("mono", "time", "perf", "clock_g"))]
        with contextlib.ExitStack() as patches:
            for name in names:
                patches.enter_context(mock.patch.object(time, name, lambda *_: 0))
            with cachalot.testing.Cluster() as cluster:
                held = cluster.lock("k", 0.1, renew=False)
                cluster.lock("k", wait=PATIENCE_S).release()
                self.assertEqual(held.remaining, 0)
                self.assertEqual(list(cluster.watch("quiet", wait=0.01)), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
