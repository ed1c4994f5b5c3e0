#!/usr/bin/env python3
"""The files of `crontab`: bad ones, private ones, pasted ones, and the mail that they order."""

import datetime
import email
import email.policy
import os
import pathlib
import re
import signal
import subprocess
import sys
import time
import unittest
import urllib.request

sys.path.insert(0, os.getcwd())

from tests.e2e.crontab_test import GATED, PROGRAM, CronTest  # noqa: E402
from tests.released.survey import PATIENCE_S, Agent, await_true  # noqa: E402

UNIT = pathlib.Path("tools/install/debian/cachalot-crontab.service")
NAMELESS = "0 4 * * * true\n"


class FolderTest(CronTest):
    def setUp(self):
        super().setUp()
        self.folder = self.home / "cron.d"
        self.folder.mkdir(0o755)

    def write(self, file, text, mode=0o600):
        path = self.folder / file
        path.write_text(text)
        path.chmod(mode)
        return path

    def job(self, suffix, output=None):
        return (f"HOME={self.home}\n# cachalot: {self.name}{suffix}\n"
                f"@every 100ms echo >> {output or suffix}\n")

    def start(self):
        env = os.environ | {"PATH": f"{self.home}:/usr/bin:/bin"}
        return self.spawn("crontab", self.folder, "--format=user", env=env,
                          stdout=subprocess.DEVNULL)

    def crontab(self, *words, **options):
        options = {"stdout": subprocess.PIPE, **options}
        return subprocess.run([PROGRAM, "crontab", *words], stderr=subprocess.PIPE, text=True,
                              timeout=PATIENCE_S, env=os.environ | {"TZ": "UTC"}, **options)

    def check(self):
        return self.crontab(self.folder, "--format=user", "--check")

    def await_more(self, name):
        self.await_lines(name, len(self.lines(name)) + 3)


class BadFileTest(FolderTest):
    def await_refused(self, *files):
        await_true(f"the refusal of {files}", lambda: list(files) == [
            pathlib.Path(refused["file"]).name
            for refused in self.agent.ask("jobs")["refused_files"]
            if refused["file"].startswith(str(self.home))])

    def test_at_a_start_it_stops_only_its_own_jobs(self):
        self.write("bad", self.job("own") + self.job("good", "own") + NAMELESS)
        self.write("good", self.job("good"))
        self.write("open", self.job("open", "own"), 0o666)
        self.write("too-many", NAMELESS * 5001)
        (self.folder / "dangling").symlink_to("nowhere")
        crontab = self.start()
        self.await_lines("good", 3)
        self.await_message("bad:7: the job has no name")
        self.await_refused("bad", "dangling", "open", "too-many")
        self.assertEqual((self.lines("own"), self.check().returncode), ([], 2))
        self.assertNotIn("#refused", str(self.agent.ask("jobs")["jobs"]))
        crontab.terminate()
        self.assertEqual(crontab.wait(PATIENCE_S), 143)
        self.await_refused()

    def test_the_monitor_reports_it_until_it_is_corrected(self):
        bad = self.write("bad", NAMELESS)
        crontab = self.start()
        with (self.home / "monitor").open("w") as output:
            self.spawn("monitor", "--http=127.0.0.1:0", stdout=output)
        address = "127.0.0.1:" + re.search(r"(\d+): ", self.await_lines("monitor")[0])[1]

        def metrics():
            with urllib.request.urlopen(f"http://{address}/metrics", timeout=PATIENCE_S) as answer:
                return answer.read().decode()

        sample = f'cachalot_cron_file_refused{{runner_host="{os.uname().nodename}",file="{bad}"}} 1'
        await_true(sample, lambda: sample in metrics())
        self.write("bad", self.job("runs"))
        crontab.send_signal(signal.SIGHUP)
        self.await_lines("runs")
        await_true("the end of the alert", lambda: sample not in metrics())

    def test_the_reload_of_the_unit_loads_the_others_and_fails(self):
        self.write("a", self.job("a"))
        crontab = self.start()
        self.await_lines("a")
        self.write("a", self.job("a", "edited") + NAMELESS)
        self.write("b", self.job("b"))
        script = " && ".join(re.findall("^ExecReload=(.*)", UNIT.read_text(), re.M))
        script = script.replace("/usr/bin/cachalot", PROGRAM).replace("system", "user")
        reload = subprocess.run(script.replace("/etc/cachalot", str(self.home)), shell=True,
                                env={"MAINPID": str(crontab.pid)}, capture_output=True,
                                timeout=PATIENCE_S)
        self.assertEqual(reload.returncode, 2)
        self.await_lines("b")
        self.await_refused("a")
        self.await_more("a")
        self.assertEqual(self.lines("edited"), [])

    def test_a_new_file_cannot_take_the_name_of_a_job(self):
        self.write("b", self.job("b"))
        crontab = self.start()
        self.await_lines("b")
        self.write("a", self.job("b", "taken"))
        crontab.send_signal(signal.SIGHUP)
        self.await_refused("a")
        self.await_more("b")
        self.assertEqual((self.lines("taken"), self.check().returncode), ([], 2))

    def test_the_jobs_of_a_directory_that_has_gone_continue(self):
        self.write("a", self.job("a"))
        crontab = self.start()
        self.await_lines("a")
        self.folder.rename(self.home / "moved")
        crontab.send_signal(signal.SIGHUP)
        self.await_message("the former jobs continue")
        self.await_refused("cron.d")
        self.await_more("a")

    def test_a_start_fails_for_the_path_itself(self):
        for path in self.write("a", NAMELESS), self.home / "missing":
            self.assertEqual(self.spawn("crontab", path, "--format=user").wait(PATIENCE_S), 2)


