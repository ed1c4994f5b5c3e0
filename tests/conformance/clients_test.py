"""This project's clients pass the suite, and have the defaults that the manual gives them.

    clients_test.py COLUMN [ADAPTER...]

COLUMN is one of tools/docs/clients.md. With an adapter, it checks only that column.
"""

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


def main(name, *adapter):
    with suite.open_site(PROGRAM) as site:
        if adapter:
            return check_manual(name, site, adapter)
        adapter, core, double = CLIENTS[name]
        broken = suite.run(core, ["core"]) + suite.run_histories(core, reference=[CPP, "--core"])
        broken += suite.run(adapter, ["agents", "any"], site)
        broken += suite.run(double, ["any", "double"]) if double else []
        check_manual(name, site, adapter)
        return bool(broken)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
