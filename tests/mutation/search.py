"""Finds a check that catches each mutant, with few runs."""

from concurrent.futures import Executor
from dataclasses import dataclass

from tests.mutation.checks import Check

# Most mutants fail one of the first checks that reach them.
_SECONDS_ALONE = 0.5


@dataclass(frozen=True)
class Catch:
    check: Check
    reason: str


def search(
    numbers: list[int], checks: list[Check], pool: Executor, together: int
) -> dict[int, Catch]:
    """The mutants that some check catches.

    Each mutant first runs alone. The rest then run `together` at a time, and a failure is
    bisected. A catch is always that of one mutant alone, but one mutant may hide another.
    """
    checks = sorted(checks, key=lambda check: check.seconds)
    caught: dict[int, Catch] = {}

    def bisect(check: Check, group: list[int]) -> None:
        group = [number for number in group if number in check.reached and number not in caught]
        reason = check.catch(group) if group else None
        if reason and len(group) == 1:
            caught.setdefault(group[0], Catch(check, reason))
        elif reason:
            bisect(check, group[::2])
            bisect(check, group[1::2])

    def try_alone(number: int) -> None:
        spent = 0.0
        for check in checks:
            if number in check.reached and spent < _SECONDS_ALONE:
                bisect(check, [number])
                spent += check.seconds

    def try_together(check: Check) -> None:
        left = [number for number in numbers if number in check.reached and number not in caught]
        groups = -(-len(left) // together)
        for first in range(groups):
            bisect(check, left[first::groups])

    list(pool.map(try_alone, numbers))
    list(pool.map(try_together, checks))
    return caught
