#!/usr/bin/python3
"""The figures of scheduled jobs in tools/docs/performance.md.

    tools/bazel run -c opt //tests/bench/jobs -- [silent] [idle] [page]

`idle` needs strace, and `page` Debian's chromium-driver and python3-selenium.
"""

import contextlib
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, Agent, await_true, free_address  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")
NEVER_SOON = "0 0 29 2 *"


class Site(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir="/tmp")))

    def agent(self, name, *flags, join=None):
        flags = ("--data-dir", str(self.folder / name), *flags)
        return self.enter_context(Agent(PROGRAM, self.folder, name, *flags, join=join))

    def spawn(self, *words):
        process = subprocess.Popen([PROGRAM, *words], cwd=self.folder, stderr=subprocess.DEVNULL)
        self.callback(process.wait, PATIENCE_S)
        self.callback(process.kill)
        return process

    def crontab(self, agent, names, schedule=NEVER_SOON):
        path = self.folder / f"{names[0]}.crontab"
        path.write_text("".join(f"# cachalot: {name}\n{schedule} true\n" for name in names))
        return self.spawn("crontab", path, "--agent", agent.socket)


def await_jobs(agent, count):
    def all_wait():
        return sum(job["state"] == "waiting" for job in agent.ask("jobs").get("jobs", [])) == count

    await_true("the jobs", all_wait)


def await_voters(agent):
    def are_alive():
        return (agent.ask("status").get("survival") or {}).get("voters_alive") == 3

    await_true("three voters", are_alive)


def silent():
    """Two runners know three agents. The first runner uses the first agent of its list."""
    for victim in range(3):
        with Site() as site:
            agents = [site.agent("n0")]
            agents += [site.agent(f"n{i}", join=agents[0]) for i in (1, 2)]
            await_voters(agents[0])
            ticks = site.folder / "ticks"
            order = ",".join(agents[(victim + i) % 3].socket for i in range(3))
            for _ in range(2):
                site.spawn("cron", "tick", "@every 1s", "--agent", order, "--",
                           "sh", "-c", "date -d $CACHALOT_TICK +%s >> ticks")
            await_true("three ticks", lambda: ticks.exists() and len(ticks.read_text().split()) > 2)
            missed = []
            # First the runners' agent, and then the two others.
            for agent in agents[victim:] + agents[:victim]:
                role = agent.ask("status")["role"]
                start = int(time.time())
                agent.process.send_signal(signal.SIGSTOP)
                time.sleep(8)
                ran = set(map(int, ticks.read_text().split()))
                missed.append(f"{agent.name} ({role}): {len(set(range(start, start + 8)) - ran)}")
                agent.process.send_signal(signal.SIGCONT)
                await_voters(agent)
            print("ticks missed of 8 with a silent agent:", ", ".join(missed), flush=True)


def family(pid):
    children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return [pid] + [each for child in children for each in family(int(child))]


def cpu_seconds(pids):
    tasks = (task for pid in pids for task in pathlib.Path(f"/proc/{pid}/task").iterdir())
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9


def resident_mb(pids):
    pages = sum(int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in pids)
    return pages * os.sysconf("SC_PAGE_SIZE") / 1e6


def idle(seconds=20):
    for count, is_file in (18, False), (18, True), (1000, True):
        with Site() as site:
            agent = site.agent("n0")
            agent.await_grants()
            names = [f"job{i}" for i in range(count)]
            runners = [site.crontab(agent, names)] if is_file else [
                site.spawn("cron", name, NEVER_SOON, "--agent", agent.socket, "--", "true")
                for name in names]
            await_jobs(agent, count)
            pids = [pid for runner in runners for pid in family(runner.pid)]
            trace = site.folder / "syncs"
            before = cpu_seconds(pids)
            subprocess.run(["timeout", str(seconds), "strace", "-qf", "-e", "fsync,fdatasync",
                            "-o", trace, "-p", str(agent.process.pid)])
            print(f"{count} idle jobs in {'one file' if is_file else 'as many processes'}:",
                  f"{trace.read_text().count('sync(') / seconds:.1f} syncs a second,",
                  f"{resident_mb(pids):.0f} MB,",
                  f"{(cpu_seconds(pids) - before) / seconds:.2%} of a core", flush=True)


def page():
    from tests.sim.report.browser import start_browser

    with Site() as site:
        address = free_address()
        agent = site.agent("n0", "--http", address)
        agent.await_grants()
        for first in 0, 5000:
            site.crontab(agent, [f"job{first + i}" for i in range(4995)])
        site.crontab(agent, [f"busy{i}" for i in range(10)], "@every 1s")
        await_true("the jobs", lambda: len(agent.ask("jobs").get("jobs", [])) == 10000)
        os.environ["TEST_TMPDIR"] = str(site.folder)
        browser = start_browser()
        site.callback(browser.quit)
        browser.get(f"http://{address}/")
        await_true("the table", lambda: browser.find_elements("css selector", "#jobs .timeline"))
        # From the arrival of an update until the layout is done.
        times = browser.execute_async_script("""
            const [done, times, draw] = [arguments[0], [], stream.onmessage];
            stream.onmessage = (message) => {
              const start = performance.now();
              draw(message);
              document.body.offsetHeight;
              if (times.push(performance.now() - start) === 11) done(times);
            };""")
        print(f"an update of the page with 10,000 jobs: {statistics.median(times):.0f} ms,",
              f"at most {max(times):.0f} ms")


if __name__ == "__main__":
    for name in sys.argv[1:] or ["silent", "idle", "page"]:
        {"silent": silent, "idle": idle, "page": page}[name]()
