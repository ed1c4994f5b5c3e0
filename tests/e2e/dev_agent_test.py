#!/usr/bin/env python3
"""`cachalot agent --dev`, and what a newcomer types at its clients."""

import fcntl
import os
import pathlib
import struct
import subprocess
import sys
import tempfile
import termios
import unittest
import urllib.request

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, await_true, free_address, run  # noqa: E402
from tests.runner.needs import skip_without  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")


class DevAgentTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.certs = self.folder / "certs"
        self.private = self.folder / "private"
        self.private.mkdir()
        self.socket = str(self.folder / "agent.sock")
        self.page = free_address()

    def start(self, *flags):
        output = self.folder / "output"
        places = dict.fromkeys(["TMPDIR", "HOME", "XDG_STATE_HOME"], self.private)
        with output.open("w") as file:
            self.agent = subprocess.Popen(
                [PROGRAM, "agent", "--dev", "--bind", "127.0.0.1:0", "--http", self.page, *flags],
                env={"CACHALOT_AGENT": self.socket, **places},
                stdout=file,
            )
        self.addCleanup(self.agent.wait, PATIENCE_S)
        self.addCleanup(self.agent.kill)
        await_true("the instructions", lambda: "HTTP" in output.read_text() or self.agent.poll())
        return output.read_text()

    def stop(self):
        self.agent.terminate()
        self.assertEqual(self.agent.wait(PATIENCE_S), 0)

    def local(self, command, *words):
        return run(PROGRAM, command, "--agent", self.socket, *words)

    def test_it_is_ready_when_it_says_so_and_keeps_its_locks(self):
        said = self.start()
        for word in [self.socket, self.page, "Python", "Go", "Node.js", "Java", "C++"]:
            self.assertIn(word, said)
        (curl,) = [line.split(maxsplit=1)[1] for line in said.splitlines() if "curl" in line]
        self.assertIn('"outcome":"ok"', run("sh", "-c", curl).stdout)
        self.assertEqual(self.local("try", "KEY").returncode, 1)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.assertIn(b"<title>", opener.open(f"http://{self.page}/", timeout=PATIENCE_S).read())
        self.agent.kill()
        self.agent.wait(PATIENCE_S)
        self.assertIn("--dev", self.local("status").stderr)
        self.page = free_address()
        self.assertIn(f"{self.socket}.data", self.start())
        self.assertEqual(self.local("try", "KEY").returncode, 1)
        self.stop()
        self.start("--dev-certs", self.certs, "--clients", free_address())
        self.assertEqual(self.local("try", "KEY").returncode, 1)
        self.stop()
        self.assertIn("forgets", self.start("--state-dir="))
        self.assertEqual(self.local("try", "KEY").returncode, 0)

    def test_it_waits_out_a_quarantine(self):
        self.start()
        self.assertEqual(self.local("try", "KEY", "--ttl", "10m").returncode, 0)
        self.assertEqual(self.local("leave", "--force").returncode, 0)
        self.agent.wait(PATIENCE_S)
        agent = self.enterContext(subprocess.Popen(self.agent.args, stderr=subprocess.PIPE, env={
            "CACHALOT_AGENT": self.socket, "HOME": self.private}))
        self.addCleanup(agent.kill)
        self.assertRegex(agent.stderr.readline(), b"waiting: .*quarantine")
        self.assertEqual(self.local("end-quarantine", "--yes").returncode, 0)
        self.assertEqual(self.local("lock", "KEY", "--wait", "50s").returncode, 0)

    def test_the_example_of_the_help_works_when_it_is_pasted_whole(self):
        example = run(PROGRAM, "--help").stdout.split("Example:\n")[1].split("\n\n")[0]
        settings = {
            "PATH": f"{os.path.dirname(PROGRAM)}:/usr/bin:/bin",
            "CACHALOT_AGENT": self.socket,
            "CACHALOT_BIND": "127.0.0.1:0",
            "CACHALOT_HTTP": self.page,
        }
        result = subprocess.run(
            ["bash", "-ec", f"trap 'kill $!; wait' EXIT\n{example}"],
            env=settings, capture_output=True, text=True, timeout=PATIENCE_S,
        )
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertRegex(result.stdout, r"(?m)^nightly +dev")

    def test_it_listens_at_the_first_socket_of_the_list_that_is_safe(self):
        self.private.chmod(0o777)
        usable = self.socket
        self.socket = f"/no-such-folder/a.sock,{self.private}/a.sock,{usable}"
        self.assertIn(f"CACHALOT_AGENT={usable}\n", self.start())
        self.assertEqual(self.local("run", "k", "--", PROGRAM, "locks").returncode, 0)

    def test_one_folder_admits_a_remote_client_after_each_start(self):
        clients = free_address()
        for agent in [clients, f"HTTPS://{clients}/"]:
            self.start("--dev-certs", self.certs, "--clients", clients)
            remote = ["--agent", agent, "--cert", f"{self.certs}/"]
            result = run(PROGRAM, "run", "k", *remote, "--", PROGRAM, "locks")
            self.assertIn("client", result.stdout, result.stderr)
            self.assertIn("CACHALOT_CLIENT_CERT", run(PROGRAM, "status", "--agent", agent).stderr)
            self.stop()
            self.assertEqual(list(self.private.iterdir()), [])
        self.assertEqual((self.certs / "client.key").stat().st_mode & 0o77, 0)

    def test_it_does_not_replace_the_certificates_of_a_real_cluster(self):
        run(PROGRAM, "cert", "ca", "--dir", self.certs)
        authority = (self.certs / "ca.pem").read_text()
        self.start("--dev-certs", self.certs, "--clients", free_address())
        self.assertEqual(self.agent.wait(PATIENCE_S), 2)
        self.assertEqual((self.certs / "ca.pem").read_text(), authority)

    def test_it_refuses_what_would_store_state_or_be_open_to_others(self):
        for flags in [
            ["--http", ":1"],
            ["--http", "127.0.0.1:0"],
            ["--clients", "127.0.0.1:0", "--dev-certs", self.certs],
            ["--bind", "0.0.0.0:0"],
            ["--insecure"],
            ["--clients", "127.0.0.1:1"],
            ["--data-dir", self.private],
            ["--state-dir", self.private],
            ["--join", "127.0.0.1:1"],
        ]:
            result = run(PROGRAM, "agent", "--dev", "--socket", self.socket, *flags)
            self.assertEqual(result.returncode, 2, flags)
            self.assertIn(flags[0], result.stderr)

    def test_a_url_is_not_taken_for_a_socket(self):
        for url in ["http://localhost:1", "https://localhost", "https://localhost:1/v1"]:
            result = run(PROGRAM, "status", "--agent", url)
            self.assertEqual(result.returncode, 2)
            self.assertIn("HOST:PORT", result.stderr)

    def test_top_shows_the_holder_of_a_long_key_on_80_columns(self):
        skip_without(self, "terminal")
        self.start()
        self.local("try", "billing/" + "\u6f22" * 60 + "/invoice")
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
        top = subprocess.Popen([PROGRAM, "top", "--agent", self.socket], stdout=theirs)
        self.addCleanup(top.wait, PATIENCE_S)
        self.addCleanup(top.terminate)
        os.close(theirs)
        os.set_blocking(ours, False)
        file, screen = open(ours, "rb", buffering=0, closefd=False), bytearray()
        await_true("a screen", lambda: screen.extend(file.read() or b"") or b"granted" in screen)
        (row, *_) = [line for line in screen.decode().splitlines() if line.startswith("billing")]
        self.assertRegex(row, r"\.\.\..*/invoice .* dev ")
        self.assertLessEqual(len(row) + row.count("\u6f22"), 80)


if __name__ == "__main__":
    unittest.main()