class AccountTest(FolderTest):
    """What the log and the history say when the files or the agent come and go."""

    def define(self, missed: str, rest: str = "") -> None:
        self.write("a", f"HOME={self.home}\n# cachalot: {self.name} --missed {missed}\n"
                        f"@every 100ms {GATED}\n{rest}")

    def reload(self, crontab: subprocess.Popen[bytes]) -> None:
        count = sum("reloaded the crontab" in line for line in self.lines("errors"))
        crontab.send_signal(signal.SIGHUP)
        self.await_message("reloaded the crontab", count + 1)

    def pass_ticks(self) -> float:
        end = time.time() + 0.3
        await_true("three ticks", lambda: time.time() > end)
        return end

    def ticks(self) -> list[float]:
        return [datetime.datetime.fromisoformat(tick).timestamp() for tick in self.lines("runs")]

    def await_disabled(self) -> float:
        """Returns the first tick that is dropped as disabled."""
        job = self.await_job(lambda job: "disabled" in [drop["reason"] for drop in job["drops"]])
        return min(datetime.datetime.fromisoformat(drop["first_tick"]).timestamp()
                   for drop in job["drops"] if drop["reason"] == "disabled")

    def test_a_file_that_a_start_has_refused_follows_missed(self) -> None:
        (self.home / "go").touch()
        self.define("all")
        crontab = self.start()
        self.await_lines("runs")
        crontab.terminate()
        crontab.wait(PATIENCE_S)
        self.define("all", rest=NAMELESS)
        crontab = self.start()
        self.await_message("is refused")
        self.reload(crontab)
        refused_at = self.pass_ticks()
        self.define("all")
        self.reload(crontab)
        await_true("a later tick", lambda: self.ticks()[-1] > refused_at)
        self.assertTrue([tick for tick in self.ticks() if refused_at - 0.3 < tick < refused_at])
        # From then on, the file is like any other.
        self.write("a", "")
        self.reload(crontab)
        self.await_job(lambda job: job["state"] == "no-runner")
        self.pass_ticks()
        self.define("all")
        self.reload(crontab)
        self.assertGreater(self.await_disabled(), refused_at)

    def remove_during_a_run(self, missed: str) -> None:
        self.define(missed)
        crontab = self.start()
        self.await_lines("runs")
        present_at = self.pass_ticks()
        self.write("a", "")
        self.reload(crontab)
        absent_at = self.pass_ticks()
        self.define(missed)
        self.reload(crontab)
        (self.home / "go").touch()
        self.assertGreater(self.await_disabled(), present_at)
        await_true("a later tick", lambda: self.ticks()[-1] > absent_at)
        self.assertFalse([tick for tick in self.ticks() if absent_at - 0.3 < tick < absent_at])

    def test_all_ticks_before_a_removal_run(self) -> None:
        self.remove_during_a_run("all")
        self.assertAlmostEqual(self.ticks()[2] - self.ticks()[0], 0.2, places=3)

    def test_a_tick_before_a_removal_is_not_disabled(self) -> None:
        self.remove_during_a_run("once")

    def test_the_history_has_a_run_that_an_outage_has_ended(self) -> None:
        flags = ["--state-dir=", "--bootstrap"]
        self.agent = self.enterContext(Agent(PROGRAM, self.shared, "paused", *flags))
        self.agent.await_grants()
        self.define("once --ttl 3s")
        self.start()
        self.await_lines("runs")
        self.agent.process.send_signal(signal.SIGSTOP)
        # The runner logs this when it has given up writing the status.
        self.await_message("did not start here")
        self.agent.process.send_signal(signal.SIGCONT)
        job = self.await_job(lambda job: job["forced_ends"])
        self.assertEqual(job["forced_ends"][-1]["cause"], "lock-lost")

    def test_a_stop_in_an_outage_logs_the_ticks_of_a_new_job(self) -> None:
        self.define("once")
        crontab = self.spawn("crontab", self.folder, "--format=user", agents=self.home / "none")
        self.await_message("waiting: ")
        self.pass_ticks()
        crontab.terminate()
        self.assertEqual(crontab.wait(PATIENCE_S), 143)
        self.assertRegex("\n".join(self.lines("errors")), r"\(with \d+ more\) did not start here")


