#!/usr/bin/env python3
"""What an operator sees of scheduled jobs and revocations, and orders, at any agent."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, Agent, await_true, free_address  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")
NEVER_SOON = "0 0 29 2 *"


class ScheduledJobsTest(unittest.TestCase):
    """The runners use `near`, and the operator uses `far`."""

    @classmethod
    def setUpClass(cls):
        # The path of a socket must be short.
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/tmp")))
        cls.near = cls.start("near", "--bootstrap")
        cls.far = cls.start("far", join=cls.near)

    @classmethod
    def start(cls, name, *flags, join=None):
        http = free_address()
        flags = ["--state-dir=", "--http", http, "--log-format", "json", *flags]
        agent = cls.enterClassContext(Agent(PROGRAM, cls.folder, name, *flags, join=join))
        agent.http = http
        agent.await_grants()
        return agent

    def setUp(self):
        self.name = self._testMethodName
        self.runs = self.folder / f"{self.name}.runs"
        self.errors = self.folder / f"{self.name}.errors"

    def spawn(self, *words, agent=None, **environment):
        command = [PROGRAM, words[0], "--agent", (agent or self.near).socket, *words[1:]]
        with self.errors.open("a") as errors:
            process = subprocess.Popen(command, stderr=errors, env=os.environ | environment)
        self.addCleanup(process.wait, PATIENCE_S)
        self.addCleanup(process.terminate)
        return process

    def cron(self, schedule, script="true", *flags, **options):
        script = f'echo "$CACHALOT_TICK" >> {self.runs}; {script}'
        return self.spawn("cron", self.name, schedule, *flags, "--", "sh", "-c", script, **options)

    def count_runs(self):
        return len(self.runs.read_text().split()) if self.runs.exists() else 0

    def await_job(self, condition):
        found = []

        def holds():
            found[:] = self.far.ask("jobs", "list", self.name).get("jobs", [])
            return found and condition(found[0])

        await_true("the job", holds)
        return found[0]

    def order(self, action):
        return self.far.run("jobs", action, self.name).returncode

    def samples(self, agent):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{agent.http}/metrics", timeout=PATIENCE_S) as response:
            lines = response.read().decode().splitlines()
        return dict(line.rsplit(" ", 1) for line in lines if not line.startswith("#"))

    def metric(self, name):
        return self.samples(self.far).get(f'cachalot_cron_{name}{{cron_job="{self.name}"}}')

    def test_a_failure_is_seen_everywhere_and_so_is_a_missed_tick(self):
        runner = self.cron("@every 200ms", "exit 3")
        job = self.await_job(lambda job: job["failures"] >= 2)
        self.assertEqual((job["schedule"], job["time_zone"]), ("@every 200ms", "UTC"))
        self.assertEqual(job["last_run"]["host"], os.uname().nodename)
        self.assertEqual(job["last_run"]["exit_code"], 3)
        self.assertGreater(job["next_tick"], job["last_run"]["tick"])
        # During a run, the row shows that run, which has no exit code yet.
        command = [PROGRAM, "jobs", "--agent", self.far.socket]
        row = re.compile(rf"(?m)^{self.name} .* @every 200ms .* 3$")
        await_true("the table", lambda: row.search(subprocess.check_output(command, text=True)))
        await_true("the metric", lambda: self.metric("last_exit_code") == "3")
        runner.terminate()
        self.await_job(lambda job: job["state"] == "no-runner" and job["overdue_ms"] > 0)
        await_true("the metric", lambda: float(self.metric("overdue_seconds")) > 0)
        self.assertEqual(self.order("trigger"), 1)

    def test_a_trigger_runs_the_job_once_among_two_runners(self):
        for agent in [self.near, self.far]:
            self.cron(NEVER_SOON, "true", "--zone", "asia/tokyo", agent=agent)
        job = self.await_job(lambda job: job["state"] == "waiting")
        self.assertEqual((job["last_run"], job["time_zone"]), (None, "Asia/Tokyo"))
        self.assertRegex(job["next_tick"], "-02-28T15:00:00")
        for count in [1, 2]:
            self.assertEqual(self.order("trigger"), 0)
            job = self.await_job(lambda job: job["runs"] == count)
            self.assertEqual((self.count_runs(), job["triggered_at"]), (count, None))
        self.assertTrue(job["last_run"]["triggered"])

    def test_a_retired_job_neither_runs_nor_alerts_until_it_is_resumed(self):
        self.cron("@every 100ms")
        await_true("the metrics", lambda: self.metric("last_exit_code") == "0")
        self.assertEqual(self.order("retire"), 0)
        await_true("the runner's notice", lambda: "retired" in self.errors.read_text())
        runs = self.count_runs()
        tick = self.far.ask("value", f"cron/{self.name}")["value"]
        await_true("a tick", lambda: self.far.ask("value", f"cron/{self.name}")["value"] > tick)
        await_true("no metric", lambda: self.metric("overdue_seconds") is None)
        self.assertNotIn(self.name, self.far.run("jobs").stdout)
        self.assertIn(self.name, self.far.run("jobs", "--all").stdout)
        self.assertEqual(self.order("trigger"), 1)
        self.assertEqual(self.count_runs(), runs)
        self.assertEqual(self.order("resume"), 0)
        await_true("a run", lambda: self.count_runs() > runs)

    def test_a_run_that_dies_with_its_runner_is_interrupted(self):
        runner = self.cron("@every 100ms", "sleep 1000")
        self.await_job(lambda job: job["state"] == "running")
        runner.kill()
        job = self.await_job(lambda job: job["state"] == "no-runner")
        self.assertTrue(job["last_run"]["interrupted"])
        self.assertEqual((job["failures"], job["last_run"]["exit_code"]), (1, None))

    def test_a_run_that_a_signal_ends_has_its_exit_code(self):
        runner = self.cron("@every 100ms", "exec sleep 1000")
        await_true("a run", self.count_runs)
        runner.terminate()
        job = self.await_job(lambda job: job["state"] == "no-runner")
        self.assertEqual(job["last_run"]["exit_code"], 128 + signal.SIGTERM)

    def test_a_runner_without_the_right_to_its_status_still_runs_and_takes_no_orders(self):
        rules = self.folder / "rules"
        rights = ["administer *", "acquire probe", f"acquire cron/{self.name}"]
        rules.write_text("".join(f"user:* {right}\n" for right in rights))
        strict = self.start("strict", "--access-file", rules, "--vote", "never", join=self.near)
        self.cron("@every 100ms", agent=strict)
        await_true("two runs", lambda: self.count_runs() >= 2)
        self.await_job(lambda job: job["state"] == "unreported")
        self.assertEqual(self.errors.read_text().count("#status"), 1)
        self.assertEqual((self.order("retire"), self.order("trigger")), (1, 1))
        self.assertEqual(self.samples(strict)["cachalot_cron_up"], "0")
        self.assertEqual(self.samples(self.far)["cachalot_cron_up"], "1")
        rules.write_text(rules.read_text() + f"user:* acquire cron/{self.name}#status\n")
        await_true("the right", lambda: strict.run("jobs", "list", self.name).returncode == 0)

    def test_an_order_needs_a_job(self):
        self.assertEqual(self.order("retire"), 1)
        self.assertEqual(self.far.run("jobs", "retire").returncode, 2)

    def test_new_zone_rules_take_effect_without_a_restart(self):
        zones = self.folder / "zones"
        zones.mkdir()
        missing = self.cron(NEVER_SOON, "true", "--zone", "Europe/Berlin", TZDIR=str(zones))
        self.assertEqual(missing.wait(PATIENCE_S), 2)
        self.assertIn("install tzdata", self.errors.read_text())
        installed = os.environ.get("TZDIR", "/usr/share/zoneinfo")
        shutil.copy(f"{installed}/Etc/GMT-1", zones / "City")
        self.cron(NEVER_SOON, "true", "--zone", "City", TZDIR=str(zones))
        self.await_job(lambda job: "T23:00" in (job["next_tick"] or ""))
        shutil.copy(f"{installed}/Etc/GMT-2", zones / "new")
        (zones / "new").replace(zones / "City")
        self.await_job(lambda job: "T22:00" in (job["next_tick"] or ""))

    def test_a_revocation_is_counted_once_and_logged_with_who_and_why(self):
        def count(agent, name):
            return int(self.samples(agent)[f"cachalot_{name}_total"])

        lost = count(self.near, "locks_lost")
        job = self.spawn("run", self.name, "--", "sh", "-c", f"echo x > {self.runs}; sleep 1000")
        await_true("the job", self.count_runs)
        self.assertEqual(self.far.run("release", "free", "--force", "--reason", "x").returncode, 3)
        token = self.far.ask("release", self.name, "--force", "--reason", "it hangs")["token"]
        self.assertEqual(job.wait(PATIENCE_S), 76)
        await_true("the order", lambda: count(self.far, "revocations") > 0)
        await_true("the loss", lambda: count(self.near, "locks_lost") > lost)
        self.assertEqual(count(self.far, "revocations"), 1)
        self.assertEqual(count(self.near, "locks_lost"), lost + 1)
        log = self.folder / "far.log"
        await_true("the log", lambda: "lock_revoked" in log.read_text())
        (line,) = [json.loads(line) for line in log.read_text().splitlines() if "revoked" in line]
        self.assertEqual((line["key"], line["token"]), (self.name, token))
        self.assertEqual((line["holder"], line["reason"]), ("near", "it hangs"))
        self.assertRegex(line["by"], r"@.* pid \d+")


if __name__ == "__main__":
    unittest.main()
