"""The facts of the HTTP API and of the Python, Go and Node.js packages. See survey.py."""

import http.client
import importlib
import inspect
import json
import re
import socket
import subprocess
import sys

from tests.released import survey

PROTOCOLS = {"__init__", "__enter__", "__exit__", "__aenter__", "__aexit__", "__await__"}


def python_facts(prefix):
    """Exported names, wherever they are defined, with their members and parameters."""

    def is_ours(value):
        return getattr(value, "__module__", "").startswith("cachalot")

    def walk(path, value):
        yield f"python {path}"
        if inspect.isfunction(value) and is_ours(value):
            for position, each in enumerate(inspect.signature(value).parameters.values()):
                if each.kind == each.POSITIONAL_OR_KEYWORD:
                    yield f"python {path} {position} {each.name}"
                if each.kind in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY):
                    yield f"python {path} {each.name}"
        if not inspect.isclass(value):
            return
        for position, field in enumerate(getattr(value, "_fields", ())):
            yield f"python {path} {position} {field}"
        for base in value.__mro__[1:-1]:
            if not base.__name__.startswith("_"):
                yield f"python {path} is {base.__name__}"
        for name in {name for base in filter(is_ours, value.__mro__) for name in vars(base)}:
            if name in PROTOCOLS or not name.startswith("_"):
                yield from walk(f"{path}.{name}", getattr(value, name))

    sys.path.insert(0, str(prefix / "lib/python3/dist-packages"))
    for module in map(importlib.import_module, ["cachalot", "cachalot.testing"]):
        for name in module.__all__:
            yield from walk(f"{module.__name__}.{name}", getattr(module, name))


def go_facts(package):
    """Exported declarations. This relies on the layout of gofmt."""
    yield "go " + (package / "go.mod").read_text().splitlines()[0]
    text = "".join(re.sub(r" *//.*", "", file.read_text()) for file in package.glob("*.go"))
    function = r"^func (?:\(\w+ (\*?[A-Z]\w*)\) )?([A-Z]\w*\(.*?) \{"
    for receiver, signature in re.findall(function, text, re.M | re.S):
        yield " ".join(["go func", *receiver.split(), *signature.split()])
    for kind, name in re.findall(r"^(type|var|const) ([A-Z]\w*)", text, re.M):
        yield f"go {kind} {name}"
    for kind, body in re.findall(r"^(var|const) \((.*?)^\)", text, re.M | re.S):
        yield from (f"go {kind} {name}" for name in re.findall(r"^\t([A-Z]\w*)", body, re.M))
    for name, body in re.findall(r"^type ([A-Z]\w*) struct \{(.*?)^\}", text, re.M | re.S):
        for fields, kind in re.findall(r"^\t([A-Z]\w*(?:, \w+)*) +(.*)", body, re.M):
            yield from (f"go field {name}.{field} {kind}" for field in fields.split(", "))


def typescript_facts(name, source):
    """The members, parameters, fields and string values of one exported declaration.

    This relies on the package's layout: two spaces for each level of indentation.
    """
    source = re.sub(r"/\*.*?\*/|(?<!\S)//[^\n]*", "", source, flags=re.S)
    kind, text = re.search(
        rf"^export (?:async )?(\w+)\*? {name}\b(.*?)(?=^\w|\Z)", source, re.M | re.S
    ).groups()
    if kind == "function":
        text = text.partition("{\n")[0]
    if constant := re.search(r"typeof (\w+)", text if kind == "type" else ""):
        text = re.search(rf"const {constant[1]}\b(.*?);", source, re.S)[1]

    def contents(path, signature):
        signature = re.sub(r'(?<=\w) = "[^"]*"', " =", signature)  # Default values.
        for word in re.findall(r'(\w+)\??:|\((\w+) =|("[^"]*")', signature):
            yield f"node {path} {''.join(word)}"

    if kind not in ("class", "interface"):
        yield from contents(name, text)
        return
    heading, _, body = text.partition("{")
    for picked in re.findall(r'"(\w+)"', heading):
        yield f"node {name}.{picked}"
    for base in re.findall(r"extends (?!Pick<)(\w+)", heading):
        yield f"node {name} extends {base}"
    if kind == "class":
        body = re.sub(r" \{\n.*?^  \}", "", body, flags=re.M | re.S)  # The code of methods.
        for field in re.findall(r"[(,]\s*readonly (\w+):", body):  # Parameter properties.
            yield f"node {name}.{field}"
    for member in re.split(r"\n  (?=[\w#])" if body.startswith("\n") else ";", body):
        modifiers = r"\s*(?:(?:readonly|override|async|static|get) )*"
        if public := re.match(modifiers + r"(\w+)(?: =|([?:(<].*))", member, re.S):
            yield f"node {name}.{public[1]}"
            yield from contents(f"{name}.{public[1]}", public[2] or "")


