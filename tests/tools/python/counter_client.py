#!/usr/bin/env python3
"""counter_client.py threads|asyncio KEY FILE SECONDS

Two workers contend for KEY through CACHALOT_AGENT. Each hold appends "TOKEN BEGIN_NS END_NS NAME"
to FILE: an interval of CLOCK_BOOTTIME throughout which the worker knew that it held the lock.
"""

import asyncio
import concurrent.futures
import contextlib
import os
import random
import sys
import time

import cachalot

TTL = 3
WORKERS = 2
HOLD_MAX = 0.1
OUTAGES = (
    cachalot.LockLost, cachalot.NotGrantedInTime, cachalot.OutcomeUnknown, cachalot.Unavailable
)


def now_ns():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


class Worker:
    def __init__(self, name, key, file, end):
        self.name, self.key, self.file, self.end = name, key, file, end

    def waits(self):
        while (left := self.end - time.monotonic()) > 0:
            yield left

    @contextlib.contextmanager
    def record(self, held):
        # The clock is read first, so the sum is never later than the end of the lease.
        begin = now_ns()
        valid = int(held.remaining * 1e9)
        yield random.uniform(0, HOLD_MAX)
        end = now_ns()
        if held.remaining == 0:
            end = min(end, begin + valid)
        if valid > 0:
            os.write(self.file, f"{held.token} {begin} {end} {self.name}\n".encode())

    def run(self, cluster):
        for wait in self.waits():
            with contextlib.suppress(*OUTAGES):
                with cluster.lock(self.key, TTL, wait=wait, owner=self.name) as held:
                    with self.record(held) as seconds:
                        time.sleep(seconds)

    async def run_async(self, cluster):
        for wait in self.waits():
            with contextlib.suppress(*OUTAGES):
                async with cluster.lock(self.key, TTL, wait=wait, owner=self.name) as held:
                    with self.record(held) as seconds:
                        await asyncio.sleep(seconds)


def in_threads(workers):
    with cachalot.connect() as cluster, concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:
        list(pool.map(lambda worker: worker.run(cluster), workers))


async def in_tasks(workers):
    async with cachalot.connect() as cluster:
        await asyncio.gather(*(worker.run_async(cluster) for worker in workers))


def main(style, key, path, seconds):
    file = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
    end = time.monotonic() + float(seconds)
    workers = [Worker(f"python-{style}-{number}", key, file, end) for number in range(WORKERS)]
    if style == "threads":
        in_threads(workers)
    else:
        asyncio.run(in_tasks(workers))


if __name__ == "__main__":
    if len(sys.argv) != 5 or sys.argv[1] not in ("threads", "asyncio"):
        sys.exit(__doc__)
    main(*sys.argv[1:])
