"""Writes the archives of stored data. See README.md."""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tarfile
import tempfile

from tests.released import survey

# Ahead of the clock until 2065. An agent adds the stored lead to its clock, so a much higher token
# would reach the limit of tokens sooner than that.
RAISED_TOKEN = 3 * 10**18

DETACH = """
with cachalot.connect(sys.argv[1]) as cluster:
    print(cluster.lock("detached").detach(ttl=600))
"""

# It exits without leaving, so the lock stays cached in the table.
CACHE = """
member = cachalot.Member("127.0.0.1:0", seeds=[sys.argv[1]], vote="never", session_ttl=3)
for _ in range(3):
    with member.lock("cached", cache=True) as held:
        token = held.token
print(token, flush=True)
os._exit(0)
"""


def run_python(prefix, program, argument):
    """Runs `program` with the package of the installation, and returns what it prints."""
    variables = {
        "PYTHONPATH": prefix / "lib/python3/dist-packages",
        "CACHALOT_LIBRARY": prefix / "lib/libcachalot.so.0",
    }
    command = [sys.executable, "-Bc", f"import cachalot, os, sys{program}", argument]
    return subprocess.check_output(
        command, env=os.environ | variables, text=True, timeout=survey.PATIENCE_S
    ).strip()


def take_locks(agent):
    """Stores a value and takes a lock of each mode. Returns the last token."""
    token = agent.ask("try", "kept", "--ttl", "1h", "--owner", "job")["token"]
    agent.ask("value", "kept", "--token", token, "--set", "stored text", "--stay")
    agent.ask("try", "shared", "--ttl", "1h", "--mode", "shared", "--also", "other")
    return agent.ask("try", "permits", "--ttl", "1h", "--permits", "3")["token"]


def run_a_job(agent):
    """Returns the job's history, which has a failed run."""
    cron = [agent.program, "cron", "report", "@every 1s", "--agent", agent.socket, "--", "false"]
    with subprocess.Popen(cron, stderr=subprocess.DEVNULL) as runner:
        try:
            survey.await_true(
                "a run", lambda: any(job["failures"] for job in agent.ask("jobs")["jobs"])
            )
        finally:
            runner.terminate()
    return agent.ask("jobs", "history", "report")["jobs"][0]["history"]


@contextlib.contextmanager
def new_archive(program, path):
    """Yields a folder to fill and the results to expect of it, and then packs both."""
    with tempfile.TemporaryDirectory() as name:
        stored, expected = pathlib.Path(name, "stored"), {}
        stored.mkdir()
        yield stored, expected
        dump = survey.output_of(program, "journal", "dump", stored / "data", "--json")
        expected["journal"] = [json.loads(line) for line in dump.splitlines()]
        restore = ["snapshot", "restore", stored / "backup", stored.parent / "new"]
        expected["restored_above"] = survey.output_of(program, *restore).split()[-1]
        (stored / "expected.json").write_text(json.dumps(expected, indent=1))
        with tarfile.open(path, "w:xz") as archive:
            archive.add(stored, ".")


@contextlib.contextmanager
def serving(program, stored, kind):
    flags = [f"--{kind}-dir", stored / kind, "--session-ttl", "1s"]
    with survey.Agent(program, stored.parent, kind, *flags) as agent:
        agent.await_grants()
        yield agent


def summary(agent, last_token):
    return {"cluster": agent.ask("status")["cluster"], "last_token": last_token}


def record_new_cluster(prefix, path, raises_tokens):
    """A data directory and a state directory of agents that were killed, and a backup."""
    program = prefix / "bin/cachalot"
    with new_archive(program, path) as (stored, expected):
        for kind in ["data", "state"]:
            with serving(program, stored, kind) as agent:
                if raises_tokens:
                    agent.run("raise-tokens", str(RAISED_TOKEN)).check_returncode()
                    survey.await_true(
                        "a state file with the tokens' lead",
                        lambda: survey.file_format(stored / kind / "memory") >= 5,
                    )
                expected[kind] = summary(agent, take_locks(agent))
                if kind == "data":
                    expected["history"] = run_a_job(agent)
                    expected["ticket"] = run_python(prefix, DETACH, agent.socket)
                    expected["cached_token"] = run_python(prefix, CACHE, agent.address)
                    agent.run("snapshot", "save", stored / "backup").check_returncode()


def record_held_upgrade(prefix, path, oldest):
    """The directories of the archive `oldest`, continued under an upgrade that is held."""
    program = prefix / "bin/cachalot"
    with new_archive(program, path) as (stored, expected):
        survey.unpack(oldest, stored)
        (stored / "backup").unlink()
        for kind in ["data", "state"]:
            with serving(program, stored, kind) as agent:
                if kind == "data":
                    agent.run("upgrade", "hold").check_returncode()
                    expected["pending"] = agent.ask("status")["upgrade"]["pending"]
                    expected["history"] = run_a_job(agent)
                    agent.run("snapshot", "save", stored / "backup").check_returncode()
                expected[kind] = summary(agent, agent.ask("try", "later", "--ttl", "1h")["token"])


def record(prefix, folder, version):
    record_new_cluster(prefix, folder / f"{version}.tar.xz", raises_tokens=False)
    record_new_cluster(prefix, folder / f"{version}-raised.tar.xz", raises_tokens=True)
    record_held_upgrade(prefix, folder / f"{version}-held.tar.xz", folder / "0.9.0.tar.xz")
