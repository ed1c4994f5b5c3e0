"""The programs in $ARM64 under qemu-user, beside those in $NATIVE. tests/arm64.sh runs it."""

import concurrent.futures
import os
import pathlib
import shlex
import subprocess
import tempfile
import unittest

from tests.released.survey import Agent, await_true

QEMU = ["qemu-aarch64", "-L", "/usr/aarch64-linux-gnu"]
NATIVE = pathlib.Path(os.environ["NATIVE"])
ARM64 = pathlib.Path(os.environ["ARM64"])
SEEDS = range(1, 21)


def summary_of(simulator, seed):
    output = subprocess.check_output([*simulator, f"--seed={seed}"], text=True, timeout=1800)
    (line,) = [line for line in output.splitlines() if " hash " in line]
    return line


class Arm64Test(unittest.TestCase):
    def test_a_seed_gives_the_same_run(self):
        def both(seed):
            simulators = [[NATIVE / "simulate"], [*QEMU, ARM64 / "simulate"]]
            return [summary_of(simulator, seed) for simulator in simulators]

        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            for seed, (native, emulated) in zip(SEEDS, pool.map(both, SEEDS)):
                with self.subTest(seed=seed):
                    self.assertEqual(emulated, native)

    def test_one_cluster_has_members_of_both(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        emulated = folder / "cachalot"
        emulated.write_text(f'#!/bin/sh\nexec {shlex.join([*QEMU, f"{ARM64}/cachalot"])} "$@"\n')
        emulated.chmod(0o700)
        native = NATIVE / "cachalot"
        subprocess.check_call([native, "key", "generate", "--key-file", folder / "key"])

        def start(program, name, data, join=None):
            flags = ["--data-dir", folder / data, "--key-file", folder / "key"]
            agent = self.enterContext(Agent(program, folder, name, *flags, join=join))
            agent.await_grants()
            return agent

        def roles():
            return {each["name"]: each["role"] for each in x86.ask("members").get("members", [])}

        x86 = start(native, "x86", "1")
        arm = start(emulated, "arm", "2", x86)
        third = start(native, "third", "3", x86)
        await_true("three votes", lambda: sorted(roles().values()) == ["leader", "voter", "voter"])
        key = "schl\u00fcssel"
        token = arm.ask("try", key, "--ttl", "1h")["token"]
        arm.ask("value", key, "--token", token, "--set", "\u00ff", "--stay")
        self.assertEqual(x86.run("try", key).returncode, 1)
        x86.ask("transfer-leader", "arm")
        self.assertEqual(roles()["arm"], "leader")
        self.assertEqual(x86.ask("value", key)["value"], "\u00ff")

        # Each architecture reads the other's journal.
        third.__exit__()
        third = start(emulated, "third", "3", x86)
        self.assertIn("resuming as", (folder / "third.log").read_text())
        self.assertEqual(third.ask("locks", "--local", "--prefix", key)["locks"][0]["token"], token)
        self.assertEqual(arm.run("release", key, "--token", token).returncode, 0)
        self.assertGreater(int(x86.ask("try", key)["token"]), int(token))
        self.assertEqual(subprocess.call([native, "journal", "verify", folder / "2"]), 0)


if __name__ == "__main__":
    unittest.main()