def node_facts(sources):
    """What index.ts and testing.ts export, as a type or also at run time."""
    export = r'^export (type )?\{(.*?)\} from "(.*?)\.js"'
    index = (sources / "index.ts").read_text()
    for only_types, names, module in re.findall(export, index, re.M | re.S):
        for only_type, name in re.findall(r"(type )?(\w+)", names):
            yield f"node {name}"
            if not (only_types or only_type):
                yield f"node {name} at run time"
            yield from typescript_facts(name, (sources / f"{module}.ts").read_text())
    for file in sources.glob("testing.ts"):
        for name in re.findall(r"^export \w+ (\w+)", file.read_text(), re.M):
            yield f"node testing {name}"
            yield from typescript_facts(name, file.read_text())


def api_facts(program, folder):
    """The status and the JSON fields of each route, from a real agent."""
    found = set()

    def call(route, case="", **fields):
        method = "POST" if fields else "GET"
        connection = http.client.HTTPConnection("localhost")
        with socket.socket(socket.AF_UNIX) as connection.sock:
            connection.sock.settimeout(survey.PATIENCE_S)
            connection.sock.connect(agent.socket)
            connection.request(method, f"/v1/{route}", json.dumps(fields) if fields else None)
            response = connection.getresponse()
            body = json.load(response)
        step = f"/v1/{route.partition('?')[0]}{case}"
        found.add(f"route {method} {step} {response.status} {body.get('outcome')}")
        found.update(survey.json_facts(step, body))
        return body

    with survey.Agent(program, folder, "api", "--data-dir", folder / "api") as agent:
        agent.await_grants()
        survey.await_true(
            "a portable grant", lambda: call("acquire", key="p", ttl="2s", wait=60)["portable"]
        )
        cursor = call("lock?key=a", ":free")["cursor"]
        lock = {"key": "a", "token": call("acquire", key="a", ttl="10m", owner="me")["token"]}
        call("acquire", ":held", key="a", ttl="10m")
        call("acquire", ":timeout", key="a", ttl="10m", wait="2s")
        call("acquire", ":invalid", key="a")
        call("value", **lock, value="text", stays=True)
        for route in ["renew", "check", "verify"]:
            call(route, **lock)
        wait = agent.command("lock", "a", "--wait", "1m", "--ttl", "10m", "--owner", "next")
        with subprocess.Popen(wait, stdout=subprocess.DEVNULL):
            survey.await_true("a waiter", lambda: '"next"' in agent.run("why", "a").stdout)
            for route in ["lock?key=a", "locks?prefix=a", "waiters?key=a", "members", "status"]:
                call(route)
            call(f"events?key=a&cursor={cursor}")
            call("release", **lock)
        call("renew", ":not-held", **lock)
        call("revoke", key="a", reason="maintenance")
    return found


def facts(prefix, tree, folder):
    """`prefix` is an installation of the sources in `tree`. `folder` takes temporary files."""
    return {
        *python_facts(prefix),
        *go_facts(tree / "tools/go"),
        *node_facts(tree / "tools/node/src"),
        *api_facts(prefix / "bin/cachalot", folder),
    }