class PastedTest(FolderTest):
    def test_what_looks_like_a_space_is_one(self):
        text = " CRON_TZ = Asia/Tokyo \n# cachalot: a --spread 1h\n 0 0 29 2 * true \n"
        self.write("a", text)
        clean = self.check().stdout
        self.assertIn("JST", clean)
        for space in "\u00a0\u2009\u200b\u202f\u3000\ufeff":
            self.write("a", text.replace(" ", space))
            result = self.check()
            self.assertEqual((result.stdout, result.stderr), (clean, ""), ascii(space))

    def test_within_a_command_or_a_value_it_stays_with_a_warning(self):
        self.write("a", "A=b\u00a0c\nB\u00ad=1\n# cachalot: a\n@daily echo a\u00a0b voil\u00e0\n")
        result = self.check()
        self.assertIn("echo a\\xc2\\xa0b voil\u00e0\n", result.stdout)
        self.assertRegex(result.stderr, r":1: .*like a space.*\n.*:2: .*invisible.*\n.*:4: .*space")


class PrivacyTest(FolderTest):
    def migrate(self, mode, former=""):
        source = self.write(".old", "DB_PASSWORD=made-up\n" + NAMELESS, mode)
        copy = self.write("jobs", former, 0o644)
        with copy.open("a") as output:
            errors = self.crontab(source, "--add-names", stdout=output).stderr
        return copy.stat().st_mode & 0o777, errors

    def test_a_migration_has_no_more_readers_than_its_source(self):
        self.assertEqual(self.migrate(0o600), (0o600, ""))
        self.assertEqual(self.migrate(0o640), (0o640, ""))
        self.assertRegex("%o %s" % self.migrate(0o644), "644 .*:1: warning: every user can read")
        self.assertRegex("%o %s" % self.migrate(0o600, "# more\n"), "644 .*can read the output")

    def test_a_check_warns_if_everybody_can_read_a_variable(self):
        settings = "CRON_TZ=UTC\nPATH=/bin\nLC_ALL=C\n"
        for text, mode, count in (settings, 0o644, 0), ("A=hush", 0o640, 0), ("A=hush", 0o644, 1):
            self.write("a", text, mode)
            result = self.check()
            self.assertEqual((result.returncode, result.stderr.count("chmod")), (0, count))
            self.assertNotIn("hush", result.stderr)


class MailTest(FolderTest):
    def send(self, command, mailer="cat > new; mv new mail", variables=""):
        self.program("sendmail", f"cd {self.home}; {mailer}")
        self.write("a", f"HOME={self.home}\nMAILTO=ops\n{variables}\n"
                        f"# cachalot: {self.name}\n@yearly {command}\n")
        self.start()
        self.trigger()

    def receive(self):
        await_true("the mail", (self.home / "mail").exists)
        raw = (self.home / "mail").read_bytes()
        self.assertRegex(raw, rb"\A([^\0\r\n]{0,998}\n)+\Z")
        self.assertTrue(raw.partition(b"\n\n")[0].isascii())
        mail = email.message_from_bytes(raw, policy=email.policy.strict)
        self.assertEqual([name for name in mail if mail[name].defects], [])
        self.assertTrue(mail["Date"].datetime and mail["Message-ID"])
        return mail

    def test_any_output_arrives_unchanged(self):
        output = bytes(range(256)) + b"x" * 9000 + b" \n.\n=41\r\n"
        (self.home / "output").write_bytes(output)
        command = "cat output # Gr\u00fc\u00dfe =?UTF-8?Q?a?= " + "\u20ac" * 40
        self.send(command)
        mail = self.receive()
        self.assertEqual(mail.get_payload(decode=True), output)
        self.assertTrue(mail["Subject"].endswith(f"> {command}"), mail["Subject"])

    def test_long_output_keeps_its_end(self):
        self.send("seq 300000; printf 'no space left'; exit 2")
        body = self.receive().get_content()
        head, omitted, tail = re.split(r"\[(\d+) more bytes are only in the log\]\n", body)
        whole = "".join(f"{i}\n" for i in range(1, 300001)) + "no space left\n"
        self.assertEqual((whole[:len(head)], whole[len(head) + int(omitted):]), (head, tail))
        self.assertTrue(1_040_000 < len(body) < 1_050_000, len(body))

    def test_output_that_the_job_has_encoded_is_not_encoded_again(self):
        self.send("seq 900 | base64 -w0", variables="CONTENT_TRANSFER_ENCODING=base64")
        self.assertEqual(self.receive().get_content().split(), [str(i) for i in range(1, 901)])

    def test_the_reason_of_a_refusal_is_logged(self):
        self.send("echo a", r"seq 9000; printf 'no such\n\033user\n' >&2; exit 67")
        self.await_message("9000 no such \\x1buser")
        self.await_message("sendmail exited with code 67: ")

    def test_exim_is_asked_to_print_its_reason(self):
        (self.home / "sendmail").symlink_to("exim4")
        self.send("echo a", 'echo "$@"; exit 1')
        self.await_message("exited with code 1: -i -oep ops")


if __name__ == "__main__":
    unittest.main()
