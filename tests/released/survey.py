"""What scripts and programs can see of an installed Cachalot, as a set of facts.

Each fact is one line, such as "flag run --ttl" or "json try token int".
record.py stores the facts of a release, and released_test.py requires that the
current build still has every one of them.
"""

import ast
import json
import pathlib
import re
import signal
import socket
import subprocess
import tarfile
import time
import urllib.error
import urllib.request

PATIENCE_S = 60
ROUTES = ["/", "/page.css", "/page.js", "/metrics", "/healthz", "/readyz"]


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S)


def output_of(*command):
    result = run(*command)
    if result.returncode != 0:
        raise ChildProcessError(f"{command} exited with {result.returncode}: {result.stderr}")
    return result.stdout


def await_true(what, condition):
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {PATIENCE_S} s for {what}")
        time.sleep(0.02)


def file_format(path):
    """The format number of a state file, a backup or a journal."""
    return int.from_bytes(path.read_bytes()[16:20], "little")


def unpack(path, folder):
    """Extracts an archive of stored data, whose files then belong to this user."""
    with tarfile.open(path) as archive:
        for member in archive.getmembers():
            archive.extract(member, folder, set_attrs=False)
            (folder / member.name).chmod(member.mode)


def free_address():
    """An address on loopback whose port is free for both TCP and UDP.

    The port is left in TIME_WAIT: for a minute the kernel assigns it to no other TCP socket,
    while a server can bind it with SO_REUSEADDR.
    """
    for _ in range(100):
        with (
            socket.create_server(("127.0.0.1", 0)) as tcp,
            socket.socket(type=socket.SOCK_DGRAM) as udp,
        ):
            try:
                udp.bind(tcp.getsockname())
            except OSError:
                continue
            with socket.create_connection(tcp.getsockname()):
                tcp.accept()[0].close()
            return "%s:%d" % tcp.getsockname()
    raise OSError("found no free port on loopback")


class Agent:
    """An agent process. It bootstraps a cluster unless it is given another to join."""

    def __init__(self, program, folder, name, *flags, join=None, address=None):
        self.program = program
        self.name = name
        self.address = address or free_address()
        self.socket = str(folder / f"{name}.sock")
        self.log = folder / f"{name}.log"
        self.log.write_text("")
        self.words = [program, "agent", "--name", name, "--bind", self.address]
        self.words += ["--join", join.address if join else self.address]
        self.words += ["--socket", self.socket, "--birth-delay", "100ms", *flags]
        self.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()

    def start(self):
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(self.words, stdout=log)
        self.words = [word for word in self.words if word != "--bootstrap"]

    def end(self, how=signal.SIGKILL):
        self.process.send_signal(how)
        self.process.wait(PATIENCE_S)

    def restart(self, how):
        self.end(how)
        self.start()

    def command(self, name, *arguments):
        as_json = [] if name in ("run", "snapshot") else ["--json"]
        return [self.program, name, "--agent", self.socket, *as_json, *arguments]

    def run(self, *arguments):
        return run(*self.command(*arguments))

    def ask(self, *arguments):
        return json.loads(self.run(*arguments).stdout)

    def await_grants(self):
        def grants():
            if self.process.poll() is not None:
                raise ChildProcessError(f"the agent exited with {self.process.returncode}")
            return self.run("try", "probe", "--owner", "probe").returncode == 0

        await_true("a grant", grants)
        self.run("release", "probe", "--owner", "probe")


def command_facts(program):
    overview = output_of(program, "--help")
    for command in re.findall(r"^  ([a-z][a-z-]*) ", overview.partition("Example")[0], re.M):
        yield f"command {command}"
        text = output_of(program, command, "--help")
        for names in re.findall(r"^  (-\S+)", text, re.M):
            yield from (f"flag {command} {name}" for name in names.split(","))
        for words in re.findall(r"^  ACTION +(.*)", text, re.M):
            yield from (f"command {command} {word}" for word in re.split(", | or ", words))


