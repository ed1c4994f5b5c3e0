#!/usr/bin/env python3
"""The job commands refuse a program that their watchdog could not end."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S  # noqa: E402
from tests.runner.needs import skip_without  # noqa: E402

NOBODY = 65534
UNREACHABLE = 77  # no agent runs, so a command that is not refused ends with this


class SetuidTest(unittest.TestCase):
    def setUp(self) -> None:
        skip_without(self, "another-user")
        # Unlike /tmp, it is rarely mounted with nosuid.
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.home.chmod(0o755)
        shutil.copy("tools/cachalot", self.home)
        programs = [("switch", 1, 0o4755), ("own", NOBODY, 0o4755), ("mailer", 1, 0o2755)]
        for name, owner, mode in programs:
            shutil.copy("/bin/true", self.home / name)
            os.chown(self.home / name, owner, owner)
            (self.home / name).chmod(mode)

    def cachalot(self, command: str, *words: str, user: int = NOBODY) -> tuple[int, str]:
        result = subprocess.run(
            ["./cachalot", command, f"--agent={self.home}/none.sock", "--timeout=100ms", *words],
            cwd=self.home, user=user, env={"PATH": f"{self.home}:/bin", "HOME": str(self.home)},
            capture_output=True, text=True, timeout=PATIENCE_S)
        return result.returncode, result.stderr

    def check(self, line: str, user: int = NOBODY) -> tuple[int, str]:
        (self.home / "crontab").write_text(f"# cachalot: job\n@daily {line}\n")
        (self.home / "crontab").chmod(0o644)
        return self.cachalot("crontab", "crontab", "--check", user=user)

    def test_each_command_refuses_it_and_names_the_safe_command(self) -> None:
        for start in ["run", "job"], ["elect", "job"], ["cron", "job", "@daily"]:
            for program in ["switch"], ["timeout", "5", "./switch"], ["sh", "-c", ":; switch"]:
                code, errors = self.cachalot(*start, "--", *program)
                self.assertEqual(code, 2, (start, program, errors))
                self.assertRegex(errors, f"switch: it is setuid .* sudo cachalot {start[0]} job ")

    def test_a_line_of_a_crontab_is_refused(self) -> None:
        code, errors = self.check("cd / && switch -n backup")
        self.assertEqual(code, 2)
        self.assertRegex(errors, "crontab:2: cannot run .*switch: .* --format system")

    def test_what_the_watchdog_can_end_is_accepted(self) -> None:
        for line in "own", "mailer", "echo switch":
            self.assertEqual(self.check(line)[0], 0, line)
        self.assertEqual(self.check("switch", user=0)[0], 0)

    def test_a_job_that_gives_up_the_guarantee_is_accepted(self) -> None:
        code, errors = self.cachalot("run", "job", "--wait=0s", "--on-lost=warn", "--", "switch")
        self.assertEqual(code, UNREACHABLE, errors)


if __name__ == "__main__":
    unittest.main()
