"""The Python load of tools:bench: pairs.py cachalot|redis SOCKET THREADS SECONDS

Each thread takes and releases a lock of its own, again and again, through one shared client.
It prints the figures of one turn, and of another for each line of its input.
"""

import functools
import importlib
import json
import sys
import threading
import time
from typing import Callable, ContextManager

LEASE_S = 30

Locker = Callable[[str], ContextManager[object]]


def connect(system: str, address: str) -> Locker:
    if system == "cachalot":
        import cachalot

        cluster = cachalot.connect(address)
        return functools.partial(cluster.lock, ttl=LEASE_S)
    server = importlib.import_module("redis").Redis(unix_socket_path=address)
    return functools.partial(server.lock, timeout=LEASE_S)


def measure(lock: Locker, threads: int, seconds: float) -> dict[str, float]:
    start = time.perf_counter()
    results: list[list[float]] = []

    def work(key: str) -> None:
        times: list[float] = []
        while (began := time.perf_counter()) < start + seconds or not times:
            with lock(key):
                pass
            times.append(time.perf_counter() - began)
        results.append(times)

    others = [threading.Thread(target=work, args=[f"pair/{n}"]) for n in range(1, threads)]
    for thread in others:
        thread.start()
    work("pair/0")
    for thread in others:
        thread.join()
    if len(results) < threads:
        sys.exit("a thread failed")
    taken = time.perf_counter() - start
    pairs = sorted(each for times in results for each in times)
    return {
        "pairs": len(pairs),
        "pairs_per_s": len(pairs) / taken,
        "p50_us": pairs[len(pairs) // 2] * 1e6,
        "p99_us": pairs[len(pairs) * 99 // 100] * 1e6,
    }


def main(system: str, address: str, threads: str, seconds: str) -> None:
    lock = connect(system, address)
    while True:
        print(json.dumps(measure(lock, int(threads), float(seconds))), flush=True)
        if not sys.stdin.readline():
            return


if __name__ == "__main__":
    main(*sys.argv[1:])
