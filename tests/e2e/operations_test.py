#!/usr/bin/python3
"""An agent among the habits of operators: cleaners, limits, volumes and certificates."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.getcwd())

from tests.released.survey import Agent, await_true, free_address, output_of, run  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")


class OperationsTest(unittest.TestCase):
    def setUp(self):
        # The path of a socket must be short.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.data = self.folder / "data"

    def start(self, *flags, name="n1", program=PROGRAM):
        agent = self.enterContext(Agent(program, self.folder, name, "--session-ttl", "1s", *flags))
        agent.await_grants()
        return agent

    def log(self):
        return (self.folder / "n1.log").read_text()

    def store(self, agent, value):
        result = agent.run("run", "k", "--", PROGRAM, "value", "k", "--set", value, "--stay")
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_a_value_survives_the_removal_of_the_files_that_it_is_written_to(self):
        removals = {
            "journal": lambda: [file.unlink() for file in self.data.glob("journal.*")],
            "files": lambda: [file.unlink() for file in self.data.iterdir()],
            "directory": lambda: shutil.rmtree(self.data),
        }
        agent = self.start("--data-dir", self.data)
        for name, remove in removals.items():
            remove()
            self.store(agent, name)
            await_true("the report", lambda: "files_restored" in self.log())
            agent.__exit__()
            agent = self.start("--data-dir", self.data)
            self.assertEqual(agent.ask("value", "k")["value"], name)

    def test_an_idle_agent_restores_its_state_and_its_socket(self):
        agent = self.start("--state-dir", self.data)
        shutil.rmtree(self.data)
        os.unlink(agent.socket)
        await_true("the state", (self.data / "memory").exists)
        agent.await_grants()

    def test_a_full_agent_says_so_and_stays_healthy(self):
        limited = self.folder / "limited"
        limited.write_text(f'#!/bin/sh\nulimit -n 64\nexec {PROGRAM} "$@"\n')
        limited.chmod(0o700)
        agent = self.start("--state-dir", self.data, program=limited)
        agent.program = PROGRAM
        agent.run("try", "k", "--ttl", "1h")
        waiters = [
            subprocess.Popen(agent.command("lock", "k"), stdout=subprocess.DEVNULL)
            for _ in range(16)
        ]

        def says_full(*command):
            # A connection that has not spoken yet may be closed for another one.
            for place, waiter in enumerate(waiters):
                if waiter.poll() is not None:
                    waiters[place] = subprocess.Popen(waiter.args, stdout=subprocess.DEVNULL)
            return "is full" in agent.run(*command).stdout

        self.addCleanup(lambda: [(waiter.kill(), waiter.wait()) for waiter in waiters])
        await_true("a refusal", lambda: says_full("try", "other"))
        await_true("the problem", lambda: says_full("status"))
        await_true("the log", lambda: "descriptors_short" in self.log())

    def test_top_counts_a_queue_once_and_folds_writes(self):
        agent = self.start("--state-dir", self.data)
        for value in "abc":
            self.store(agent, value)
        for owner in "ab":
            agent.run("try", "shared", "--mode", "shared", "--owner", owner, "--ttl", "1h")
        waiter = self.enterContext(subprocess.Popen(agent.command("lock", "shared")))
        self.addCleanup(waiter.kill)
        await_true("the waiter", lambda: agent.ask("why", "shared")["locks"][0]["waiters"])
        lines = output_of(PROGRAM, "top", "--agent", agent.socket).splitlines()
        counts = [line.split()[1] for line in lines if line.startswith("shared ")]
        self.assertEqual((len(counts), counts.count("1")), (2, 1), lines)
        self.assertEqual(sum("value-set" in line for line in lines), 1, lines)

    def test_a_directory_is_private_again_after_fsgroup_has_opened_it(self):
        self.start("--data-dir", self.data).__exit__()
        self.data.chmod(0o2770)
        self.start("--data-dir", self.data)
        self.assertEqual(self.data.stat().st_mode & 0o777, 0o700)

    def test_a_certificate_may_have_its_name_as_a_dns_name(self):
        output_of(PROGRAM, "cert", "ca", "--dir", self.folder)
        ca, key, cert = (self.folder / name for name in ("ca.pem", "n1.key", "n1.pem"))
        output_of(
            *"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes".split(),
            *"-subj /O=example -addext subjectAltName=IP:10.0.0.1,DNS:n1,DNS:locks".split(),
            *"-addext extendedKeyUsage=serverAuth,clientAuth".split(),
            *("-CA", ca, "-CAkey", self.folder / "ca.key", "-keyout", key, "-out", cert),
        )
        self.start("--state-dir", self.data, "--cert", cert, "--key", key, "--ca", ca)

    def test_a_revocation_list_has_its_number_and_its_authority(self):
        for words in (["ca"], ["client", "web"], ["revoke", "web"]):
            output_of(PROGRAM, "cert", *words, "--dir", self.folder)
        text = output_of("openssl", "crl", "-noout", "-text", "-in", self.folder / "crl.pem")
        self.assertRegex(text, r"CRL Number: *\n *2\n")
        self.assertIn("Authority Key Identifier", text)

    def test_bootstrap_expect_works_if_the_seeds_name_the_founders(self):
        addresses = [free_address() for _ in range(3)]

        def command(place, seeds):
            return [
                *(PROGRAM, "agent", "--bind", addresses[place], "--join", ",".join(seeds)),
                *("--bootstrap-expect", "3", "--state-dir", self.folder / str(place)),
                *("--socket", self.folder / f"{place}.sock"),
            ]

        self.assertIn("--founders", run(*command(0, addresses[:2])).stderr)
        for place in range(3):
            agent = subprocess.Popen(command(place, addresses), stdout=subprocess.DEVNULL)
            self.enterContext(agent)
            self.addCleanup(agent.kill)
        status = [PROGRAM, "status", "--agent", self.folder / "0.sock"]
        await_true("three voters", lambda: "survives 1 more" in run(*status).stdout)

    def test_status_names_the_missing_founders(self):
        seed = self.start("--state-dir", self.data)
        seed.__exit__()
        flags = ["--founders", "a,b,c", "--state-dir", self.folder / "b"]
        agent = self.enterContext(Agent(PROGRAM, self.folder, "b", *flags, join=seed))
        await_true("the problem", lambda: "missing: a, c" in agent.run("status").stdout)


if __name__ == "__main__":
    unittest.main()
