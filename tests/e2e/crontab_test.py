#!/usr/bin/env python3
"""`crontab`, and what `cron` does with its runs: retries, limits, drains and failover."""

import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, Agent, await_true  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")
NEVER_SOON = "0 0 29 2 *"
# Notes its start, and runs until the file "go" exists.
GATED = "echo $CACHALOT_TICK >> runs; until test -e go; do sleep 0.02; done; echo >> done"
# Also ends when its directory is removed.
WAITS = "while test -e errors -a ! -e go; do sleep 0.02; done"


class CronTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # The path of a socket must be short.
        cls.shared = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/tmp")))
        flags = ["--state-dir=", "--bootstrap"]
        cls.agent = cls.enterClassContext(Agent(PROGRAM, cls.shared, "hub", *flags))
        cls.agent.await_grants()

    def setUp(self):
        self.name = self._testMethodName
        self.home = self.shared / self.name
        self.home.mkdir()
        self.addCleanup((self.home / "go").touch)
        self.file = self.home / "crontab"

    def spawn(self, command, *words, agents=None, **options):
        words = [PROGRAM, command, "--agent", agents or self.agent.socket, *words]
        with (self.home / "errors").open("a") as errors:
            options = {"stderr": errors, "env": os.environ | {"HOME": str(self.home)}, **options}
            process = subprocess.Popen(words, cwd=self.home, **options)
        self.addCleanup(process.wait, PATIENCE_S)
        self.addCleanup(process.kill)
        return process

    def cron(self, schedule, script, *flags, **options):
        return self.spawn("cron", self.name, schedule, *flags, "--", "sh", "-c", script, **options)

    def program(self, name, script):
        path = self.home / name
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)
        return path

    def trigger(self):
        self.await_job(lambda job: job["state"] == "waiting")
        self.agent.run("jobs", "trigger", self.name)

    def lines(self, name):
        path = self.home / name
        return path.read_text().splitlines() if path.exists() else []

    def await_lines(self, name, count=1):
        await_true(f"{count} lines in {name}", lambda: len(self.lines(name)) >= count)
        return self.lines(name)

    def await_message(self, words, count=1):
        await_true(words, lambda: sum(words in line for line in self.lines("errors")) >= count)

    def await_job(self, condition):
        found = []

        def holds():
            found[:] = self.agent.ask("jobs", "list", self.name).get("jobs", [])
            return found and condition(found[0])

        await_true("the job", holds)
        return found[0]

    def await_standby(self):
        await_true("a standby", lambda: any(
            lock["waiters"]
            for lock in self.agent.ask("locks", "--prefix", f"cron/{self.name}")["locks"]
            if not lock["key"].endswith("#status")))


