"""With the command of the Python page, a reload of gunicorn serves the new code."""

import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request

from tests.released.survey import PATIENCE_S, await_true
from tests.services import deployments


def answer(port):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with contextlib.suppress(OSError):
        try:
            opener.open(f"http://127.0.0.1:{port}/", timeout=PATIENCE_S).close()
        except urllib.error.HTTPError as error:
            with error:
                return error.read().decode()


class ReloadTest(unittest.TestCase):
    def test_the_page_shows_the_command_of_the_tests(self):
        page = (deployments.TOP / "tools/docs/guide-python.md").read_text()
        self.assertIn(f"gunicorn {deployments.GUNICORN_OPTIONS}", page.splitlines())

    def test_sighup_deploys_the_new_code(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        source, text = folder / "service.py", (deployments.SERVICES / "service.py").read_text()
        source.write_text(text)
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        port = listener.getsockname()[1]
        variables = {
            "LISTEN": f"fd://{listener.fileno()}",
            "CACHALOT_AGENT": str(folder / "absent.sock"),
            "WORKER_EXITS": str(folder / "exits"),
        }
        master = subprocess.Popen(
            deployments.Builder(folder, None).gunicorn(source),
            env=os.environ | variables, pass_fds=[listener.fileno()],
        )
        self.addCleanup(master.wait, PATIENCE_S)
        self.addCleanup(master.terminate)
        await_true("the first version", lambda: answer(port) == "not found")
        source.write_text(text.replace('"not found"', '"the second version"'))
        master.send_signal(signal.SIGHUP)
        await_true("the second version", lambda: answer(port) == "the second version")


if __name__ == "__main__":
    unittest.main()
