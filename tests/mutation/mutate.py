"""Runs generated mutants of the engine against the seeds and tests, and lists the survivors."""

import argparse
import os
import pathlib
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Collection

from tests.mutation import checks, selection
from tests.mutation.generate import Mutant
from tests.mutation.search import search
from tests.mutation.sites import KINDS

_TREE = pathlib.Path(os.environ.get("BUILD_WORKSPACE_DIRECTORY", "."))


def count(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive number")
    return int(text)


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="tools/bazel run //tests/mutation --",
        description=__doc__,
        epilog="Exit codes: 0 all were caught; 1 some survive; 2 usage.",
    )
    add = parser.add_argument
    add("paths", nargs="*", type=pathlib.Path, help="only these folders or files")
    add("--diff", metavar="REVISION", help="only the lines that have changed since then")
    add("--kind", action="append", choices=KINDS, help="only this kind; may be repeated")
    add("--sample", type=count, help="only so many; 200 without paths, --diff or --reach")
    add("--draw", type=int, default=1, help="another number gives another sample")
    add("--seeds", type=count, default=400, help="how many seeds to run (400)")
    add("--only", choices=["seeds", "tests"], help="leave out the other checks")
    add("--reach", action="store_true", help="only list what no check reaches")
    add("--together", type=count, default=128, help="mutants in one run; 1 is exact and slow")
    add("--jobs", type=count, default=len(os.sched_getaffinity(0)), help="processes at a time")
    add("--caught", metavar="FILE", help="write what caught each, in the format of sample.tsv")
    return parser


def choose(parser: argparse.ArgumentParser, options: argparse.Namespace) -> list[Mutant]:
    mutants = selection.read_mutants()
    chosen: set[Mutant] = set() if options.paths else set(mutants)
    for path in options.paths:
        found = selection.below(mutants, pathlib.Path(os.path.relpath(_TREE / path, _TREE)))
        if not found:
            parser.error(f"{path} has no mutants; see tests/mutation/folders.bzl")
        chosen.update(found)
    mutants = [one for one in mutants if one in chosen and one.kind in (options.kind or KINDS)]
    if options.diff:
        command = ["git", "diff-index", "--unified=0", "--no-prefix", options.diff, "--", "engine"]
        diff = subprocess.run(command, cwd=_TREE, capture_output=True, text=True)
        if diff.returncode != 0:
            parser.error(f"cannot compare with {options.diff}: {diff.stderr.strip()}")
        mutants = selection.in_diff(mutants, diff.stdout)
    default_size = len(mutants) if options.paths or options.diff or options.reach else 200
    return selection.sample(mutants, options.sample or default_size, options.draw)


def print_shares(mutants: list[Mutant], columns: dict[str, Collection[int]]) -> None:
    folders: dict[str, list[Mutant]] = {}
    for mutant in mutants:
        folders.setdefault(os.path.dirname(mutant.file), []).append(mutant)
    print(f"\n{'folder':18}", "mutants", *columns, sep="  ")
    for folder, own in (folders | {"all": mutants}).items():
        shares = [
            f"{sum(mutant.number in numbers for mutant in own) / len(own):{len(title)}.1%}"
            for title, numbers in columns.items()
        ]
        print(f"{folder:18}", f"{len(own):7}", *shares, sep="  ")


def main() -> int:
    parser = make_parser()
    options = parser.parse_args()
    mutants = choose(parser, options)
    if not mutants:
        print("the chosen lines have no mutants")
        return 0
    pool = ThreadPoolExecutor(options.jobs)
    cache = pathlib.Path.home() / ".cache/cachalot-mutation"
    seed_count = 0 if options.only == "tests" else options.seeds
    seeds = checks.measure(checks.SIMULATOR, checks.seed_arguments(seed_count), pool, cache)
    tests = [
        check
        for program in ([] if options.only == "seeds" else checks.test_programs())
        for check in checks.measure(program, list(checks.test_arguments(program)), pool, cache)
    ]
    columns: dict[str, Collection[int]] = {
        "reached by seeds": {number for check in seeds for number in check.reached},
        "reached": {number for check in seeds + tests for number in check.reached},
    }
    if not options.reach:
        print(f"running {len(mutants)} mutants", file=sys.stderr)
        by_seeds = search([one.number for one in mutants], seeds, pool, options.together)
        left = [one.number for one in mutants if one.number not in by_seeds]
        caught = by_seeds | search(left, tests, pool, options.together)
        columns |= {"caught by seeds": by_seeds, "caught": caught}
        if options.caught:
            with open(_TREE / options.caught, "w") as file:
                for mutant in mutants:
                    if catch := caught.get(mutant.number):
                        print(mutant.name, catch.check, catch.reason[:100], sep="\t", file=file)
    covered = columns["reached" if options.reach else "caught"]
    survivors = [mutant for mutant in mutants if mutant.number not in covered]
    for mutant in survivors:
        reach = [sum(mutant.number in check.reached for check in some) for some in (seeds, tests)]
        print(f"{mutant}  ({reach[0]} seeds, {reach[1]} tests)")
    print_shares(mutants, columns)
    return 1 if survivors else 0


if __name__ == "__main__":
    sys.exit(main())
