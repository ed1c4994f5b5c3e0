"""What many locks cost a client over TLS: tools/bazel run -c opt //tests/bench/clients

A load program takes PREFIX COUNT WORKERS. Its workers acquire so many locks with leases of 30 s,
and it prints the seconds that this took. When its input ends, it prints how many it has lost.
"""

import os
import pathlib
import signal
import statistics
import subprocess
import sys
import time

from tests.conformance.suite import open_site

CLIENTS = {
    "Python": [sys.executable, "tests/bench/clients/load.py"],
    "Go": ["tests/tools/go/go_load"],
}
IDLE_LOCKS, BURST_LOCKS, LEASE_S, TURNS = 10_000, 1000, 30, 5


def start(site, command, *arguments):
    files = {f"CACHALOT_CLIENT_{name}": path for name, path in site.files("app").items()}
    return subprocess.Popen(
        [*command, *map(str, arguments)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        env=os.environ | files | {"CACHALOT_AGENT": site.hub.clients},
    )


def processor_seconds(process):
    fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def connections(site, process):
    command = ["ss", "-Htnp", "dst", site.hub.clients]
    return subprocess.check_output(command, text=True).count(f"pid={process.pid},")


def measure_bursts(site, name, command):
    def seconds(turn, workers):
        process = start(site, command, f"{name}/{turn}/{workers}/", BURST_LOCKS, workers)
        return float(process.communicate()[0].split()[0])

    ratios = [seconds(turn, 4) / seconds(turn, BURST_LOCKS) for turn in range(TURNS)]
    print(f"{name}: {BURST_LOCKS} acquires at once are {statistics.median(ratios):.1f} times as "
          f"fast as four at a time ({min(ratios):.1f} to {max(ratios):.1f})")


def measure_idleness(site):
    clients = {}
    for name, command in CLIENTS.items():
        clients[name] = start(site, command, f"{name}/idle/", IDLE_LOCKS, 100)
        clients[name].stdout.readline()
    before = {name: processor_seconds(process) for name, process in clients.items()}
    time.sleep(LEASE_S)
    for name, process in clients.items():
        share = (processor_seconds(process) - before[name]) / LEASE_S
        print(f"{name}: {IDLE_LOCKS} idle locks take {connections(site, process)} connections and "
              f"{share:.1%} of a core")
    for number in (signal.SIGTERM, signal.SIGKILL):
        site.hub.restart(number)
        time.sleep(LEASE_S / 2 + 1)
    for name, process in clients.items():
        print(f"{name}: two restarts of the agent cost {int(process.communicate()[0])} locks")


with open_site(os.environ["CACHALOT_PROGRAM"]) as cluster:
    for client in CLIENTS.items():
        measure_bursts(cluster, *client)
    measure_idleness(cluster)
