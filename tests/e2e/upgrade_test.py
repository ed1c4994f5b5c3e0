"""An upgrade, its rollback and its finalization, under running jobs. tests/upgrade.sh runs it."""

import concurrent.futures
import http.client
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import unittest

from tests.released.survey import PATIENCE_S, Agent, await_true, free_address, output_of, run

FORMER = os.environ["FORMER_PROGRAM"]
NEW = os.environ["NEW_PROGRAM"]
# Whether this checkout has a feature that the latest release lacks, and so must be finalized.
ADDS_FEATURES = False
NAMES = ["a", "b", "c"]
WEEK_MS = 7 * 24 * 3600 * 1000
# A round writes 3 MiB, and an agent compacts its log at 16 MiB.
WRITES_PER_ROUND = 256
ROUNDS_MAX = 40


def release_of(program):
    return output_of(program, "--version").split()[1]


def lacks_features(program):
    return ADDS_FEATURES and program == FORMER


def end(process):
    """Sends SIGTERM, as a service manager does, and returns the exit code."""
    process.terminate()
    try:
        return process.wait(PATIENCE_S)
    finally:
        process.kill()


class Host:
    """An agent's address and data directory, and the program that is installed there."""

    def __init__(self, folder, name, addresses):
        self.name = name
        self.data = folder / name
        self.socket = str(folder / f"{name}.sock")
        self.log = folder / f"{name}.log"
        self.arguments = ["agent", "--name", name, "--bind", addresses[name]]
        self.arguments += ["--join", ",".join(addresses.values()), "--founders", ",".join(NAMES)]
        self.arguments += ["--data-dir", self.data, "--key-file", folder / "key"]
        self.arguments += ["--socket", self.socket, "--await-init=false"]

    def start(self, program):
        self.program = program
        with open(self.log, "a") as log:
            print(f"--- {program}", file=log, flush=True)
            self.process = subprocess.Popen([program, *self.arguments], stdout=log, stderr=log)

    def kill(self):
        self.process.kill()
        self.process.wait(PATIENCE_S)

    def run(self, *arguments):
        if self.process.poll() is not None:
            raise ChildProcessError(f"{self.name} exited with {self.process.returncode}")
        return run(self.program, *arguments, "--agent", self.socket)

    def must(self, *arguments):
        result = self.run(*arguments)
        if result.returncode != 0:
            raise ChildProcessError(str(result))
        return result.stdout

    def ask(self, *arguments):
        return json.loads(self.must(*arguments, "--json"))

    def is_ready_voter(self):
        status = json.loads(self.run("status", "--json").stdout or "{}")
        return (
            status.get("ready")
            and status["role"] in ("leader", "voter")
            and status["survival"]["deaths"] == 1
        )

    def identity(self):
        status = self.ask("status")
        return status["cluster"], status["id"]

    def first_entry(self):
        """The index at which the saved log begins, or 0 if the agent is replacing the file."""
        dump = run(self.program, "journal", "dump", self.data, "--json").stdout
        return max([0, *(json.loads(line).get("first_entry", 0) for line in dump.splitlines())])

    def grow_log(self):
        key = f"filler/{self.name}"
        token = self.ask("lock", key, "--ttl", "10m", "--wait", "30s")["token"]
        body = json.dumps({"key": key, "token": token, "value": "x" * 4096})
        connection = http.client.HTTPConnection("localhost")
        connection.auto_open = False
        with socket.socket(socket.AF_UNIX) as connection.sock:
            connection.sock.settimeout(PATIENCE_S)
            connection.sock.connect(self.socket)
            for _ in range(WRITES_PER_ROUND):
                connection.request("POST", "/v1/value", body)
                connection.getresponse().read()
        self.must("release", key, "--token", token)


class UpgradeTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="upgrade.", dir="/tmp"))
        print(f"after a failure, logs and data remain in {self.folder}", flush=True)
        self.passed = False
        self.addCleanup(lambda: self.passed and shutil.rmtree(self.folder))
        self.values = {}
        self.last_token = 0
        self.jobs = {}

    def start_cluster(self):
        output_of(FORMER, "key", "generate", "--key-file", self.folder / "key")
        addresses = {name: free_address() for name in NAMES}
        self.hosts = [Host(self.folder, name, addresses) for name in NAMES]
        for host in self.hosts:
            host.start(FORMER)
            self.addCleanup(host.kill)
        self.await_voters()
        self.identities = [host.identity() for host in self.hosts]
        self.store_value(self.hosts[0])

    def await_voters(self):
        await_true("three ready voters", lambda: all(map(Host.is_ready_voter, self.hosts)))

    def store_value(self, host):
        key = f"stored/{len(self.values)}"
        token = host.ask("lock", key, "--ttl", "1m", "--wait", "30s")["token"]
        self.assertGreater(int(token), self.last_token)
        self.last_token = int(token)
        self.values[key] = f"written with {token}"
        host.must("value", key, "--token", token, "--set", self.values[key], "--stay")
        host.must("release", key, "--token", token)

    def start_job(self, name, arguments, script):
        agents = ",".join(host.socket for host in self.hosts)
        command = [FORMER, *arguments, "--agent", agents, "--owner", name, "--", "sh", "-c", script]
        with open(self.folder / f"{name}.log", "w") as log:
            self.jobs[name] = subprocess.Popen(
                command, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        self.addCleanup(end, self.jobs[name])

    def start_jobs(self):
        script = 'until [ -e finish ]; do echo "$CACHALOT_TOKEN" >> held; sleep 0.1; done'
        self.start_job("holder", ["run", "job"], script)
        self.await_new_line("held")
        script = 'echo "$CACHALOT_TOKEN" >> contended'
        self.start_job("contender", ["run", "job", "--wait", "1h"], script)
        for name in ["cron1", "cron2"]:
            script = 'echo "$CACHALOT_TICK $CACHALOT_TOKEN" >> ticks'
            self.start_job(name, ["cron", "tick", "@every 1s"], script)

    def lines(self, name):
        file = self.folder / name
        return file.read_text().split("\n")[:-1] if file.exists() else []

    def await_new_line(self, name):
        def has_grown():
            for job, process in self.jobs.items():
                self.assertIsNone(process.poll(), f"{job} exited: {self.lines(f'{job}.log')}")
            return len(self.lines(name)) > before

        before = len(self.lines(name))
        await_true(f"a new line in `{name}`", has_grown)

    def check_jobs(self, host):
        self.await_new_line("held")
        self.await_new_line("ticks")
        self.assertFalse(self.lines("contended"), "the contender ran beside the holder")
        host.must("verify", "job", "--token", self.lines("held")[-1])
        await_true("the contender's wait", lambda: "contender" in host.run("why", "job").stdout)
        ticks, tokens = zip(*(line.rsplit(" ", 1) for line in self.lines("ticks")))
        self.assertEqual(list(ticks), sorted(set(ticks)), "a tick repeated")
        self.assertEqual(len(set(tokens)), 1, "the cron job lost its lock")

    def check(self, host, step):
        """What must hold after every step. `host` leads, so that its own table answers."""
        self.await_voters()
        self.assertEqual([each.identity() for each in self.hosts], self.identities)

        def leads():
            host.run("transfer-leader", host.name)
            return host.ask("status")["role"] == "leader"

        await_true(f"the leadership of {host.name}", leads)
        self.store_value(host)
        self.assert_values(host)
        self.check_jobs(host)
        print(f"ok: {step}", flush=True)

    def assert_values(self, agent):
        found = {key: agent.ask("value", key).get("value") for key in self.values}
        self.assertEqual(found, self.values)

    def install(self, host, program):
        self.assertEqual(end(host.process), 0)
        host.start(program)
        self.check(host, f"{host.name} runs {release_of(program)}")

    def await_state(self, *states):
        """Returns what each upgraded agent reports, once all of them are in one of `states`."""

        def agree():
            reports[:] = [host.ask("status")["upgrade"] for host in upgraded]
            return all(
                report["state"] in states and sorted(report["waits_for"]) == older
                for report in reports
            )

        reports = []
        upgraded = [host for host in self.hosts if host.program == NEW]
        older = [host.name for host in self.hosts if lacks_features(host.program)]
        try:
            await_true(f"the state {' or '.join(states)}, waiting for {older}", agree)
        except TimeoutError as error:
            self.fail(f"{error}: {reports}")
        for report in reports:
            self.assertEqual(not report["pending"], report["state"] == "final", report)
        return reports

    def check_releases(self, host):
        def releases():
            return {each["name"]: each["release"] for each in host.ask("members")["members"]}

        release = release_of(NEW)
        self.assertEqual(host.ask("status")["release"], release)
        expected = {each.name: release_of(each.program) for each in self.hosts}
        await_true(f"the releases {expected}", lambda: releases() == expected)

    def upgrade(self):
        for host in self.hosts:
            self.install(host, NEW)
            self.check_releases(host)
            if not lacks_features(FORMER):
                self.await_state("final")
            elif host is not self.hosts[-1]:
                self.await_state("mixed")
                result = host.run("upgrade", "finalize", "--yes")
                self.assertEqual(result.returncode, 1, result)

    def compact(self):
        """Makes each journal begin with a snapshot that the running program took."""
        commit = max(host.ask("status")["commit"] for host in self.hosts)
        with concurrent.futures.ThreadPoolExecutor(len(self.hosts)) as pool:
            for _ in range(ROUNDS_MAX):
                list(pool.map(Host.grow_log, self.hosts))
                firsts = [host.first_entry() for host in self.hosts]
                if min(firsts) > commit + 1:
                    break
            else:
                self.fail(f"the logs begin at {firsts}, and were not compacted beyond {commit}")
        self.check(self.hosts[0], f"the logs are compacted, and begin at {firsts}")

    def hold(self):
        for report in self.await_state("pending"):
            self.assertTrue(0 < report["finalizes_in_ms"] <= WEEK_MS, report)
        self.hosts[1].must("upgrade", "hold")
        for report in self.await_state("held"):
            self.assertIsNone(report["finalizes_in_ms"])
        self.check(self.hosts[0], "the upgrade is held")

    def restore_with_former(self):
        backup, data = self.folder / "backup", self.folder / "restored"
        self.hosts[0].must("snapshot", "save", backup)
        output_of(FORMER, "snapshot", "restore", backup, data)
        with Agent(FORMER, self.folder, "restored", "--data-dir", data) as agent:
            await_true(
                "the end of the quarantine",
                lambda: agent.run("end-quarantine", "--yes").returncode == 0,
            )
            agent.await_grants()
            self.assert_values(agent)
            self.assertGreater(int(agent.ask("try", "new")["token"]), self.last_token)
        print("ok: the former release restores a new backup", flush=True)

    def finalize(self):
        self.hosts[0].must("upgrade", "finalise", "--yes")  # either spelling
        self.await_state("final")
        self.check(self.hosts[0], "the upgrade is final")

    def check_rollback_is_refused(self, host):
        self.assertEqual(end(host.process), 0)
        # An agent that accepts the directory runs until the timeout. A crash gives a negative code.
        result = run(FORMER, *host.arguments)
        self.assertGreater(result.returncode, 0, result)
        self.assertIn("start the newer release", result.stdout + result.stderr)
        output_of(NEW, "journal", "verify", host.data)
        host.start(NEW)
        self.check(host, "the former release refuses the directory, and the new one resumes")
        self.await_state("final")

    def finish_jobs(self):
        (self.folder / "finish").touch()
        for name in ["holder", "contender"]:
            self.assertEqual(self.jobs[name].wait(PATIENCE_S), 0, self.lines(f"{name}.log"))
        (token,) = self.lines("contended")
        self.assertGreater(int(token), self.last_token)

    def test_an_upgrade_can_be_rolled_back_until_new_features_are_enabled(self):
        self.start_cluster()
        self.start_jobs()
        self.check(self.hosts[0], f"jobs run on {release_of(FORMER)}")
        self.upgrade()
        self.compact()
        if lacks_features(FORMER):
            self.hold()
        self.restore_with_former()
        for host in self.hosts:
            self.install(host, FORMER)
        self.upgrade()
        if lacks_features(FORMER):
            self.await_state("held")
            self.finalize()
            self.check_rollback_is_refused(self.hosts[1])
        else:
            # The command has nothing to enable, so it does not end the rollback.
            self.finalize()
            self.install(self.hosts[1], FORMER)
        self.finish_jobs()
        self.passed = True


if __name__ == "__main__":
    unittest.main()
