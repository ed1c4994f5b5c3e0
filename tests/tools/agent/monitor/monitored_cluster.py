"""Three agents with small disks and two jobs, and a Prometheus server with the shipped rules."""

import contextlib
import itertools
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time
import urllib.parse
import urllib.request

from tests.released.survey import PATIENCE_S, Agent, await_true, output_of

PROGRAM = os.path.abspath(os.environ.get("CACHALOT_PROGRAM", "tools/cachalot"))
RULES = os.path.abspath("tools/agent/monitor/alerts.yaml")
NAMES = ["n1", "n2", "n3"]
SCRAPE_INTERVAL_S = 2
# The longest `for` that an incident has to outlast is five minutes.
ALERT_PATIENCE_S = 480
# The test has a private network.
ADDRESSES = map("127.0.0.1:{}".format, itertools.count(20000))


class Prometheus:
    def __init__(self, folder, targets):
        self.address = next(ADDRESSES)
        self.targets = folder / "targets.json"
        self.discover(targets)
        interval = f"{SCRAPE_INTERVAL_S}s"
        discovery = [{"files": [str(self.targets)]}]
        (folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": interval, "evaluation_interval": interval},
            "rule_files": [RULES],
            "scrape_configs": [{"job_name": "cachalot", "file_sd_configs": discovery}],
        }))
        self.process = subprocess.Popen(
            ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series",
             f"--web.listen-address={self.address}", "--log.level=error"], cwd=folder)

    def discover(self, targets):
        draft = self.targets.with_suffix(".new")
        draft.write_text(json.dumps([{"targets": targets}]))
        draft.replace(self.targets)

    def query(self, expression):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        url = f"http://{self.address}/api/v1/query?query={urllib.parse.quote(expression)}"
        with opener.open(url, timeout=PATIENCE_S) as answer:
            return json.load(answer)["data"]["result"]

    def alerts(self, expression="ALERTS"):
        return {series["metric"]["alertname"] for series in self.query(expression)}

    def fired(self):
        return self.alerts('max_over_time(ALERTS{alertstate="firing"}[1h])')

    def await_result(self, expression):
        deadline = time.monotonic() + ALERT_PATIENCE_S
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError):  # It is still starting.
                if self.query(expression):
                    return
            time.sleep(SCRAPE_INTERVAL_S)
        raise TimeoutError(f"no result for {expression}; pending or firing: {self.alerts()}")

    def await_firing(self, alert):
        self.await_result(f'ALERTS{{alertname="{alert}", alertstate="firing"}}')

    def await_calm(self):
        """Waits until the rules have seen all agents ready, and no alert is pending."""
        seen = time.time() + 3 * SCRAPE_INTERVAL_S
        self.await_result(f"count(timestamp(cachalot_ready) > {seen} and cachalot_ready == 1) == 3"
                          ' unless on () ALERTS{alertstate="pending"}')


class MonitoredCluster(contextlib.ExitStack):
    def start(self, program):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir="/tmp")))
        self.agents = []
        targets = [next(ADDRESSES) for _ in NAMES]
        for name, target in zip(NAMES, targets):
            disk = self.folder / name
            disk.mkdir()
            output_of("mount", "-n", "-t", "tmpfs", "-o", "size=32m,mode=700", "none", disk)
            self.callback(output_of, "umount", "-n", "--lazy", disk)
            self.agents.append(self.enter_context(Agent(
                program, self.folder, name, "--founders", ",".join(NAMES), "--http", target,
                "--data-dir", disk / "data", "--await-init=false", "--page",
                address=next(ADDRESSES),
                join=self.agents[0] if self.agents else None)))
        self.await_spare_voter()

        sockets = ",".join(agent.socket for agent in self.agents)
        self.job = self.own(subprocess.Popen(
            [program, "run", "job", "--agent", sockets, "--", "sleep", "infinity"]))
        self.runner = self.own(subprocess.Popen(
            [program, "cron", "tick", "@every 5s", "--agent", sockets, "--", "true"],
            stderr=subprocess.DEVNULL))
        self.prometheus = Prometheus(self.folder, targets)
        self.own(self.prometheus.process)
        self.prometheus.await_result("cachalot_cron_runs_total > 0")
        self.prometheus.await_calm()

    def own(self, process):
        self.callback(process.wait, PATIENCE_S)
        self.callback(process.kill)
        return process

    def await_spare_voter(self):
        def has_spare_voter(agent):
            status = json.loads(agent.run("status").stdout or "{}")
            return status.get("has_leader") and status["survival"]["deaths"] > 0

        await_true("a spare voter", lambda: all(map(has_spare_voter, self.agents)))

    def leader(self):
        leader, = self.prometheus.query("cachalot_info and on (instance) cachalot_is_leader == 1")
        return self.agents[NAMES.index(leader["metric"]["name"])]

    def restart_each(self, program):
        for agent in self.agents:
            agent.words[0] = program
            agent.restart(signal.SIGTERM)
            self.await_spare_voter()
            # Counters start at zero again, so Prometheus has to see each process.
            self.prometheus.await_calm()

    def fill_disks(self, agents):
        for agent in agents:
            filler = self.folder / agent.name / "filler"
            with contextlib.suppress(OSError), filler.open("wb") as file:
                while True:
                    file.write(bytes(1 << 20))

        def is_refused_by_a_disk():
            """A journal has some room that it has allocated in advance."""
            self.agents[0].run("run", "page", "--timeout", "1s", "--wait", "1s", "--", PROGRAM,
                               "value", "page", "--set", "x" * 4096, "--timeout", "1s")
            return any("memory_unsaved" in agent.log.read_text() for agent in agents)

        await_true("a failed write", is_refused_by_a_disk)
