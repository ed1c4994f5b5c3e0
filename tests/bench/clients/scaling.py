"""Whether a client's calls get dearer with its waiters or locks: scaling.py CACHALOT ADAPTER...

ADAPTER is one of tests/conformance. The cost of a call is the CPU time of the adapter's process.
"""

import contextlib
import ctypes
import statistics
import sys
import time

from tests.conformance.agents import World
from tests.conformance.rules import await_true
from tests.conformance.suite import open_site

CALLS, TURNS = 400, 5


def cpu_time(client):
    clock = ctypes.c_int()
    ctypes.CDLL(None).clock_getcpuclockid(client.process.pid, ctypes.byref(clock))
    return time.clock_gettime(clock.value)


def pairs(world, client):
    began = cpu_time(client)
    for _ in range(CALLS):
        client.release(client.hold(f"{world.key}pair", 30_000))
    return cpu_time(client) - began


def pairs_beside(world, client, count):
    for first in range(0, count, 500):
        keys = [f"{world.key}{number}" for number in range(first, first + 500)]
        for request in [client.request(key, 30_000) for key in keys]:
            request.result()
    return lambda: pairs(world, client)


def hand_offs_among(world, client, count):
    """Each waiter that is served is replaced."""
    granted = [client.hold(world.key, 30_000)]

    def join():
        request = client.request(world.key, 30_000)
        request.future.add_done_callback(lambda done: granted.append(done.result()))

    def hand_offs():
        began = cpu_time(client)
        for _ in range(CALLS):
            while not granted:
                time.sleep(0)
            client.release(granted.pop())
            join()
        return cpu_time(client) - began

    for _ in range(count):
        join()
    await_true("all wait", lambda: world.hub.state(world.key)["locks"][0]["waiters"] == count)
    return hand_offs


def compare(site, adapter, prepare, *counts):
    with contextlib.ExitStack() as stack:
        worlds = [World(site, adapter, stack) for _ in counts]
        turns = [prepare(world, world.client(), count) for world, count in zip(worlds, counts)]
        # The first turns warm up a compiler.
        costs = [[turn() for turn in turns] for _ in range(3 + TURNS)][3:]
    ratios = sorted(many / few for few, many in costs)
    cost_us = statistics.median(few for few, _ in costs) / CALLS * 1e6
    print(prepare.__name__, f"{counts[1]} against {counts[0]} ({cost_us:.0f} us):", end=" ")
    print(f"{statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})", flush=True)


def main(program, *adapter):
    for prepare, *counts in (hand_offs_among, 500, 5000), (pairs_beside, 0, 10_000):
        with open_site(program) as site:
            compare(site, adapter, prepare, *counts)


if __name__ == "__main__":
    main(*sys.argv[1:])
