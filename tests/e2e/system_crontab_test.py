#!/usr/bin/env python3
"""`crontab --format system`: users, the rights of files, and mail."""

import os
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.crontab_test import PROGRAM, WAITS, CronTest  # noqa: E402
from tests.released.survey import PATIENCE_S  # noqa: E402
from tests.runner.needs import skip_without  # noqa: E402


class SystemTest(CronTest):
    def setUp(self):
        skip_without(self, "another-user")
        super().setUp()
        self.shared.chmod(0o755)
        self.home.chmod(0o777)
        self.folder = self.home / "cron.d"
        self.folder.mkdir(0o755)

    def add(self, file, line, variables="", suffix=""):
        path = self.folder / file
        path.write_text(f"HOME={self.home}\n{variables}\n# cachalot: {self.name}{suffix}\n{line}\n")
        path.chmod(0o644)
        return path

    def start(self, **options):
        env = os.environ | {"PATH": f"{self.home}:/usr/bin:/bin", "CACHALOT_CLIENT_KEY": "secret"}
        return self.spawn("crontab", self.folder, "--format=system", env=env,
                          stdout=subprocess.DEVNULL, **options)

    def test_each_job_has_its_user_and_nothing_of_the_runner(self):
        script = self.program("probe", "id; ls /proc/self/fd | xargs; env; echo >/dev/stderr")
        users = ["daemon", "nobody"]
        for user in users:
            self.add(user, f"@every 200ms {user} {script} > .{user} && mv .{user} {user}", "", user)
        self.add("nobody.dpkg-old", "no job")
        with open(os.devnull) as inherited:
            self.start(pass_fds=[inherited.fileno()], extra_groups=[12345])
        for user in users:
            identity, descriptors, *variables = self.await_lines(user)
            self.assertEqual(identity, subprocess.check_output(["id", user], text=True).strip())
            self.assertEqual(descriptors, "0 1 2 3")  # the last is that of `ls`
            self.assertIn(f"LOGNAME={user}", variables)
            self.assertNotRegex(" ".join(variables), "SECRET|CLIENT_KEY")
        self.await_message("nobody.dpkg-old is ignored")

    def test_a_missing_user_fails_the_run_and_a_reload_finds_a_new_file(self):
        self.add("a", "@every 200ms no-such-user echo >> runs")
        crontab = self.start()
        self.await_message(f"cannot start {self.name}: this host has no user no-such-user")
        self.add("b", "@every 200ms root echo >> added", suffix="-b")
        crontab.send_signal(signal.SIGHUP)
        self.await_lines("added")
        self.assertEqual(self.lines("runs"), [])

    def test_what_another_user_can_write_is_refused(self):
        def check():
            words = [PROGRAM, "crontab", self.folder, "--format=system", "--check"]
            return subprocess.run(words, capture_output=True, timeout=PATIENCE_S).returncode

        for path in self.add("a", "@daily root true"), self.folder:
            for owner, mode, code in (0, 0o775, 2), (0, 0o757, 2), (1, 0o755, 2), (0, 0o755, 0):
                os.chown(path, owner, 0)
                path.chmod(mode)
                self.assertEqual(check(), code, (path, owner, mode))

    def test_output_is_mailed_within_a_limit_while_a_leftover_has_the_stream(self):
        self.program("sendmail", f'cd {self.home}; (id -un; echo "$@"; cat) > new; mv new mail')
        self.add("a", "@yearly daemon echo Bcc: x; head -c 2M /dev/zero; setsid sleep 600 & true",
                 "MAILTO=ops@example.org, joe\nMAILFROM=cron@example.org")
        self.start()
        self.trigger()
        mail = self.await_lines("mail")
        self.assertEqual(mail[:2], ["daemon", "-i -f cron@example.org ops@example.org joe"])
        self.assertEqual(mail[mail.index("") + 1], "Bcc: x")
        self.assertIn("[1048584 more bytes are only in the log]", mail)

    def test_a_mailer_that_hangs_delays_no_run_and_keeps_no_lock(self):
        self.program("sendmail", f"cd {self.home} && {WAITS.replace('0.02', '0.5')}")
        self.add("a", "@every 20ms root echo hello", "MAILTO=ops")
        crontab = self.start()
        self.await_message("is not mailed", 2)
        crontab.kill()
        self.await_job(lambda job: job["state"] == "no-runner")

    def test_a_mailer_that_queues_and_retries_gets_every_mail(self):
        self.program("sendmail", f"cd {self.home}; echo >> queue\n"
                                 f"setsid sh -c '{WAITS.replace('0.02', '2')}' &")
        self.add("a", "@every 100ms root echo hello", "MAILTO=ops")
        self.start()
        self.await_lines("queue", 40)
        self.assertNotRegex("".join(self.lines("errors")), "not mailed|discarding")

    def test_a_migration_keeps_the_path_of_the_machine(self):
        skip_without(self, "overlay-of-root")
        self.program("report", "echo >> runs")
        self.file.write_text(f"HOME={self.home}\n@every 100ms cd . && report\n")
        (self.home / "etc").mkdir()
        (self.home / "etc/environment").write_text(f'PATH="{self.home}"\n')
        mount = f'mount -t overlay none -o lowerdir={self.home}/etc:/etc /etc && exec "$@"'
        moved = subprocess.check_output(
            ["unshare", "--mount", "sh", "-c", mount, "sh", PROGRAM, "crontab", self.file,
             "--add-names", "--user=root", "--zone=UTC"], timeout=PATIENCE_S)
        (self.folder / "a").write_bytes(moved)
        (self.folder / "a").chmod(0o644)
        self.start()
        self.await_lines("runs")

    def test_a_stop_waits_for_a_delivery_in_the_background(self):
        self.program("sendmail", f"cd {self.home}; (echo > queued; sleep 1; echo sent > mail) &")
        self.add("a", "@yearly root echo hello", "MAILTO=ops")
        crontab = self.start()
        self.trigger()
        self.await_lines("queued")
        crontab.terminate()
        crontab.wait(PATIENCE_S)
        self.assertEqual(self.lines("mail"), ["sent"])

    def test_a_mailer_that_fails_is_logged(self):
        self.program("sendmail", "exit 75")
        self.add("a", "@every 200ms root echo hello", "MAILTO=ops")
        self.start()
        self.await_message("sendmail exited with code 75")
        self.assertEqual(self.await_job(lambda job: job["runs"])["failures"], 0)


if __name__ == "__main__":
    unittest.main()
