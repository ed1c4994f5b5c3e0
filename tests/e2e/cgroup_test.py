#!/usr/bin/env python3
"""A job in a delegated cgroup. It needs the right to create one below its own."""

import os
import pathlib
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.getcwd())

from tests.e2e.job_test import JobTest, only_child_of  # noqa: E402
from tests.released.survey import PATIENCE_S  # noqa: E402


class CgroupTest(JobTest):
    def setUp(self):
        super().setUp()
        mounts = [pathlib.Path("/sys/fs/cgroup"), pathlib.Path("/sys/fs/cgroup/unified")]
        (mount,) = [each for each in mounts if (each / "cgroup.procs").exists()]
        own = pathlib.Path("/proc/self/cgroup").read_text().partition("0::/")[2].strip()
        self.cgroup = mount / own / self.folder.name
        self.cgroup.mkdir()
        self.addCleanup(self.cgroup.rmdir)

    def start_job(self, *flags, command=("run", "job")):
        enter = ["sh", "-c", f'echo 0 > {self.cgroup}/cgroup.procs; exec "$@"', "sh"]
        words = [*command, "--agent", self.hub.socket, *flags, "--", "sh", "-c"]
        script = "grep ^0:: /proc/self/cgroup; exec sleep 600"
        run = self.start(words + [script], enter, stdout=subprocess.PIPE, text=True)
        return run, run.stdout.readline()

    def end_job(self, run):
        self.hub.run("release", "job", "--force", "--reason", "test")
        self.assertEqual(run.wait(PATIENCE_S), 76)
        self.assertEqual([each for each in self.cgroup.iterdir() if each.is_dir()], [])

    def test_a_cgroup_that_is_not_delegated_is_left_alone(self):
        run, cgroup = self.start_job()
        self.assertTrue(cgroup.endswith(f"{self.cgroup.name}\n"), cgroup)
        self.end_job(run)

    def test_a_job_is_killed_through_its_cgroup(self):
        os.setxattr(self.cgroup, "user.delegate", b"1")
        run, cgroup = self.start_job("--on-lost", "kill")
        # No descendant of the watchdog, so only the cgroup can reach it.
        other = self.enterContext(subprocess.Popen(["sleep", "600"]))
        self.addCleanup(other.kill)
        name = cgroup.strip().rpartition("/")[2]
        (self.cgroup / name / "cgroup.procs").write_text(str(other.pid))
        self.end_job(run)
        self.assertEqual(other.wait(PATIENCE_S), -signal.SIGKILL)

    def test_a_cgroup_below_a_delegated_one_is_used(self):
        os.setxattr(self.cgroup, "user.delegate", b"1")
        self.cgroup /= "unit"
        self.cgroup.mkdir()
        self.addCleanup(self.cgroup.rmdir)
        run, cgroup = self.start_job()
        self.end_job(run)
        self.assertIn("/unit/cachalot-job.", cgroup)

    def test_a_scheduled_run_without_its_watchdog_is_killed_through_its_cgroup(self):
        os.setxattr(self.cgroup, "user.delegate", b"1")
        self.addCleanup(lambda: [each.rmdir() for each in self.cgroup.glob("cachalot-job.*")])
        cron, cgroup = self.start_job(command=("cron", "job", "@every 1s"))
        self.addCleanup(cron.wait, PATIENCE_S)
        self.addCleanup(cron.terminate)
        other = self.enterContext(subprocess.Popen(["sleep", "600"]))
        self.addCleanup(other.kill)
        name = cgroup.strip().rpartition("/")[2]
        (self.cgroup / name / "cgroup.procs").write_text(str(other.pid))
        os.kill(only_child_of(cron.pid), signal.SIGKILL)
        self.assertEqual(other.wait(PATIENCE_S), -signal.SIGKILL)


if __name__ == "__main__":
    unittest.main(verbosity=2)
