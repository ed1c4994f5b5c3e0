"""Checks a client against the contract, through its adapter: see README.md."""

import argparse
import concurrent.futures
import contextlib
import functools
import json
import os
import pathlib
import shlex
import sys
import tempfile
import threading

from tests.conformance import (
    answer_rules,
    certificate_rules,
    contract_rules,
    custody_rules,
    double_rules,
    drain_rules,
    driver_rules,
    failover_rules,
    feature_rules,
    outage_rules,
    recipe_rules,
    scale_rules,
    ticket_failure_rules,
    validity_rules,
)
from tests.conformance.agents import Agent, Site, World
from tests.conformance.core_adapter import CoreAdapter
from tests.conformance.histories import check_history
from tests.conformance.rules import RULES, Broken, Skipped, to_seeds
from tests.conformance.virtual_world import VirtualWorld

__all__ = [
    "answer_rules",
    "certificate_rules",
    "contract_rules",
    "custody_rules",
    "double_rules",
    "drain_rules",
    "driver_rules",
    "failover_rules",
    "feature_rules",
    "outage_rules",
    "recipe_rules",
    "scale_rules",
    "ticket_failure_rules",
    "validity_rules",
]

SEEDS = range(1, 61)
# The rules for processes mostly wait. More may be open, if they only wait for a minute to pass.
_RUNNING_MAX, _OPEN_MAX = 12, 32
# Shared by all clients that one process checks.
_TURN = threading.Semaphore(_RUNNING_MAX)


@contextlib.contextmanager
def open_site(program):
    # The path of a socket must be short.
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        site = Site(os.path.abspath(program), pathlib.Path(folder))
        with Agent(site) as site.hub:
            site.hub.await_portable_grants()
            yield site


def check(rule, make_world):
    """How the rule is broken, or None."""
    with contextlib.ExitStack() as stack:
        try:
            rule.check(make_world(stack))
        except Broken as complaint:
            return str(complaint)
        except (LookupError, OSError, ValueError) as error:
            return f"the rule could not go on: {error!r}"


def features_of(site, command):
    with contextlib.ExitStack() as stack:
        return World(site, command, stack).client().features


def rules_of(kinds, prefix=""):
    rules = [rule for rule in RULES if rule.kind in kinds and rule.name.startswith(prefix)]
    return sorted(rules, key=lambda rule: rule.name)


def _report(rules, features, make_world, parallel, label):
    def say(line):
        print(f"{label}{line}\n", end="", flush=True)

    chosen = [rule for rule in rules if rule.needs <= features]
    with concurrent.futures.ThreadPoolExecutor(parallel) as pool:
        results = {rule.check: pool.submit(check, rule, make_world) for rule in chosen}
        for rule in rules:
            if rule not in chosen:
                lacking = ", ".join(rule.needs - features)
                say(f"skipped {rule.name}: {rule.title} (exempt from {lacking})")
            elif isinstance(reason := results[rule.check].exception(), Skipped):
                chosen.remove(rule)
                say(f"skipped {rule.name}: {rule.title} ({reason})")
            elif complaint := results[rule.check].result():
                say(f"BROKEN  {rule.name}: {rule.title}: {complaint}")
            else:
                say(f"ok      {rule.name}: {rule.title}")
    broken = [rule for rule in chosen if results[rule.check].result()]
    say(f"{len(chosen) - len(broken)} rules kept, {len(broken)} broken")
    return broken


def run(command, kinds, site=None, prefix="", label=""):
    """Prints a line for each rule, which begins with `label`, and returns the broken ones."""
    rules = rules_of(kinds, prefix)
    if not rules:
        raise SystemExit(f"no rule begins with {prefix!r}")
    if "core" not in kinds:
        make_world = functools.partial(World, site, command, turn=_TURN)
        return _report(rules, features_of(site, command), make_world, _OPEN_MAX, label)
    with CoreAdapter(command) as adapter:
        return _report(rules, adapter.features, lambda _: VirtualWorld(adapter), 1, label)


def run_histories(command, seeds=SEEDS, reference=None, trace=None):
    """Prints and returns the complaints."""
    complaints = []
    with CoreAdapter(command) as adapter, CoreAdapter(reference) as other:
        for seed in seeds:
            if complaint := check_history(adapter, seed, reference and other, trace):
                print(f"BROKEN  history: {complaint}", flush=True)
                complaints.append(complaint)
    print(f"{len(seeds) - len(complaints)} histories kept, {len(complaints)} broken", flush=True)
    if complaints:
        print("Replay one with --core --seeds=SEED --trace.")
    return complaints


def _print_step(now_ms, events, output):
    for kind in ("sends", "results"):
        events = events + [{kind: each} for each in output[kind]]
    for event in events:
        print(f"{now_ms:.3f}", json.dumps(event))


def _run_core(options):
    broken = [] if options.seeds else run(options.adapter, ["core"], None, options.rule)
    if not options.rule:
        trace = _print_step if options.trace else None
        broken += run_histories(options.adapter, options.seeds or SEEDS, options.reference, trace)
    return broken


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    mode = parser.add_mutually_exclusive_group(required=True)
    mode.add_argument("--cachalot", metavar="PATH", help="the program, for real agents")
    mode.add_argument("--core", action="store_true", help="the adapter wraps an I/O-free core")
    mode.add_argument("--double", action="store_true", help="the adapter wraps a test double")
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--rule", default="", metavar="PREFIX", help="run only these rules")
    choice.add_argument(
        "--seeds", type=to_seeds, metavar="A[..B]", help="run only these histories"
    )
    parser.add_argument("--trace", action="store_true", help="print the steps of each history")
    parser.add_argument(
        "--reference",
        type=shlex.split,
        metavar="COMMAND",
        help="a core adapter; the client must keep each lock that this one keeps",
    )
    parser.add_argument("adapter", nargs="+", help="the adapter and its arguments")
    options = parser.parse_args()
    if options.core:
        return bool(_run_core(options))
    if options.double:
        return bool(run(options.adapter, ["any", "double"], None, options.rule))
    with open_site(options.cachalot) as site:
        return bool(run(options.adapter, ["agents", "any"], site, options.rule))


if __name__ == "__main__":
    sys.exit(main())