class RunsTest(CronTest):
    def test_a_failed_run_is_retried_by_the_other_process(self):
        for host in "ab":
            script = f"echo $CACHALOT_ATTEMPT {host} >> runs; test $CACHALOT_ATTEMPT = 3"
            self.cron(NEVER_SOON, script, "--retries=5", "--retry-delay=300ms", "--owner", host)
        self.await_standby()
        self.trigger()
        job = self.await_job(lambda job: job["last_success"])
        self.assertIn(self.lines("runs"), (["1 a", "2 b", "3 a"], ["1 b", "2 a", "3 b"]))
        runs = [(run["attempt"], run["exit_code"]) for run in job["history"]]
        self.assertEqual((runs, job["next_retry"]), ([(3, 0), (2, 1), (1, 1)], None))
        words = [PROGRAM, "jobs", "history", self.name, "--agent", self.agent.socket]
        self.assertEqual(len(subprocess.check_output(words).splitlines()), 4)

    def test_a_time_limit_ends_a_run_that_overruns(self):
        script = "trap '' TERM; echo $$ >> runs; sleep 600"
        self.cron("@every 100ms", script, "--time-limit=1s", "--grace=50ms", "--alert-after=1ms")
        self.await_job(lambda job: job["overrun_ms"] > 0)
        job = self.await_job(lambda job: job["last_run"])
        self.assertEqual(job["last_run"]["exit_code"], 124)
        self.assertFalse(os.path.exists(f"/proc/{self.lines('runs')[0]}"))

    def test_a_run_at_its_time_limit_lasts_until_its_program_has_ended(self):
        self.program("work", "trap '' TERM; test -e /proc/$(cat pid || echo 0); echo $? >> runs\n"
                             "echo $$ > pid; exec sleep 600")
        self.cron("@every 100ms", "./work; true", "--time-limit=500ms", "--grace=1s")
        self.assertEqual(self.await_lines("runs", 2)[1], "1")

    def test_a_run_that_another_process_signals_lasts_until_its_program_has_ended(self):
        # The clean-up outlasts several ticks.
        self.program("work", "trap '' TERM; echo start >> runs; kill 0; sleep 1; echo end >> runs")
        self.cron("@every 100ms", "./work; true")
        self.assertEqual(self.await_lines("runs", 3)[:3], ["start", "end", "start"])

    def test_a_run_whose_shell_is_killed_lasts_until_its_program_has_ended(self):
        self.program("work", "trap '' TERM; echo start >> runs; kill -9 $PPID; sleep 1\n"
                             "echo end >> runs")
        self.cron("@every 100ms", "./work; true")
        self.assertEqual(self.await_lines("runs", 3)[:3], ["start", "end", "start"])

    def test_the_workers_of_a_killed_program_do_not_stall_its_job(self):
        self.cron("@every 100ms", "sleep 600 & echo $! >> runs; kill -9 $$")
        self.assertFalse(os.path.exists(f"/proc/{self.await_lines('runs', 2)[0]}"))
        self.assertEqual(self.await_job(lambda job: job["last_run"])["last_run"]["exit_code"], 137)

    def test_the_workers_of_a_program_that_is_killed_under_a_shell_end_with_the_run(self):
        self.program("work", "sleep 600 & echo $! >> runs; kill -9 $$")
        self.cron("@every 100ms", "./work; exit $?")
        self.assertFalse(os.path.exists(f"/proc/{self.await_lines('runs', 2)[0]}"))

    def test_a_stop_ends_when_a_run_that_ignores_it_is_killed(self):
        # The shell kills itself when the signal arrives, which its worker ignores.
        script = "trap '' TERM; sleep 600 & trap 'kill -9 $$' TERM; echo >> runs; wait"
        cron = self.cron("@every 100ms", script, "--grace=100ms")
        self.await_lines("runs")
        cron.terminate()
        self.assertEqual(cron.wait(PATIENCE_S), 143)

    def test_a_run_lasts_until_its_background_processes_are_gone(self):
        # timeout(1) has a process group of its own, and the subshell leaves an orphan.
        self.program("work", "echo start >> runs; until test -e go; do sleep 0.02; done\n"
                             "echo end >> runs")
        self.cron("@every 100ms", "setsid sleep 600 & (nohup timeout 600 ./work >/dev/null &)")
        self.await_message("lasts until its background processes exit")
        self.await_job(lambda job: job["state"] == "running")
        (self.home / "go").touch()
        self.assertEqual(self.await_lines("runs", 3)[:3], ["start", "end", "start"])

    def test_a_process_that_becomes_a_daemon_later_is_left_and_reported(self):
        self.program("work", f"echo $$ >> runs; {WAITS}; exec setsid sleep 600")
        self.cron("@every 100ms", "test -e go || ./work &")
        pid, = self.await_lines("runs")
        self.await_message("lasts until its background processes exit")
        (self.home / "go").touch()
        self.await_message(f"has left a daemon, process {pid};")
        self.await_job(lambda job: job["runs"] > 1)
        self.assertTrue(os.path.exists(f"/proc/{pid}"))

    def test_a_run_whose_background_work_is_stopped_has_not_succeeded(self):
        cron = self.cron("@every 100ms", "sleep 600 &")
        self.await_message("lasts until its background processes exit")
        cron.terminate()
        self.assertEqual(cron.wait(PATIENCE_S), 143)
        self.assertEqual(self.await_job(lambda job: job["last_run"])["last_run"]["exit_code"], 143)

    def test_a_time_limit_ends_leftovers(self):
        self.cron("@every 1s", "setsid sleep 600 & echo $! >> runs", "--time-limit=500ms")
        pid = self.await_lines("runs")[0]
        await_true("its end", lambda: not os.path.exists(f"/proc/{pid}"))

    def test_a_stop_waits_for_the_program_of_a_shell_and_plans_no_retry(self):
        # The clean-up outlasts the grace.
        self.program("work", "trap 'trap \"\" TERM; sleep 0.3; echo >> done; exit' TERM\n"
                             f"echo >> runs; {WAITS}")
        for count, line in enumerate(["exec ./work", "./work; :", "timeout 600 ./work; :"], 1):
            cron = self.cron("@every 100ms", line, "--grace=1ms", "--retries=1")
            self.await_lines("runs", count)
            cron.terminate()
            self.assertEqual((cron.wait(PATIENCE_S), len(self.lines("done"))), (143, count), line)
            self.assertIsNone(self.await_job(lambda job: job["last_run"])["next_retry"])

    def test_a_stop_ends_a_helper_that_ignores_its_signal(self):
        self.program("helper", f"trap '' HUP; echo >> runs; {WAITS}")
        cron = self.cron("@every 100ms", "./helper & wait")
        self.await_lines("runs")
        cron.send_signal(signal.SIGHUP)
        self.assertEqual(cron.wait(PATIENCE_S), 129)

    def test_a_stop_ends_what_a_trap_starts_in_the_background(self):
        self.program("helper", WAITS)
        cron = self.cron("@every 100ms", f"trap './helper & exit' TERM; echo >> runs; {WAITS}")
        self.await_lines("runs")
        cron.terminate()
        self.assertEqual(cron.wait(PATIENCE_S), 143)

    def test_a_run_cannot_replace_the_record_of_its_ticks(self):
        self.cron(NEVER_SOON, f"{PROGRAM} value $CACHALOT_KEY --set 42; echo $? >> runs; "
                  f"{PROGRAM} run cron/x -- {PROGRAM} value cron/x --set 42; echo $? >> runs")
        self.trigger()
        self.assertEqual(self.await_lines("runs", 2), ["2", "0"])
        self.await_message("use another key")

    def test_a_run_that_an_outage_ends_is_not_retried(self):
        self.cron(NEVER_SOON, "echo >> runs; exec sleep 600", "--retries=1", "--ttl=4s")
        self.trigger()
        self.await_lines("runs")
        self.agent.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.agent.process.send_signal, signal.SIGCONT)
        self.await_message("exited with code")
        self.assertNotIn("retry 1", " ".join(self.lines("errors")))

    def test_the_log_and_the_history_have_dropped_ticks(self):
        self.cron("@every 50ms", "sleep 0.2")
        for words in f"started on {os.uname().nodename}", "succeeded", "had not ended":
            self.await_message(words)
        self.await_job(lambda job: "overlap" in [drop["reason"] for drop in job["drops"]])
        words = [PROGRAM, "jobs", "history", self.name, "--agent", self.agent.socket]
        self.assertRegex(subprocess.check_output(words, text=True), r"dropped \d+: overlap")

    def test_ticks_are_reported_while_a_run_hangs(self):
        self.cron("@every 50ms", GATED)
        self.await_message("had not ended")
        self.await_job(lambda job: "overlap" in [drop["reason"] for drop in job["drops"]])
        self.assertEqual((len(self.lines("runs")), self.lines("done")), (1, []))

    def test_a_new_job_reports_the_ticks_while_it_waits_for_its_agent(self):
        self.agent.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.agent.process.send_signal, signal.SIGCONT)
        self.cron("@every 100ms", GATED, "--timeout=1s")
        self.await_message("waiting: no answer")
        self.agent.process.send_signal(signal.SIGCONT)
        first = self.await_job(lambda job: job["drops"])["drops"][-1]
        self.assertEqual(first["reason"], "missed")
        self.assertGreaterEqual(first["count"], 9)

    def test_a_standby_with_another_command_is_shown(self):
        self.cron(NEVER_SOON, "echo shop")
        self.await_job(lambda job: job["state"] == "waiting")
        standby = self.cron(NEVER_SOON, "echo blog")
        self.await_job(lambda job: job["conflicting_host"])
        words = [PROGRAM, "jobs", "--agent", self.agent.socket]
        self.assertIn(f"{self.name} has a standby", subprocess.check_output(words, text=True))
        standby.terminate()
        self.await_job(lambda job: not job["conflicting_host"])

    def test_a_drain_lets_the_run_finish(self):
        cron = self.cron("@every 100ms", GATED, "--drain=1h")
        self.await_lines("runs")
        cron.terminate()
        self.await_message("waiting up to 1h")
        (self.home / "go").touch()
        self.assertEqual(cron.wait(PATIENCE_S), 143)
        self.assertEqual((len(self.lines("runs")), len(self.lines("done"))), (1, 1))
        job = self.await_job(lambda job: job["state"] == "no-runner")
        self.assertEqual(job["last_run"]["exit_code"], 0)

    def test_a_second_signal_ends_the_drain(self):
        cron = self.cron("@every 100ms", GATED, "--drain=1h")
        self.await_lines("runs")
        cron.terminate()
        self.await_message("waiting up to 1h")
        cron.terminate()
        self.assertEqual((cron.wait(PATIENCE_S), self.lines("done")), (143, []))

    def test_a_run_that_signals_its_group_does_not_end_its_runner(self):
        self.cron("@every 100ms", "echo >> runs; kill 0")
        self.await_lines("runs", 3)

    def test_a_closed_log_does_not_end_a_runner(self):
        read_end, write_end = os.pipe()
        os.close(read_end)
        self.cron("@every 100ms", "echo >> runs; exit 1", stderr=write_end)
        os.close(write_end)
        self.await_lines("runs", 3)

    def test_a_stopped_runner_loses_its_run_and_its_job(self):
        first = self.cron("@every 100ms", "echo $$ >> runs; exec sleep 600", "--ttl=4s")
        (pid,) = self.await_lines("runs")
        self.cron("@every 100ms", f"test -e /proc/{pid}; echo $? >> next")
        first.send_signal(signal.SIGSTOP)
        self.assertEqual(self.await_lines("next")[0], "1")

    def test_ticks_go_on_when_the_agent_in_use_is_silent(self):
        flags = ["--state-dir=", "--vote", "never"]
        near = self.enterContext(Agent(PROGRAM, self.shared, "near", *flags, join=self.agent))
        near.await_grants()
        agents = f"{near.socket},{self.agent.socket}"
        self.cron("@every 100ms", "echo $CACHALOT_TOKEN >> runs", agents=agents)
        self.await_lines("runs")
        near.process.send_signal(signal.SIGSTOP)
        self.assertEqual(len(set(self.await_lines("runs", len(self.lines("runs")) + 5))), 1)

    def test_leftovers_can_keep_the_lock_after_the_runner_has_exited(self):
        script = f"test -e runs || setsid sh -c '{GATED}' &"
        cron = self.cron("@every 500ms", script, "--leftovers=wait")
        self.await_lines("runs")
        cron.terminate()
        self.assertEqual(cron.wait(PATIENCE_S), 143)
        self.assertEqual(self.agent.run("try", f"cron/{self.name}").returncode, 1)
        (self.home / "go").touch()
        self.await_lines("done")
        self.await_job(lambda job: job["state"] == "no-runner")


