"""Measures how soon a successor takes its first step after a deploy of the leading replica.

The time starts at SIGTERM, or at the former leader's last tick if that is later. The work returns
after both, so the result is an upper bound for the time from its return.
"""

import signal
import statistics
import sys
import time

from tests.services import deployments, events, options
from tests.services.judge import judge
from tests.services.world import World

LIMIT_S = 1


def measure(world):
    tick = world.await_leader()
    signalled = time.monotonic()
    events.restart(world, world.replica(tick.replica), signal.SIGTERM)
    world.await_leader(above=tick.token)
    ticks = world.history.ticks()
    last = max(each.served for each in ticks if each.token == tick.token)
    first = min(each.served for each in ticks if each.token > tick.token)
    return first - max(signalled, last)


def main():
    parser = options.parser(__doc__, deployments.ALL)
    parser.add_argument("--deploys", type=int, default=10)
    given = parser.parse_args()
    program, slowest = options.program(given), 0
    with options.working_folder() as folder:
        builder = deployments.Builder(folder / "build", given.prefix)
        for deployment in options.chosen(given, deployments.ALL):
            deployment.build(builder, with_stubborn=False)
            (folder / deployment.name).mkdir()
            with World(program, folder / deployment.name, deployment, only_tls=True) as world:
                events.first_start(world)
                world.await_progress()
                times = [measure(world) for _ in range(given.deploys)]
                if broken := judge(world.history):
                    sys.exit(f"{deployment.name} broke rules: {broken}")
            median, longest = statistics.median(times), max(times)
            print(f"{deployment.name:10}median {median:.3f} s, longest {longest:.3f} s", flush=True)
            slowest = max(slowest, longest)
    if slowest > LIMIT_S:
        sys.exit(f"a successor took more than {LIMIT_S} s")


if __name__ == "__main__":
    main()
