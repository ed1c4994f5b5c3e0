"""The Python client of measure.py, which describes it."""

import asyncio
import sys
import time

import cachalot


async def main(prefix, count, workers):
    async def work(first):
        return [await cluster.lock(f"{prefix}{each}") for each in range(first, count, workers)]

    async with cachalot.connect() as cluster:
        began = time.monotonic()
        groups = await asyncio.gather(*map(work, range(workers)))
        print(time.monotonic() - began, flush=True)
        sys.stdin.readline()
        print(sum(lock.remaining == 0 for group in groups for lock in group), flush=True)


asyncio.run(main(sys.argv[1], *map(int, sys.argv[2:])))
