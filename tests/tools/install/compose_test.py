#!/usr/bin/env python3
"""Runs the services of compose.yaml as processes, with folders for volumes and ports of loopback.

It needs no container engine, and therefore does not test the image.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import yaml

sys.path.insert(0, os.getcwd())

from tests.released.survey import PATIENCE_S, await_true, free_address  # noqa: E402

PROGRAM = pathlib.Path(os.environ.get("CACHALOT_PROGRAM", "tools/cachalot")).absolute()
COMPOSE = yaml.safe_load(pathlib.Path("tools/install/compose.yaml").read_text())
SERVICES = COMPOSE["services"]
AGENTS = ["lock1", "lock2", "lock3"]
IMAGE = json.loads(pathlib.Path("tools/release/image_config.json").read_text())
ENTRYPOINT = IMAGE["Entrypoint"]
# The agents use neither the search path, nor the folder and the second socket of --dev.
IMAGE_VARIABLES = dict(each.split(",")[0].split("=") for each in IMAGE["Env"] if "AGENT" in each)


class ComposeTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(tempfile.mkdtemp(dir="/tmp"))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        for volume in COMPOSE["volumes"]:
            (self.folder / volume).mkdir(mode=0o700)
        self.addresses = {}

    def address(self, service, port):
        while (service, port) not in self.addresses:
            if (address := free_address()) not in self.addresses.values():
                self.addresses[service, port] = address
        return self.addresses[service, port]

    def translate(self, service, word):
        for mount in SERVICES[service]["volumes"]:
            volume, target = mount.split(":")[:2]
            word = word.replace(target, str(self.folder / volume))
        self.assertNotRegex(word.replace(str(self.folder), "."), "(^|=)/", "outside the volumes")
        return re.sub(r"(\w*):(\d+)", lambda m: self.address(m[1] or service, m[2]), word)

    def start(self, service, words=None):
        """Starts the service, or other words as `docker compose exec` would."""
        settings = SERVICES[service]
        variables = settings.get("environment", {})
        if service in AGENTS:
            variables = {**IMAGE_VARIABLES, **variables}
        variables = {name: self.translate(service, value) for name, value in variables.items()}
        words = words or settings.get("entrypoint", ENTRYPOINT) + settings["command"]
        process = subprocess.Popen(
            [self.translate(service, word) for word in words],
            cwd=self.translate(service, settings.get("working_dir", str(self.folder))),
            env={"PATH": f"{PROGRAM.parent}:/usr/bin:/bin", **variables},
        )
        self.addCleanup(process.wait, PATIENCE_S)
        self.addCleanup(process.kill)
        return process

    def succeeds(self, service, words=None):
        return self.start(service, words).wait(PATIENCE_S) == 0

    def is_healthy(self, agent):
        return self.succeeds(agent, SERVICES[agent]["healthcheck"]["test"][1:])

    def up(self, is_first=False):
        self.assertTrue(self.succeeds("certificates"))
        processes = [self.start(agent) for agent in AGENTS]
        if is_first:
            await_true("the order", lambda: self.succeeds("lock1", ["cachalot", "init"]))
        for agent in AGENTS:
            await_true(f"{agent} to be healthy", lambda: self.is_healthy(agent))
        return processes

    def from_the_host(self, agent, command, *words):
        (published,) = SERVICES[agent]["ports"]
        flags = ["--agent", self.address(agent, published.rpartition(":")[2])]
        flags += ["--cert", self.folder / "pki/client"]
        words = [PROGRAM, command, *flags, *words]
        return subprocess.check_output(words, text=True, timeout=PATIENCE_S)

    def test_the_cluster_grants_locks_and_keeps_values_in_its_volumes(self):
        processes = self.up(is_first=True)
        self.assertTrue(self.succeeds("lock2", ["cachalot", "run", "job", "--", "true"]))
        write = [PROGRAM, "value", "job", "--set", "kept", "--stay"]
        self.from_the_host("lock1", "run", "job", "--", *write)
        for process in processes:
            process.terminate()
        for process in processes:
            self.assertEqual(process.wait(PATIENCE_S), 0)
        self.assertFalse(self.is_healthy("lock1"))
        self.up()
        for agent in AGENTS:
            self.assertEqual(self.from_the_host(agent, "value", "job"), "kept")

    def test_neither_the_agents_nor_the_client_get_the_key_of_the_authority(self):
        self.assertTrue(self.succeeds("certificates"))
        keys = {str(path.relative_to(self.folder)) for path in self.folder.rglob("*.key")}
        issued = {f"pki/{name}.key" for name in [*AGENTS, "client", "client/client"]}
        self.assertEqual(keys - issued, {"authority/ca.key"})
        for agent in AGENTS:
            self.assertNotIn("authority", str(SERVICES[agent]["volumes"]))

    def test_the_image_gives_each_mount_point_to_its_user(self):
        folders = re.search(r"own=\((.*)\)", pathlib.Path("tools/release/image.sh").read_text())[1]
        for service in SERVICES.values():
            for mount in service["volumes"]:
                self.assertIn(mount.split(":")[1][1:], folders.split())


if __name__ == "__main__":
    unittest.main()
