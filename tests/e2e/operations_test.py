#!/usr/bin/env python3
"""An agent among the habits of operators: cleaners, limits, volumes and certificates."""

import os
import pathlib
import pwd
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.getcwd())

from tests.released.survey import (  # noqa: E402
    PATIENCE_S,
    Agent,
    await_true,
    free_address,
    output_of,
    run,
)
from tests.runner.needs import skip_without  # noqa: E402

PROGRAM = os.path.abspath("tools/cachalot")
# For `openssl ca`, which can issue a certificate that lasts seconds.
SHORT_LIVED = """
[ca]
default_ca = own
[own]
certificate = {folder}/ca.pem
private_key = {folder}/ca.key
database = {folder}/index
serial = {folder}/serial
new_certs_dir = {folder}
default_md = default
policy = names
x509_extensions = client
[names]
commonName = supplied
[client]
extendedKeyUsage = clientAuth
"""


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

    def spawn(self, *command, **options):
        process = self.enterContext(subprocess.Popen(command, text=True, **options))
        self.addCleanup(process.kill)
        return process

    def test_every_list_names_the_client_and_its_age(self):
        agent = self.start("--state-dir", self.data)
        holder = self.spawn(*agent.command("run", "k", "--", "cat"), stdin=subprocess.PIPE)
        await_true("the holder", lambda: agent.ask("locks")["locks"])
        waiter = self.spawn(*agent.command("lock", "k"))
        await_true("the waiter", lambda: agent.ask("why", "k")["locks"][0]["waiters"])
        here = f"{pwd.getpwuid(os.geteuid()).pw_name}@{os.uname().nodename}"
        holds, waits = (f"{here} pid {each.pid} (cachalot)" for each in (holder, waiter))
        queue = agent.ask("locks", "--waiters", "k")
        self.assertEqual((queue["lock"]["client"], queue["waiters"][0]["client"]), (holds, waits))
        self.assertGreater(queue["lock"]["held_ms"], queue["waiters"][0]["waited_ms"])
        for words, client in (
            (["locks"], holds),
            (["top"], holds),
            (["why", "k"], holds),
            (["why", "k"], waits),
            (["locks", "--waiters", "k"], waits),
        ):
            self.assertIn(f"{client} for ", output_of(PROGRAM, *words, "--agent", agent.socket))

    def test_each_request_counts_by_its_own_number_of_permits(self):
        agent = self.start("--state-dir", self.data)
        token = agent.ask("try", "pool", "--permits", "3")["token"]
        self.assertEqual(agent.run("run", "pool", "--permits=4", "--", "true").returncode, 0)
        new = self.spawn(*agent.command("run", "pool", "--permits=1", "--wait=1m", "--", "true"))
        await_true("the waiter", lambda: agent.ask("why", "pool")["locks"][0]["waiters"])
        agent.run("release", "pool", "--token", token)
        self.assertEqual(new.wait(PATIENCE_S), 0)

    def test_a_backup_restores_values_once_and_before_any_client(self):
        agent = self.start("--state-dir", self.data)
        self.store(agent, "kept")
        script = '"$0" value "$CACHALOT_KEY" --set "$1" --stay'
        agent.run("run", "item", "--", "sh", "-c", script, PROGRAM, "work")
        agent.run("value", "passing", "--set=x", "--token", agent.ask("try", "passing")["token"])
        backup = self.folder / "backup"
        self.assertIn("values saved: 2\n", agent.run("snapshot", "save", backup).stdout)
        agent.__exit__()
        first, late = self.folder / "first", self.folder / "late"
        for directory in (first, late):
            output_of(PROGRAM, "snapshot", "restore", backup, directory)

        agent = self.enterContext(Agent(PROGRAM, self.folder, "n1", "--data-dir", first))
        await_true("the quarantine", lambda: agent.run("end-quarantine", "--yes").returncode == 0)
        read = agent.run("run", "item", "--wait", "1m", "--", PROGRAM, "value", "item")
        self.assertEqual(read.stdout, "work", read.stderr)
        self.assertEqual(agent.ask("value", "k")["value"], "kept")
        self.assertEqual(agent.ask("value", "passing")["value"], "")
        await_true("the removal", lambda: not (first / "values").exists())

        agent.run("run", "item", "--", "sh", "-c", script, PROGRAM, "")
        other = self.enterContext(Agent(PROGRAM, self.folder, "n2", "--data-dir", late, join=agent))
        other.await_grants()
        self.assertEqual(other.ask("value", "item")["value"], "")
        await_true("the removal", lambda: not (late / "values").exists())

    def save_backup(self):
        agent = self.start("--state-dir", self.data)
        self.store(agent, "kept")
        agent.run("snapshot", "save", self.folder / "backup").check_returncode()
        return self.folder / "backup"

    def test_restored_files_belong_to_the_owner_of_the_directory(self):
        self.check_restore_for(os.geteuid(), os.getegid())

    def test_root_gives_restored_files_to_another_user(self):
        skip_without(self, "another-user")
        self.check_restore_for(65534, 65534)

    def check_restore_for(self, user, group):
        backup, target = self.save_backup(), self.folder / "target"
        target.mkdir(0o700)
        os.chown(target, user, group)

        def owners():
            found = [path.stat() for path in [target, *target.iterdir()]]
            return {(each.st_uid, each.st_gid) for each in found}

        before = owners()
        failed = run(PROGRAM, "snapshot", "restore", self.folder / "missing", target)
        self.assertEqual(failed.returncode, 2, failed.stderr)
        self.assertEqual(owners(), before)

        result = run(PROGRAM, "snapshot", "restore", backup, target)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertTrue((target / "memory").exists() and (target / "values").exists())
        self.assertEqual(owners(), before)
        self.assertEqual("chown" in result.stderr, target.stat().st_uid == 0, result.stderr)

    def test_a_restore_by_root_names_the_directory_to_give_to_the_agent(self):
        result = run(PROGRAM, "snapshot", "restore", self.save_backup(), self.folder / "new/7946")
        self.assertEqual(result.returncode, 0, result.stderr)
        if os.geteuid() == 0:
            self.assertIn(f"chown -R USER: {self.folder}/new\n", result.stderr)
        else:
            self.assertEqual(result.stderr, "")

    def test_jobs_and_waiters_outlive_a_certificate_that_was_renewed(self):
        for words in (["ca"], ["node", "n1"]):
            output_of(PROGRAM, "cert", *words, "--dir", self.folder)

        def files(name):
            cert, key = self.folder / f"{name}.pem", self.folder / f"{name}.key"
            return ["--cert", cert, "--key", key, "--ca", self.folder / "ca.pem"]

        def issue(name, seconds):
            config = self.folder / "ca.cnf"
            config.write_text(SHORT_LIVED.format(folder=self.folder))
            (self.folder / "index").write_text("")
            end = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + seconds))
            output_of(
                *"openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes".split(),
                *("-subj", f"/CN={name}", "-keyout", files(name)[3], "-out", self.folder / "csr"),
            )
            output_of(
                *("openssl", "ca", "-batch", "-rand_serial", "-config", config, "-enddate", end),
                *("-in", self.folder / "csr", "-out", files(name)[1]),
            )

        clients = free_address()
        flags = ["--state-dir", self.data, "--clients", clients, *files("n1")]
        agent = self.enterContext(Agent(PROGRAM, self.folder, "n1", *flags))
        agent.await_grants()

        def job(key, name):
            command = [PROGRAM, "run", key, "--wait=1m", "--agent", clients, *files(name)]
            return self.spawn(*command, "--", "cat", stdin=subprocess.PIPE)

        def lock(key):
            return agent.ask("why", key)["locks"][0]

        # The certificates must last until all three jobs have connected.
        seconds = 20 if "CACHALOT_SANITIZED" in os.environ else 5
        issue("web", seconds)
        issue("stale", seconds)
        holder, stale = job("k", "web"), job("other", "stale")
        await_true("the holders", lambda: lock("k")["holders"] and lock("other")["holders"])
        self.assertIn("certificate web at 127.0.0.1", lock("k")["holders"][0]["client"])
        token = lock("k")["holders"][0]["token"]
        waiter = job("k", "web")
        await_true("the waiter", lambda: lock("k")["waiters"])
        issue("web", 3600)

        self.assertNotEqual(stale.wait(PATIENCE_S), 0)
        await_true("the end of the stale lock", lambda: not lock("other")["holders"])
        self.assertEqual(lock("k")["holders"][0]["token"], token)
        for each in (holder, waiter):
            each.stdin.close()
            self.assertEqual(each.wait(PATIENCE_S), 0)
        self.assertNotIn("lost", [event["event"] for event in lock("k")["events"]])

    def test_a_revocation_applies_while_the_access_file_keeps_changing(self):
        for words in (["ca"], ["node", "n1"], ["client", "web"]):
            output_of(PROGRAM, "cert", *words, "--dir", self.folder)
        access, clients = self.folder / "access", free_address()
        access.write_text(f"cert:web read *\nuser:{os.geteuid()} acquire,administer *\n")

        def files(name):
            cert, key = self.folder / f"{name}.pem", self.folder / f"{name}.key"
            return ["--cert", cert, "--key", key, "--ca", self.folder / "ca.pem"]

        def is_refused():
            access.touch()
            command = [PROGRAM, "locks", "--agent", clients, "--timeout=1s", *files("web")]
            return run(*command).returncode != 0

        flags = ["--clients", clients, "--access-file", access, "--crl", self.folder / "crl.pem"]
        self.start("--state-dir", self.data, *flags, *files("n1"))
        await_true("the first request", lambda: not is_refused())
        output_of(PROGRAM, "cert", "revoke", "web", "--dir", self.folder)
        await_true("the revocation", is_refused)
        await_true("the warning", lambda: access.touch() or "keep changing" in self.log())

    def test_a_founder_that_declines_to_vote_is_refused_by_print_config(self):
        flags = ["--name", "a", "--founders", "a,b,c", "--vote", "never", "--print-config"]
        refusal = run(PROGRAM, "agent", "--bind", free_address(), *flags).stderr
        self.assertIn('vote must not be "never"', refusal)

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
        await_true("three voters", lambda: "tolerates 1 more" in run(*status).stdout)

    def test_status_names_the_missing_founders(self):
        seed = self.start("--state-dir", self.data)
        seed.__exit__()
        flags = ["--founders", "a,b,c", "--state-dir", self.folder / "b"]
        agent = self.enterContext(Agent(PROGRAM, self.folder, "b", *flags, join=seed))
        await_true("the problem", lambda: "missing: a, c" in agent.run("status").stdout)


if __name__ == "__main__":
    unittest.main()