def library_facts(prefix):
    for header in (prefix / "include").rglob("*.h"):
        yield f"header {header.relative_to(prefix / 'include')}"
    symbols = output_of("nm", "-D", "--defined-only", prefix / "lib/libcachalot.so")
    yield from (f"symbol {name}" for name in re.findall(r" T (cachalot_\w+)", symbols))


def c_facts(prefix):
    """Prototypes, struct fields by position, and enumerators of the C header."""
    text = (prefix / "include/cachalot/cachalot.h").read_text()
    text = re.sub(r"/\*.*?\*/|^#.*?$", "", text, flags=re.S | re.M)
    text = " ".join(text.split()).replace("( ", "(")
    for name, body in re.findall(r"typedef (?:struct|enum) (\w+) \{(.*?)\}", text):
        members = re.split(";" if ";" in body else ",", body)
        for position, member in enumerate(filter(str.strip, members)):
            # An enumerator states its value, so its position does not matter.
            yield f"c {name} {position if ';' in body else '-'} {member.strip()}"
    for declaration in re.split(r"[;{}]", text):
        if "(" in declaration:
            yield f"c {declaration.strip()}"


def python_facts(prefix):
    """Public classes, functions and methods, with their parameters."""

    def walk(path, body):
        for node in body:
            if not isinstance(node, (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)):
                continue
            if re.fullmatch(r"_[a-zA-Z]\w*", node.name):
                continue
            name = f"{path}.{node.name}"
            yield f"python {name}"
            if isinstance(node, ast.ClassDef):
                yield from walk(name, node.body)
                continue
            for position, parameter in enumerate(node.args.args):
                yield f"python {name} {position} {parameter.arg}"
            for parameter in node.args.args + node.args.kwonlyargs:
                yield f"python {name} {parameter.arg}"

    source = prefix / "lib/python3/dist-packages/cachalot/__init__.py"
    return walk("cachalot", ast.parse(source.read_text()).body)


def json_facts(path, value):
    if isinstance(value, dict):
        for key, item in value.items():
            yield from json_facts(f"{path}.{key}", item)
    elif isinstance(value, list):
        yield f"json {path} list"
        for item in value:
            yield from json_facts(f"{path}[]", item)
    elif value is not None:
        yield f"json {path} {type(value).__name__}"


def http_facts(address):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for route in ROUTES:
        try:
            answer = opener.open(f"http://{address}{route}", timeout=PATIENCE_S)
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            kind = answer.headers.get_content_type()
            text = answer.read().decode()
        yield f"route {route} {answer.status} {kind}"
        if route != "/metrics":
            continue
        for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.M):
            yield f"metric {name} {kind}"
        for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.M):
            yield from (f"label {name} {label}" for label in re.findall(r'(\w+)="', labels))


