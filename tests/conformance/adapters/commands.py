"""The adapter of the commands: a lock is a job of `cachalot run`. Its argument is the program."""

import ctypes
import json
import os
import select
import signal
import subprocess
import sys

from tests.conformance.adapters.serving import serve

PROGRAM = sys.argv[1]
# It works until it reads a line, whatever it is told, and outlives the adapter for a moment.
JOB = """trap 'echo stop' TERM; echo "$CACHALOT_TOKEN $$"; read -r _ || read -r _ || sleep 5"""
# So the death of the adapter is that of `run`. Only the main thread may start it.
DIES_WITH_US = ["setpriv", "--pdeathsig=KILL"]
OUTCOMES = {1: "held", 3: "not-held", 5: "unknown", 76: "not-held"}
OUTCOMES[128 + signal.SIGTERM] = "cancelled"
SYS_PIDFD_OPEN = 434


class Failure(Exception):
    pass


def start(*words, launcher=()):
    pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
    return subprocess.Popen([*launcher, PROGRAM, *map(str, words)], text=True, **pipes)


def finish(process, outcomes=OUTCOMES):
    output, errors = process.communicate("\n")
    if process.returncode != 0:
        raise Failure(outcomes.get(process.returncode, "refused"), errors)
    return output


def ask(*words):
    return json.loads(finish(start(*words, "--json")))


def pidfd_open(pid):
    """os.pidfd_open(), which a Python that was built for old kernels lacks."""
    descriptor = ctypes.CDLL(None, use_errno=True).syscall(SYS_PIDFD_OPEN, pid, 0)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return descriptor


class Job:
    def __init__(self, key, words, launcher=()):
        self.key = key
        self.process = start(*words, "--grace=30s", "--", "sh", "-c", JOB, launcher=launcher)

    def await_start(self, outcomes):
        line = self.process.stdout.readline()
        if not line:
            finish(self.process, outcomes)
        self.token, pid = line.split()
        self.end = pidfd_open(int(pid))

    def works(self):
        return not select.select([self.end], [], [], 0)[0]


class Adapter:
    def __init__(self):
        self.objects = {}
        self.has_written = False

    def prepare(self, request):
        if request["op"] == "acquire":
            words = ["run", request["key"], f"--wait={request['wait_ms']}ms"]
            words += [f"--ttl={request['ttl_ms']}ms"] if "ttl_ms" in request else []
            words += [f"--also={key}" for key in request.get("also", ())]
            words += [f"--{n}={request[n]}" for n in ("owner", "mode", "permits") if n in request]
            self.objects[request["id"]] = Job(request["key"], words, DIES_WITH_US)

    def run(self, request):
        fields = {name: value for name, value in request.items() if name != "op"}
        try:
            return getattr(self, request["op"])(**fields) or {}
        except Failure as failure:
            return dict(zip(["outcome", "text"], failure.args))

    def acquire(self, id, key, wait_ms, **_):
        job = self.objects[id]
        job.await_start(OUTCOMES | {75: "timed-out" if wait_ms else "held"})
        # Another command would be one more client at the relay.
        return {"token": job.token, "value": self.value(key) if self.has_written else ""}

    def value(self, key):
        return ask("value", key).get("value", "")

    def cancel(self, id, lock):
        self.objects[lock].process.terminate()

    def state(self, id, lock):
        return {"valid": self.objects[lock].works()}

    def await_stop(self, id, lock):
        self.objects[lock].process.stdout.readline()

    def release(self, id, lock):
        finish(self.objects[lock].process)

    def close(self, id):
        for job in list(self.objects.values()):
            job.process.terminate()

    def write(self, id, lock, value):
        job, self.has_written = self.objects[lock], True
        ask("value", job.key, "--token", job.token, "--set", value, "--stay")

    def get(self, id, key):
        tokens = [each["token"] for each in ask("locks", "--prefix", key)["locks"]]
        waiters = ask("locks", "--waiters", key)["waiters"]
        return {"tokens": list(map(str, tokens)), "value": self.value(key), "waiters": len(waiters)}

    def list(self, id, prefix):
        return {"keys": [each["key"] for each in ask("locks", "--prefix", prefix)["locks"]]}

    def verify(self, id, key, token):
        ask("verify", key, "--token", token)

    def revoke(self, id, key):
        ask("release", key, "--force", "--reason", "conformance")

    def watch(self, id, key):
        self.objects[id] = start("watch", key, "--json")
        self.objects[id].stdout.readline()

    def next(self, id, watch):
        return {"kind": json.loads(self.objects[watch].stdout.readline() or "{}").get("event")}

    def campaign(self, id, name, label, value):
        job = self.objects[id] = Job(name, ["elect", name, "--owner", label, "--value", value])
        job.await_start(OUTCOMES)
        return {"token": job.token}

    def leader(self, id, name):
        with start("elect", name, "--json") as process:
            leader = json.loads(process.stdout.readline())
            process.kill()
        return {"label": leader.get("leader") or "", "value": leader.get("value", "")}

    def await_leader(self, id, name):
        with start("elect", name, "--json") as process:
            lines = map(json.loads, process.stdout)
            label = next((each["leader"] for each in lines if each.get("has_leader")), None)
            process.kill()
        return {"label": label} if label else {"outcome": "refused", "text": "it has ended"}


serve("commands", Adapter())
