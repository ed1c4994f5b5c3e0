"""Linux machines for the commands of the manual, made of namespaces.

Each has its own network interface, /etc, /var and /run, so a command can use
the paths, names and ports that a page shows. All share a private /usr/local.
"""

import itertools
import json
import pathlib
import subprocess
import sys
import time

PATIENCE_S = 60
# g++ needs several CPU-seconds, and shares the cores with the simulator's tests.
BUILD_PATIENCE_S = 300
PREFIX = pathlib.Path("/usr/local")
LIBRARY_LISTS = sorted(pathlib.Path("/etc/ld.so.conf.d").glob("*.conf"))
NUMBERS = itertools.count()

# A user namespace may have only one user, so cachalot is another name of root.
FILES = {
    "etc/passwd": "root:x:0:0::/root:/bin/sh\ncachalot:x:0:0::/var/lib/cachalot:/bin/false\n",
    "etc/group": "root:x:0:\ncachalot:x:0:\nbackup:x:34:\n",
    "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files\n",
    # The linker of GCC 16 may know the system's libraries only from this file.
    "etc/ld.so.conf": "".join(map(pathlib.Path.read_text, LIBRARY_LISTS)),
}
FOLDERS = ["etc/cachalot", "var/lib", "var/backups", "run", "home", "output"]


def call(*words):
    subprocess.run([str(word) for word in words], check=True, timeout=PATIENCE_S)


class Machine:
    def __init__(self, name, address, bridge, hosts):
        self.name = name
        self.root = PREFIX / "machines" / f"{name}-{next(NUMBERS)}"
        self.home = self.root / "home"
        self.environment = {
            "PATH": f"{PREFIX}/bin:{pathlib.Path(sys.executable).parent}:/usr/bin:/usr/sbin",
            "LD_LIBRARY_PATH": f"{PREFIX}/lib",
            "HOME": str(self.home),
            "LANG": "C.UTF-8",
        }
        for folder in FOLDERS:
            (self.root / folder).mkdir(parents=True)
        for path, text in {**FILES, "etc/hosts": hosts}.items():
            self.write("/" + path, text)

        # This process keeps the namespaces alive.
        mounts = " && ".join(f"mount -n --bind {self.root}/{each} /{each}"
                             for each in ["run", "var", "etc"])
        self._keeper = subprocess.Popen(
            ["unshare", "--net", "--mount", "sh", "-c", f"{mounts} && echo ready && exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._keeper.stdout.readline() == b"ready\n", "cannot create namespaces"
        port = f"port{next(NUMBERS)}"
        call("ip", "link", "add", "name", port, "up", "master", bridge, "type", "veth",
             "peer", "name", "eth0", "netns", self._keeper.pid)
        self.run(f"ip address add {address}/24 dev eth0; ip link set eth0 up; ip link set lo up")

    def path(self, path):
        """Where the test finds a path of this machine, or one relative to its home."""
        return self.root / path[1:] if path.startswith("/") else self.home / path

    def write(self, path, text, mode=0o644):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_text(text)
        self.path(path).chmod(mode)

    def start(self, script):
        """Starts Bash in a process group of its own. Its output goes to the file `.output`."""
        output = self.root / "output" / str(next(NUMBERS))
        with output.open("w") as file:
            process = subprocess.Popen(
                ["nsenter", "--target", str(self._keeper.pid), "--net", "--mount",
                 "env", "-C", self.home, "bash", "--norc", "-euc", script],
                env=self.environment, stdin=subprocess.DEVNULL, stdout=file, stderr=file,
                start_new_session=True)
        process.output = output
        return process

    def run(self, script, code=0, seconds=PATIENCE_S):
        """Returns the output of a script that exits with `code`, or with any if that is None."""
        process = self.start(script)
        try:
            process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} does not finish:\n{script}{self.logs()}") from None
        output = process.output.read_text()
        assert code in (None, process.returncode), (
            f"exit code {process.returncode} on {self.name}:\n{script}\n{output}{self.logs()}")
        return output

    def build(self, script):
        """As run(), for a script that calls a compiler or pip."""
        return self.run(script, seconds=BUILD_PATIENCE_S)

    def ask(self, arguments):
        """The JSON that a cachalot command prints, or {} if it prints none."""
        output = self.run(f"cachalot {arguments} --json 2> /dev/null", code=None)
        return json.loads(output or "{}")

    def await_true(self, what, look):
        end = time.monotonic() + PATIENCE_S
        while not (found := look()):
            assert time.monotonic() < end, f"{self.name} waits in vain for {what}{self.logs()}"
            time.sleep(0.1)
        return found

    def await_ready(self, failures=0, options=""):
        """Waits until the agent has a session in a cluster that tolerates so many failures."""
        def is_ready():
            status = self.ask(f"status {options}")
            return status.get("has_session") and status["survival"]["deaths"] >= failures

        self.await_true(f"a cluster that tolerates {failures} failures", is_ready)

    def logs(self):
        logs = [*self.root.glob("output/*"), *self.root.glob("var/*.log")]
        texts = [log.read_text() for log in sorted(logs, key=lambda log: log.stat().st_mtime)]
        return "\n" + "\n".join(text[-1500:] for text in texts if " info " in text)


def network(*names):
    """Machines that know each other by these names, and reach nothing else."""
    bridge = f"bridge{next(NUMBERS)}"
    call("ip", "link", "add", "name", bridge, "up", "type", "bridge")
    addresses = {name: f"10.0.0.{number}" for number, name in enumerate(names, 1)}
    hosts = "".join(f"{address} {name}\n" for name, address in addresses.items())
    return [Machine(name, addresses[name], bridge, "127.0.0.1 localhost\n" + hosts)
            for name in names]
