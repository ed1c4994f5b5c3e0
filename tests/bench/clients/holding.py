"""What it takes a client to hold many locks: holding.py CACHALOT ADAPTER...

ADAPTER is one of tests/conformance. The program prints the processor time of its process for ten
times the locks, and how many of 20,000 locks it loses far from its agent.
"""

import asyncio
import contextlib
import sys
import threading
import time
from collections.abc import Iterator, Sequence

from tests.bench.clients.scaling import cpu_time
from tests.conformance.agents import Site, World
from tests.conformance.suite import open_site

FEW, MANY, COST_TTL_MS, COST_HOLD_S = 400, 4000, 20_000, 8
FAR_LOCKS, FAR_TTL_MS, FAR_HOLD_S, ROUND_TRIP_S = 20_000, 10_000, 25, 0.3
# Some adapters have a thread for each open request.
WINDOW = 1000


def cost_of_keeping(site: Site, adapter: Sequence[str], count: int) -> float:
    """The locks are taken a millisecond apart, and kept past their first renewal."""
    with contextlib.ExitStack() as stack:
        world = World(site, adapter, stack)
        client = world.client()
        client.release(client.hold(world.key))
        began = cpu_time(client)
        for number in range(count):
            time.sleep(0.001)
            client.hold(f"{world.key}{number}", COST_TTL_MS)
        time.sleep(COST_HOLD_S)
        return float(cpu_time(client) - began)


@contextlib.contextmanager
def distant(socket: str) -> Iterator[str]:
    """Yields a socket that reaches the given one with a long round trip."""
    loop = asyncio.new_event_loop()

    async def forward(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError):
            while data := await source.read(1 << 20):
                loop.call_later(ROUND_TRIP_S / 2, sink.write, data)
        await asyncio.sleep(ROUND_TRIP_S)
        sink.close()

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        far_reader, far_writer = await asyncio.open_unix_connection(socket)
        await asyncio.gather(forward(reader, far_writer), forward(far_reader, writer))

    path = f"{socket}.far"
    server = loop.run_until_complete(asyncio.start_unix_server(serve, path))
    threading.Thread(target=loop.run_forever, daemon=True).start()
    try:
        yield path
    finally:
        loop.call_soon_threadsafe(server.close)


def losses_far_away(site: Site, adapter: Sequence[str]) -> int:
    with contextlib.ExitStack() as stack:
        world = World(site, adapter, stack)
        client = world.client(stack.enter_context(distant(world.hub.socket)))
        requests = []
        for number in range(FAR_LOCKS):
            requests.append(client.request(f"{world.key}{number}", FAR_TTL_MS))
            if number >= WINDOW:
                requests[number - WINDOW].result()
        locks = [request.result() for request in requests]
        time.sleep(FAR_HOLD_S)
        return sum(not client.is_valid(lock) for lock in locks)


def main(program: str, *adapter: str) -> None:
    with open_site(program) as site:
        few, many = (cost_of_keeping(site, adapter, count) for count in (FEW, MANY))
    print(f"{MANY} held locks against {FEW} ({few:.2f} s): {many / few:.1f} times", flush=True)
    with open_site(program) as site:
        lost = losses_far_away(site, adapter)
    print(f"of {FAR_LOCKS} locks at a round trip of {ROUND_TRIP_S} s, {lost} are lost")


if __name__ == "__main__":
    main(*sys.argv[1:])
