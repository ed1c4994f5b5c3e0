"""What a rule is, and how it fails."""

import collections
import subprocess
import time
from collections.abc import Callable
from typing import Any

# Shorter than the first lease of a lock, so that its end passes no rule.
PATIENCE_S = 40

SECOND, MINUTE, HOUR = 1000, 60_000, 3_600_000

Rule = collections.namedtuple("Rule", "name title kind needs check")
RULES = []


class Broken(Exception):
    pass


class Skipped(Exception):
    """The machine lacks something that the rule needs."""


def rule(name, *needs, kind="agents"):
    """`needs` are features of exemptions.py.

    `kind` is "agents" for real ones, "double" for a test double, "any" for both, or "core" for
    virtual time.
    """

    def register(check):
        RULES.append(Rule(name, check.__name__.replace("_", " "), kind, set(needs), check))
        return check

    return register


def core_rule(name, *needs):
    return rule(name, *needs, kind="core")


def revocation_rule(name: str) -> Callable:
    """A core rule that revokes an attached lock. It runs with each notice that can report that."""

    def register(check: Callable) -> Callable:
        def through_the_anchor(world: Any) -> None:
            world.notifies_anchor = True
            check(world)

        through_the_anchor.__name__ = f"{check.__name__} (notice for the anchor)"
        core_rule(name, "shared-lease")(through_the_anchor)
        return core_rule(name, "shared-lease")(check)

    return register


def expect(condition, complaint):
    """`complaint` is a text or, where that is costly to make, a function that returns it."""
    if not condition:
        raise Broken(complaint() if callable(complaint) else complaint)


def require_of_machine(feature: str) -> None:
    command = ["tests/runner/needs.sh", "a rule of the conformance suite", feature]
    probe = subprocess.run(command, capture_output=True, text=True)
    if probe.returncode == 77:
        raise Skipped(f"the machine lacks {feature}")
    expect(probe.returncode == 0, probe.stdout + probe.stderr)


def to_seeds(text):
    first, _, last = text.partition("..")
    return range(int(first), int(last or first) + 1)


def await_true(what, condition, patience_s=PATIENCE_S):
    deadline, pause_s = time.monotonic() + patience_s, 0.02
    while not condition():
        expect(time.monotonic() < deadline, f"waited {patience_s} s until {what}")
        time.sleep(pause_s)
        pause_s = min(1.3 * pause_s, patience_s / 160)