class Session:
    """Runs commands against real agents, and notes exit codes and JSON fields."""

    def __init__(self):
        self.facts = set()

    def note(self, step, result):
        self.facts.add(f"exit {step} {result.returncode}")
        bodies = [json.loads(line) for line in result.stdout.splitlines() if line[:1] == "{"]
        for body in bodies:
            self.facts.update(json_facts(step, body))
            if "outcome" in body:
                self.facts.add(f"outcome {step} {body['outcome']}")
        return bodies[0] if bodies else None

    def step(self, agent, step, *arguments):
        return self.note(step, agent.run(step.partition("/")[0], *arguments))

    def locks(self, agent, http):
        def step(*arguments):
            return self.step(agent, *arguments)

        token = str(step("try", "a", "--ttl", "10m", "--owner", "me", "--delay", "1ms")["token"])
        step("try/held", "a")
        step("try/invalid", "a", "--permits", "1", "--takes", "2")
        step("lock/timeout", "a", "--wait", "2s")
        step("lock/several", "b", "--ttl", "10m", "--also", "c", "--also-shared", "d")
        step("try/shared", "d", "--ttl", "10m", "--mode", "shared")
        step("try/permits", "e", "--ttl", "10m", "--permits", "3", "--takes", "2")
        step("renew", "a", "--token", token, "--ttl", "10m")
        step("renew/not-held", "nothing", "--token", token)
        step("value/set", "a", "--token", token, "--set", "text", "--stay")
        step("value", "a")
        step("verify", "a", "--token", token)
        step("verify/not-held", "b", "--token", token)
        wait = agent.command("lock", "a", "--wait", "1m", "--ttl", "10m", "--owner", "next")
        with subprocess.Popen(wait, stdout=subprocess.DEVNULL):
            await_true("a waiter", lambda: '"next"' in agent.run("why", "a").stdout)
            step("locks")
            step("locks/waiters", "--waiters", "a")
            step("why", "a")
            self.facts.update(http_facts(http))
            step("release", "a", "--token", token)
        step("release/not-held", "a", "--token", token)
        step("release/force", "a", "--force", "--reason", "maintenance")
        step("why/revoked", "a")
        step("value/local", "a", "--local")
        step("verify/stale", "a", "--token", token)
        step("run", "f", "--", "true")
        step("run/failed", "f", "--", "sh", "-c", "exit 9")
        step("run/missing", "f", "--", "/no/such/command")
        step("run/held", "b", "--wait", "2s", "--", "true")
        command = ["timeout", str(PATIENCE_S), *agent.command("watch", "g", "--count", "1")]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as watch:
            self.facts.update(json_facts("watch", json.loads(watch.stdout.readline())))
            agent.run("try", "g")
            self.facts.update(json_facts("watch", json.loads(watch.stdout.readline())))

    def administration(self, agents, folder):
        first, second = agents
        self.step(first, "status")
        self.step(first, "members", "--all")
        self.step(first, "snapshot", "save", folder / "backup")
        self.step(first, "recover")
        self.step(first, "transfer-leader", "n2")
        self.step(first, "kick/unknown", "nobody")
        self.step(second, "kick", "n3")
        self.step(first, "leave")
        self.step(second, "stop", "--force")
        second.process.wait(PATIENCE_S)
        self.step(second, "status/no-agent")
        self.step(second, "run/no-agent", "a", "--", "true")
        for action in ["verify", "dump"]:
            self.note(
                f"journal/{action}", run(first.program, "journal", action, folder / "n2", "--json")
            )
        restore = ["snapshot", "restore", folder / "backup", folder / "restored"]
        self.note("snapshot/restore", run(first.program, *restore))


def session_facts(program, folder, agent_type=Agent):
    """The exit codes, JSON fields, routes and metrics of a cluster of three."""

    def start(name, *flags, **options):
        flags += ("--data-dir", folder / name, "--log-format", "json")
        return agent_type(program, folder, name, *flags, "--promote-after", "100ms", **options)

    def voters():
        return sum(member["role"] in ("leader", "voter") for member in n1.ask("members")["members"])

    session = Session()
    http = free_address()
    with start("n1", "--http", http, "--page") as n1:
        n1.await_grants()
        with start("n2", join=n1) as n2, start("n3", join=n1):
            await_true("three voters", lambda: voters() == 3)
            session.locks(n1, http)
            session.administration([n1, n2], folder)
    first_line = (folder / "n1.log").read_text().splitlines()[0]
    return session.facts | set(json_facts("log", json.loads(first_line)))


def program_sources(tree):
    """The text of the `cachalot` program, without benchmarks or examples."""
    folders = [pathlib.Path(tree, "tools", name) for name in ("agent", "cli")]
    return "".join(file.read_text() for folder in folders for file in folder.rglob("*.cc"))


def source_names(tree):
    """The string literals of the program that can name a JSON field or a metric."""
    return set(re.findall(r'"([a-z_]+)"', program_sources(tree)))


def facts(prefix, folder):
    """All facts of the installation at `prefix`. `folder` takes temporary files."""
    prefix = pathlib.Path(prefix)
    program = prefix / "bin/cachalot"
    return {
        *command_facts(program),
        *library_facts(prefix),
        *c_facts(prefix),
        *python_facts(prefix),
        *session_facts(program, folder),
    }
