#!/usr/bin/python3
"""Gives one crontab to Debian's cron and to `crontab`, and compares what its jobs see.

It needs root, and the path of a cron_*.deb as its argument. All changes stay in its namespaces.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.getcwd())

from tests.released.survey import Agent, output_of  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")
RUN = pathlib.Path("/run")
# Each is the job of a user, and reports through its mail.
PROBES = {
    "identity": "id",
    "directory": "pwd",
    "umask": "umask",
    "priority": "nice",
    "signals": "grep -E '^Sig(Blk|Ign)' /proc/self/status",
    "pipeline": "while echo a; do :; done | head -1",
    "terminal": "tty; echo 2>&1 >/dev/tty",
    "descriptors": "ls /proc/self/fd",
    "variables": "env | grep -v -e ^CACHALOT_ -e ^Z= | sort",
    "escapes": r"/bin/echo 'a\\b \c \\\% d' # e",
    "input": r"cat%a\\b\%c\d%%e",
    "no-input": "wc -c",
    "order": "echo a; echo b >&2; echo .; echo c",
    "own-variables": "env | grep -c ^CACHALOT_",
    "streams": r"stat -Lc \%F /dev/stdin /dev/stdout",
    "reopening": "echo a >>/dev/stderr",
    "blanks": 'echo "[$Z]"',
    "limits": "ulimit -n",
    "no-home": "pwd",
}
# With the words of their rows in the manual.
DIFFERENCES = {
    "own-variables": "`CACHALOT_TICK`",
    "streams": "temporary file",
    "reopening": "/dev/stderr",
    "blanks": "quoted value",
    "limits": "limits.conf",
    "no-home": "`HOME` cannot be entered",
}


def prepare_machine():
    output_of("ip", "link", "set", "lo", "up")
    for folder in RUN, "/var/spool":
        output_of("mount", "-n", "-t", "tmpfs", "-o", "mode=755", "none", folder)
    for folder in "/etc", "/usr/sbin":
        layers = [f"/run/{layer}{folder}" for layer in ("upper", "work")]
        output_of("mkdir", "-p", *layers)
        options = "lowerdir={},upperdir={},workdir={}".format(folder, *layers)
        output_of("mount", "-n", "-t", "overlay", "-o", options, "none", folder)
    output_of("dpkg", "-x", sys.argv[1], RUN / "package")
    shutil.copy(RUN / "package/etc/pam.d/cron", "/etc/pam.d")
    output_of("rm", "-rf", "/etc/cron.d", "/etc/crontab", "/usr/sbin/sendmail")
    output_of("mkdir", "-p", "/etc/cron.d", "/var/spool/cron/crontabs")
    output_of("mkdir", "-m", "777", RUN / "cron", RUN / "ours")
    output_of("/usr/sbin/useradd", "-lmd", RUN / "home", "-G", "mail,games", "prober")
    crontab = "A = ' a'\nZ='z '\nB=$A\nLOGNAME=other\n" + "".join(
        f"MAILTO={name}\n# cachalot: {name}\n"
        f"* * * * * {'nobody' if name == 'no-home' else 'prober'} {command}\n"
        for name, command in PROBES.items())
    for path, text in {
        "/etc/cron.d/probes": crontab,
        "/etc/environment": 'A=host\nexport C="c d"\nD=e#f\nPATH="/bin:/usr/games"\n',
        "/etc/default/locale": "LANG=C.UTF-8\n",
        "/etc/security/limits.conf": "prober - nofile 321\n",
        "/usr/sbin/sendmail": "#!/bin/sh\ncd /run/ours; [ $1 = -i ] || cd /run/cron\n"
                              "for to; do :; done; cat > .$to; mv .$to $to\n",
    }.items():
        pathlib.Path(path).write_text(text)
        os.chmod(path, 0o755)


class DebianCronTest(unittest.TestCase):
    def test_jobs_see_only_the_differences_that_the_manual_lists(self):
        prepare_machine()
        agent = self.enterContext(Agent(PROGRAM, RUN, "hub", "--state-dir=", "--bootstrap"))
        agent.await_grants()
        for words in ([RUN / "package/usr/sbin/cron", "-f"],
                      ["env", "--ignore-signal=PIPE", PROGRAM, "crontab", "/etc/cron.d",
                       "--format=system", "--agent", agent.socket]):
            quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
            process = subprocess.Popen(["env", "--default-signal", *words], **quiet)
            self.addCleanup(self.enterContext(process).kill)
        deadline = time.monotonic() + 150
        different = set()
        for name in PROBES:
            mails = [RUN / side / name for side in ("cron", "ours")]
            while not all(mail.exists() for mail in mails):
                self.assertLess(time.monotonic(), deadline, f"no mail of {name}")
                time.sleep(0.2)
            theirs, ours = (mail.read_text().partition("\n\n")[2] for mail in mails)
            if theirs != ours:
                print(f"{name}: cron {theirs!r}, ours {ours!r}")
                different.add(name)
        self.assertEqual(different, set(DIFFERENCES))
        manual = pathlib.Path("tools/docs/scheduled-jobs.md").read_text()
        for words in DIFFERENCES.values():
            self.assertIn(words, manual.partition("## Differences")[2].partition("\n#")[0])


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("name the file that `apt-get download cron` saves")
    if sys.argv[2:] != ["inside"]:
        os.execlp("unshare", "unshare", "--net", "--pid", "--mount-proc", "--kill-child",
                  sys.executable, *sys.argv[:2], "inside")
    assert os.getpid() == 1
    unittest.main(argv=sys.argv[:1])
