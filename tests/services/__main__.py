"""Puts each service through the same events, and judges what it did. See README.md."""

import concurrent.futures
import re
import sys
import time

from tests.services import deployments, events, options
from tests.services.judge import judge
from tests.services.world import World


def play(world, event):
    """Returns the broken rules."""
    start = time.monotonic()
    with world.traffic():
        try:
            event(world)
            world.await_progress()
        except TimeoutError as error:
            world.history.stalls.append(str(error))
    broken, history = judge(world.history), world.history
    print(
        f"{world.deployment.name:12}{event.__name__:22}{time.monotonic() - start:3.0f} s"
        f"{len(history.first_ticks()):4} leaders{len(history.ticks()):5} ticks"
        f"{len(history.deposits):5} deposits  {', '.join(broken) or 'ok'}",
        flush=True,
    )
    return broken


def describe(event, broken):
    lines = [f"  {rule}: {each}" for rule, found in broken.items() for each in found[:3]]
    return "\n".join([f"in {event.__name__}:", *lines])


def check(program, folder, deployment, chosen_events):
    """Returns the failure, if there is one."""
    folder.mkdir()
    with World(program, folder, deployment) as world:
        try:
            for event in chosen_events:
                if broken := play(world, event):
                    return describe(event, broken)
        finally:
            world.history.write(folder / "history.log")


def page_failures(sources):
    guide = (deployments.TOP / "tools/docs/guide.md").read_text()
    if f"```python\n{(deployments.SERVICES / 'store.py').read_text()}```" not in guide:
        yield "guide.md does not show store.py"
    for page, file in deployments.PAGES.items():
        if (source := deployments.SERVICES / file) in sources:
            text = (deployments.TOP / "tools/docs" / page).read_text()
            section = text.partition("# A complete service\n")[2]
            if source.read_text() not in re.findall(r"^```\w*\n(.*?)^```$", section, re.M | re.S):
                yield f'{page} does not show {file} under "A complete service"'


def main():
    known = deployments.ALL
    parser = options.parser(__doc__, known)
    names = [event.__name__ for event in events.EVENTS]
    parser.add_argument("--event", action="append", choices=names, help="after the first start")
    parser.add_argument("--jobs", type=int, default=6, help="deployments that run at once")
    given = parser.parse_args()
    program, chosen = options.program(given), options.chosen(given, known)
    chosen_events = [events.first_start]
    chosen_events += [getattr(events, name) for name in given.event or names[1:]]

    failures = list(page_failures({deployment.source for deployment in chosen}))
    with options.working_folder() as folder:
        builder = deployments.Builder(folder / "build", given.prefix)
        for deployment in chosen:
            deployment.build(builder, with_stubborn=events.stubborn_work in chosen_events)
        with concurrent.futures.ProcessPoolExecutor(given.jobs) as pool:
            runs = {
                each.name: pool.submit(check, program, folder / each.name, each, chosen_events)
                for each in chosen
            }
        for name, run in runs.items():
            if failure := run.exception() or run.result():
                failures.append(f"{name} {failure if isinstance(failure, str) else repr(failure)}")
        if failures:
            sys.exit("\n".join(f"FAILED: {failure}" for failure in failures))
    print(f"passed: {', '.join(runs)}")


if __name__ == "__main__":
    main()
