"""Checks a client against the contract, through its adapter: see README.md."""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import sys
import tempfile

from tests.conformance import certificate_rules, contract_rules, feature_rules, time_rules
from tests.conformance.agents import Agent, Site, World
from tests.conformance.rules import RULES, Broken
from tests.conformance.virtual_world import VirtualWorld

__all__ = ["certificate_rules", "contract_rules", "feature_rules", "time_rules"]

# The rules mostly wait.
_PARALLEL = 6


@contextlib.contextmanager
def open_site(program):
    # The path of a socket must be short.
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        site = Site(os.path.abspath(program), pathlib.Path(folder))
        with Agent(site) as site.hub:
            site.hub.await_portable_grants()
            yield site


def check(rule, site, command):
    """How the rule is broken, or None."""
    with contextlib.ExitStack() as stack:
        try:
            if rule.kind == "core":
                rule.check(stack.enter_context(VirtualWorld(command)))
            else:
                rule.check(World(site, command, stack))
        except Broken as complaint:
            return str(complaint)
        except (LookupError, OSError) as error:
            return f"the rule could not go on: {error!r}"


def features_of(site, command):
    with contextlib.ExitStack() as stack:
        return World(site, command, stack).client().features


def run(command, kinds, site=None, prefix=""):
    """Prints a line for each rule, and returns the broken ones."""
    features = set() if "core" in kinds else features_of(site, command)
    rules = [rule for rule in RULES if rule.kind in kinds and rule.name.startswith(prefix)]
    rules.sort(key=lambda rule: rule.name)
    chosen = [rule for rule in rules if rule.needs <= features]
    if not chosen:
        raise SystemExit(f"no rule of this client begins with {prefix!r}")
    with concurrent.futures.ThreadPoolExecutor(_PARALLEL) as pool:
        results = {rule.check: pool.submit(check, rule, site, command) for rule in chosen}
        for rule in rules:
            if rule not in chosen:
                lacking = ", ".join(rule.needs - features)
                print(f"skipped {rule.name}: {rule.title} (needs {lacking})")
            elif complaint := results[rule.check].result():
                print(f"BROKEN  {rule.name}: {rule.title}: {complaint}", flush=True)
            else:
                print(f"ok      {rule.name}: {rule.title}", flush=True)
    broken = [rule for rule in chosen if results[rule.check].result()]
    print(f"{len(chosen) - len(broken)} rules kept, {len(broken)} broken", flush=True)
    return broken


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    mode = parser.add_mutually_exclusive_group(required=True)
    mode.add_argument("--cachalot", metavar="PATH", help="the program, for real agents")
    mode.add_argument("--core", action="store_true", help="the adapter wraps an I/O-free core")
    mode.add_argument("--double", action="store_true", help="the adapter wraps a test double")
    parser.add_argument("--rule", default="", metavar="PREFIX", help="run only these rules")
    parser.add_argument("adapter", nargs="+", help="the adapter and its arguments")
    options = parser.parse_args()
    if not options.cachalot:
        return bool(run(options.adapter, ["core" if options.core else "any"], None, options.rule))
    with open_site(options.cachalot) as site:
        return bool(run(options.adapter, ["agents", "any"], site, options.rule))


if __name__ == "__main__":
    sys.exit(main())