class CrontabTest(CronTest):
    def check(self, text, *flags, **variables):
        self.file.write_bytes(text.encode())
        words = [PROGRAM, "crontab", self.file, *flags]
        return subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE_S,
                              env=os.environ | variables)

    def test_a_job_gets_its_variables_its_input_and_its_home(self):
        text = (f"\ufeffSHELL=/bin/bash\r\nWHO = 'the world'\r\n# cachalot: {self.name}\r\n"
                "@every 100ms\t(cat; echo $WHO ${BASH:+bash} 5\\%) > new; mv new out%one%two")
        self.file.write_bytes(text.encode())
        self.spawn("crontab", self.file)
        self.assertEqual(self.await_lines("out"), ["one", "two", "the world bash 5%"])

    def test_a_run_without_its_home_fails_with_the_cause(self):
        self.file.write_text(f"HOME=/no/home\n# cachalot: {self.name}\n@every 100ms echo >> runs")
        self.spawn("crontab", self.file)
        self.assertEqual(self.await_job(lambda job: job["last_run"])["last_run"]["exit_code"], 126)
        self.await_message("cannot enter the directory HOME=/no/home")

    def test_a_job_does_not_ignore_what_its_runner_ignores(self):
        self.file.write_text(f"# cachalot: {self.name}\n@every 100ms kill -PIPE $$")
        self.spawn("crontab", self.file, restore_signals=False)
        self.assertEqual(self.await_job(lambda job: job["last_run"])["last_run"]["exit_code"], 141)

    def test_output_reaches_a_socket_unchanged_or_with_labels(self):
        self.file.write_text(f"# cachalot: {self.name}\n@yearly echo a >/dev/stdout; printf b")
        cases = [([], "a\nb"), (["--label-output"], f"{self.name}: a\n{self.name}: b\n")]
        for count, (flags, output) in enumerate(cases, 1):
            journal, stream = map(self.enterContext, socket.socketpair())
            crontab = self.spawn("crontab", self.file, *flags, stdout=stream)
            stream.close()
            self.trigger()
            self.await_job(lambda job: job["runs"] == count)
            crontab.terminate()
            journal.settimeout(PATIENCE_S)
            self.assertEqual(self.enterContext(journal.makefile()).read(), output)

    def test_output_that_nobody_reads_is_discarded_in_the_end(self):
        self.file.write_text(f"# cachalot: {self.name}\n@every 10ms head -c 60k /dev/zero")
        crontab = self.spawn("crontab", self.file, "--label-output", stdout=subprocess.PIPE)
        self.addCleanup(crontab.stdout.close)
        self.await_message("discarding the output")

    def test_a_check_warns_of_the_runners_missing_home(self):
        job, home = "# cachalot: a\n@daily true\n", f"{self.file}.missing"
        self.assertIn("HOME", self.check(job, "--check", HOME=home).stderr)
        self.assertEqual(self.check("HOME=/\n" + job, "--check", HOME=home).stderr, "")

    def test_a_migration_keeps_the_hours_and_a_check_shows_the_command(self):
        moved = self.check("30 2 * * * date +\\%F", "--add-names", TZ="Asia/Tokyo").stdout
        self.assertRegex(self.check(moved, "--check").stdout, r"02:30:00 JST\n\n.*: date \+%F\n")
        self.assertIn("--zone", self.check("@daily date", "--add-names", TZ="XYZ-3:07").stderr)

    def test_a_reload_ends_no_run_and_a_bad_one_changes_nothing(self):
        gated = f"# cachalot: {self.name}\n@every 100ms {GATED}\n"
        self.file.write_text(gated)
        crontab = self.spawn("crontab", self.file)
        self.await_lines("runs")
        self.file.write_text(f"# cachalot: {self.name}\n@every 50ms echo >> edited\n"
                             f"# cachalot: {self.name}-2\n@every 100ms echo >> added\n")
        crontab.send_signal(signal.SIGHUP)
        self.await_lines("added", 3)
        self.assertEqual((self.lines("edited"), self.lines("done")), ([], []))
        self.file.write_text(gated + "61 * * * * true\n")
        crontab.send_signal(signal.SIGHUP)
        self.await_message("crontab:3: ")
        self.await_message("the former jobs continue")
        (self.home / "go").touch()
        self.await_lines("edited", 2)
        self.assertEqual((len(self.lines("runs")), len(self.lines("done"))), (1, 1))

    def test_a_killed_runner_kills_the_work_inside_a_shell(self):
        work = self.program("work", "trap 'echo >> told; exit' TERM; echo $$ >> runs; " + WAITS)
        runner = self.cron("@every 100ms", f"{work} 2>/dev/null; true")
        pid, = self.await_lines("runs")
        runner.kill()
        await_true("the end of the work", lambda: not os.path.exists(f"/proc/{pid}"))
        self.assertEqual(self.lines("told"), [])

    def test_a_killed_watchdog_ends_only_its_own_run(self):
        script = "setsid sleep 600 & echo $PPID $! >> {}; wait"
        self.file.write_text("".join(
            f"# cachalot: {self.name}-{job}\n@every 100ms {script.format(job)}\n" for job in "ab"))
        self.spawn("crontab", self.file)
        (watchdog, daemon), (_, other) = (self.await_lines(job)[0].split() for job in "ab")
        os.kill(int(watchdog), signal.SIGKILL)
        self.await_lines("a", 2)
        self.assertFalse(os.path.exists(f"/proc/{daemon}"))
        self.assertTrue(os.path.exists(f"/proc/{other}"))

    def test_jobs_hide_no_held_lock(self):
        self.file.write_text("".join(
            f"# cachalot: {self.name}-{i}\n{NEVER_SOON} true\n" for i in range(120)))
        self.spawn("crontab", self.file)
        await_true("the jobs", lambda: sum(
            job["name"].startswith(self.name) for job in self.agent.ask("jobs")["jobs"]) == 120)
        self.assertEqual(self.agent.run("try", "payments").returncode, 0)
        top = subprocess.check_output([PROGRAM, "top", "--agent", self.agent.socket], text=True)
        self.assertRegex(top, r"\nKEY .*\npayments ")
        self.assertNotIn("#status", top)

    def test_a_check_prints_the_next_ticks_in_each_zone(self):
        result = self.check(f"CRON_TZ=asia/tokyo\n# cachalot: leap\n{NEVER_SOON} true\n", "--check")
        self.assertEqual(result.returncode, 0)
        self.assertRegex(result.stdout, r"\nleap .* Asia/Tokyo( +\d{4}-02-29 00:00:00 JST){3}\n")

    def test_a_migration_warns_of_a_zone_that_cron_has_ignored(self):
        result = self.check("CRON_TZ=Asia/Tokyo\n@daily true\n", "--add-names")
        self.assertIn(":1: warning: CRON_TZ applies here", result.stderr)

    def test_a_migration_warns_if_new_jobs_stay_in_utc(self):
        self.file.write_text("# cachalot: a\n@daily true\n@daily false\n")
        self.spawn("crontab", self.file, "--add-names", env={"TZ": "Asia/Tokyo"})
        self.await_message("schedules stay in UTC")

    def test_a_check_names_every_bad_line(self):
        result = self.check(
            "@daily /bin/backup\n"
            "# cachalot: a --retrys 2\n@daily true\n"
            "# cachalot: a\n@daily true\n"
            "# cachalot: b\n@daily root true\n"
            "CRON_TZ=Mars/Olympus\n# cachalot: c\n@daily true\n", "--check")
        self.assertEqual((result.returncode, result.stdout), (2, ""))
        expected = [(1, "# cachalot: backup"), (2, "did you mean --retries"), (5, "earlier job"),
                    (7, "root is a user"), (10, "unknown time zone")]
        self.assertEqual(len(result.stderr.splitlines()), len(expected), result.stderr)
        for line, (number, words) in zip(result.stderr.splitlines(), expected):
            self.assertIn(f"crontab:{number}: ", line)
            self.assertIn(words, line)

    def test_too_many_jobs_are_refused(self):
        result = self.check("@daily true\n" * 5001)
        self.assertEqual(result.returncode, 2)
        self.assertIn("the limit is 5000", result.stderr)


if __name__ == "__main__":
    unittest.main()
