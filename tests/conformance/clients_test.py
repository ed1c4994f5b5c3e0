"""This project's clients pass the suite, and have the defaults that the manual gives them.

    clients_test.py core COLUMN                 the rules in virtual time
    clients_test.py processes COLUMN...         the other rules, and the defaults
    clients_test.py defaults COLUMN ADAPTER...  only the defaults

COLUMN is one of tools/docs/clients.md.
"""

import concurrent.futures
import contextlib
import os
import re
import sys

from tests.conformance import suite
from tests.conformance.agents import World
from tests.conformance.exemptions import read_column
from tests.conformance.rules import await_true, expect

PROGRAM = os.path.abspath(os.environ["CACHALOT_PROGRAM"])
CPP = "tests/conformance/adapters/cpp/adapter"
GO = "tests/tools/go/go_adapter"


def python(module, *arguments):
    interpreter = os.environ.get("ADAPTER_PYTHON", sys.executable)
    return [interpreter, "-m", f"tests.conformance.adapters.{module}", *arguments]


# The adapters of the client, of its core and of its test double.
CLIENTS = {
    "C++": ([CPP], [CPP, "--core"], None),
    "commands": (python("commands", PROGRAM), [CPP, "--job-core"], None),
    "Python": (python("python_client"), python("python_core"), python("python_client", "--double")),
    "Go": ([GO], [GO, "--core"], [GO, "--double"]),
}
INSTRUMENTED = {"C++", "commands"}


def check_manual(name, site, adapter):
    column = read_column(name)
    with contextlib.ExitStack() as stack:
        world = World(site, adapter, stack)
        client = world.client()
        expect(client.name == name, f"the adapter has the exemptions of {client.name}")
        client.ask("acquire", key=world.key, wait_ms=0)
        # Without a default, the adapter asks for an hour.
        lease_ms = 1000 * int(column["default lease"].replace("none", "3600").rstrip(" s"))
        holder = {}

        def has_the_lease():
            holder.update(world.hub.holders(world.key)[0])
            expect(holder["remaining_ms"] <= lease_ms, f"the default lease is longer: {holder}")
            return holder["remaining_ms"] > lease_ms * 0.7

        await_true("it has the default lease", has_the_lease)
    owner = re.sub(r".+:\d+$", "`HOST:PID`", holder["owner"]) or "none"
    expect(owner == column["default owner"], f"the default owner is {owner}")


def check_core(name):
    _, core, _ = CLIENTS[name]
    return bool(suite.run(core, ["core"]) + suite.run_histories(core, reference=[CPP, "--core"]))


def check_client(name):
    adapter, _, double = CLIENTS[name]
    with suite.open_site(PROGRAM) as site:
        check_manual(name, site, adapter)
        broken = suite.run(adapter, ["agents", "any"], site, label=f"{name}: ")
    if double:
        broken += suite.run(double, ["any", "double"], label=f"{name}'s double: ")
    return broken


def check_processes(*names):
    """Each client has rules that wait for a minute, so the clients are checked together."""
    if "CACHALOT_SANITIZED" in os.environ:
        names = [name for name in names if name in INSTRUMENTED]
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        return any(list(pool.map(check_client, names)))


def check_defaults(name, *adapter):
    with suite.open_site(PROGRAM) as site:
        check_manual(name, site, adapter)


if __name__ == "__main__":
    checks = {"core": check_core, "processes": check_processes, "defaults": check_defaults}
    sys.exit(checks[sys.argv[1]](*sys.argv[2:]))
