"""The package as its users meet it: installed by pip, in the manual, and in their own tests."""

import asyncio
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

import cachalot
import cachalot.testing
from cachalot._fake_agent import FakeAgent
from cachalot._timers import Timers
from tests.released.survey import PATIENCE_S, await_true, output_of
from tests.tools.python.agents import PROGRAM, WITHOUT_LIBRARY, AgentTest, in_background

PIP = [sys.executable, "-m", "pip", "--isolated", "--disable-pip-version-check", "--no-cache-dir"]
OFFLINE = ["--no-index", "--no-build-isolation"]

USE = """
import cachalot, importlib.metadata, pathlib
with cachalot.connect() as cluster, cluster.lock("installed") as held:
    folder = pathlib.Path(cachalot.__file__).parent
    print(folder.parent.name, (folder / "py.typed").exists(), held.remaining > 0)
print(importlib.metadata.version("cachalot-locks"), cachalot.version)
"""

# What the manual's examples leave to their reader.
STAND_INS = """
def write_report(token): print("wrote", token)
def tick(token): print("scheduled", token); signal.raise_signal(signal.SIGTERM)
async def send_report(token): print("sent", token)
"""


class Installed(AgentTest):
    def run_here(self, *command, **environment):
        """Outside the checkout, and without its modules."""
        clean = {"PATH": os.environ["PATH"], "HOME": self.folder, **WITHOUT_LIBRARY}
        result = subprocess.run(
            command,
            cwd=self.folder,
            env=clean | {"CACHALOT_AGENT": self.agent.socket} | environment,
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
        )
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def test_pip_installs_from_git_and_from_a_wheel(self):
        repository = self.folder / "repository"
        shutil.copytree("tools/python", repository / "tools/python")
        git = ["git", "-C", repository, "-c", "user.name=test", "-c", "user.email=test@localhost"]
        for words in (["init"], ["add", "."], ["commit", "-m", "python"]):
            self.run_here(*git, *words)
        url = f"git+file://{repository}#subdirectory=tools/python"
        from_git = in_background(self.run_here, *PIP, "install", *OFFLINE, "--target=git", url)
        self.run_here(*PIP, "wheel", *OFFLINE, repository / "tools/python")
        version = re.search(r"\d+\.\d+\.\d+", output_of(PROGRAM, "--version"))[0]
        wheel = f"cachalot_locks-{version}-py3-none-any.whl"
        self.run_here(*PIP, "install", *OFFLINE, "--target=wheel", wheel)
        from_git.result(PATIENCE_S)
        for target in ("git", "wheel"):
            said = self.run_here(sys.executable, "-c", USE, PYTHONPATH=self.folder / target)
            self.assertEqual(said, f"{target} True True\n{version} {version}\n")

    def run_examples(self, name, ending=""):
        """Returns the first word of each line that the examples of a page print."""
        page = pathlib.Path(f"tools/docs/{name}.md").read_text()
        # The service needs a server, and has a test of its own.
        page = page.partition("\n## A complete service\n")[0]
        examples = "".join(re.findall(r"^```python\n(.*?)^```", page, re.M | re.S))
        examples = examples.replace("10.0.0.7:7946", "127.0.0.1:0")
        examples = examples.replace("10.0.0.1:7946", self.agent.address)
        examples = examples.replace('key_file="key"', "key_file=None")
        said = self.run_here(
            *[sys.executable, "-B", "-c", STAND_INS + examples + ending],
            PYTHONPATH=os.path.abspath("tools/python"),
            CACHALOT_LIBRARY=os.environ["CACHALOT_LIBRARY"],
            HOME=pathlib.Path.home(),  # which has the agent's key
        )
        return " ".join(re.findall(r"^\W?(\w+)", said, re.M))

    def test_the_examples_of_the_guide_run(self):
        self.assertEqual(
            self.run_examples("guide-python", "unittest.main(defaultTest='ExportTest')"),
            "writing depositing scheduled",
        )

    def test_the_examples_of_the_reference_run(self):
        self.assertEqual(
            self.run_examples("python"),
            "wrote Holder granted value released wrote wrote sent LockState wrote wrote",
        )


class TestCluster(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(cachalot.testing.Cluster())

    def test_clusters_are_independent(self):
        with self.cluster.lock("k"), cachalot.testing.Cluster() as other:
            other.lock("k", wait=0).release()

    def statuses(self, *requests):
        replies = []
        agent = FakeAgent(Timers(), lambda _, reply: replies.append(reply))
        agent.send([{"id": 1, "route": route, "body": body} for route, body in requests])
        return [reply.status for reply in replies]

    def test_it_refuses_routes_and_fields_that_it_does_not_know(self):
        acquire = {"key": "k", "ttl": "1000ms", "idempotency_key": "1"}
        for request in [
            ("renew-shared", {}),
            ("acquire", acquire | {"background": True}),
            ("acquire", acquire | {"also": [{"key": "b", "ttl": "1000ms"}]}),
            ("events", {"key": "k", "cursor": "none"}),
        ]:
            with self.subTest(request):
                self.assertEqual(self.statuses(request), [400])

    def test_a_repeated_acquire_gets_its_grant(self):
        acquire = "acquire", {"key": "k", "ttl": "1000ms", "idempotency_key": "1"}
        self.assertEqual(self.statuses(acquire, acquire), [200, 200])

    def test_a_lost_lock_passes_on(self):
        held = self.cluster.lock("k", also="b")
        waiter = in_background(self.cluster.lock, "k")
        self.cluster.lose("b", "revoked")
        self.assertEqual(held.remaining, 0)
        self.assertRaises(cachalot.LockLost, held.set_value, "v")
        self.assertRaises(cachalot.LockLost, self.cluster.verify, "k", held.token)
        with waiter.result(PATIENCE_S) as successor:
            self.assertGreater(successor.token, held.token)
        self.assertRaisesRegex(cachalot.Error, "not held", self.cluster.lose, "k")

    def test_a_loss_fails_every_holder(self):
        def hold(action):
            with self.assertRaisesRegex(cachalot.LockLost, "expired"):
                with self.cluster.lock("k", mode="shared") as held:
                    action()
                    held.lost.wait(PATIENCE_S)

        entered = []
        other = in_background(hold, lambda: entered.append(True))
        await_true("the other holder", lambda: entered)
        hold(lambda: self.cluster.lose("k"))
        other.result(PATIENCE_S)

    def test_a_task_loses_its_leadership(self):
        async def main():
            async with cachalot.testing.Cluster() as cluster:
                election = cluster.election("boss")
                with self.assertRaisesRegex(cachalot.LockLost, "revoked"):
                    async with election.campaign(raise_on_loss=True) as held:
                        await election.proclaim(held, "here")
                        await cluster.verify(election.key, held.token)
                        cluster.lose(election.key, "revoked")
                        await asyncio.sleep(PATIENCE_S)
                self.assertIsNone(await election.leader())

        asyncio.run(main())


if __name__ == "__main__":
    unittest.main(verbosity=2)
