"""Runs written mutants, and says what caught each."""

import argparse
import json
import os
import pathlib
import re
import statistics
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple, Sequence

from tests.mutation import catches

_FOLDER = pathlib.Path("tests/mutants")
_SECONDS_MAX = 600
_QUICK_MS_MAX = 1000

Command = tuple[str, ...]


class Baseline(NamedTuple):
    """The result of one test file without a mutant."""

    passes: bool = True
    slow_tests: Sequence[str] = ()


class Verdict(NamedTuple):
    is_caught: bool
    reason: str
    seed: int = 0
    choices: int = 0


def shrink(program: str, seed: int) -> int:
    _, output = catches.run([program, f"--seed={seed}", "--shrink"], _SECONDS_MAX)
    match = re.search(r"^shrunk \S+ \S+ \S+ (\d+)", output, re.M)
    return int(match[1]) if match else 0


def original_of(name: str) -> Command:
    """The simulator, or a test program with the option that selects one file."""
    return tuple((_FOLDER / f"{name}.original").read_text().split())


def select_tests(excluded: Sequence[str] = ()) -> Command:
    # The suites named Seeds run whole simulations, which take long.
    return "--gtest_filter=-" + ":".join(["Seeds/*", *excluded]), "--gtest_fail_fast"


def run_unmutated(original: Command) -> Baseline:
    exit_code, output = catches.run([*original, *select_tests()], _SECONDS_MAX)
    times = re.findall(r"^\[       OK \] (\S+) \((\d+) ms\)", output, re.M)
    return Baseline(exit_code == 0, [test for test, ms in times if int(ms) > _QUICK_MS_MAX])


def name_verdict(exit_code: int, output: str) -> Verdict:
    try:
        reason = catches.name_catch(exit_code, output)
    except catches.Unexplained as failure:
        return Verdict(False, f"NOT CAUGHT: no test or judge explains {failure}")
    return Verdict(True, reason[:100]) if reason else Verdict(False, "NOT CAUGHT")


def judge_by_tests(name: str, baseline: Baseline) -> Verdict:
    original = original_of(name)
    if not baseline.passes:
        return Verdict(False, f"NOT CAUGHT: {' '.join(original)} fails unmutated")
    mutant = [str(_FOLDER / name), *original[1:]]
    # A quick test catches most mutants, so the slow tests come last.
    exit_code, output = catches.run([*mutant, *select_tests(baseline.slow_tests)], _SECONDS_MAX)
    if exit_code == 0 and baseline.slow_tests:
        exit_code, output = catches.run([*mutant, *select_tests()], _SECONDS_MAX)
    return name_verdict(exit_code, output)


def judge_by_seeds(name: str, options: argparse.Namespace) -> Verdict:
    program = str(_FOLDER / name)
    search = [f"--seeds=1..{options.seeds}", "--jobs=1", "--stop-at-first"]
    exit_code, output = catches.run([program, *search], _SECONDS_MAX)
    verdict = name_verdict(exit_code, output)
    if not verdict.is_caught:
        return verdict
    failed = re.search(r"^seed (\d+) FAILED", output, re.M)
    seed = int(failed[1]) if failed else 0
    control = [*original_of(name), *([f"--seed={seed}"] if seed else search)]
    if not options.without_originals and catches.run(control, _SECONDS_MAX)[0] != 0:
        return Verdict(False, f"NOT CAUGHT: {' '.join(control)} fails unmutated")
    choices = shrink(program, seed) if seed and not options.without_shrinking else 0
    return verdict._replace(seed=seed, choices=choices)


def summarize(verdicts: list[Verdict]) -> dict[str, int]:
    seeds = [verdict.seed for verdict in verdicts if verdict.seed] or [0]
    choices = [verdict.choices for verdict in verdicts if verdict.choices] or [0]
    return {
        "mutants": len(verdicts),
        "caught": sum(verdict.is_caught for verdict in verdicts),
        "median_seeds": statistics.median_low(seeds),
        "max_seeds": max(seeds),
        "median_choices": statistics.median_low(choices),
    }


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/bazel run //tools:mutants --", description=__doc__)
    add = parser.add_argument
    add("--only", metavar="NAME", help="this mutant alone")
    add("--seeds", type=int, default=2000, help="seeds to try at most")
    add("--jobs", type=int, default=len(os.sched_getaffinity(0)), help="processes at a time")
    add("--without-shrinking", action="store_true", help="do not shrink a failing seed")
    add("--without-originals", action="store_true", help="do not repeat a catch unmutated")
    add("--json", action="store_true", help="end with one line of JSON")
    options = parser.parse_args()
    names = sorted(path.stem for path in _FOLDER.glob(f"{options.only or '*'}.original"))
    if not names:
        parser.error(f"there is no mutant {options.only}; tests/mutants/BUILD lists them")
    if min(options.seeds, options.jobs) < 1:
        parser.error("--seeds and --jobs must be positive")

    pool = ThreadPoolExecutor(options.jobs)
    test_files = sorted({original for original in map(original_of, names) if len(original) > 1})
    baselines = dict.fromkeys(test_files, Baseline())
    if not options.without_originals:
        baselines = dict(zip(test_files, pool.map(run_unmutated, test_files), strict=True))

    def report(name: str) -> Verdict:
        baseline = baselines.get(original_of(name))
        verdict = judge_by_tests(name, baseline) if baseline else judge_by_seeds(name, options)
        seed = f"seed {verdict.seed}: " if verdict.seed else ""
        choices = f" ({verdict.choices} choices)" if verdict.choices else ""
        print(f"{name}: {seed}{verdict.reason}{choices}\n", end="", flush=True)
        return verdict

    summary = summarize(list(pool.map(report, names)))
    print(json.dumps(summary) if options.json else f"{summary['caught']} of {len(names)} caught")
    return 0 if summary["caught"] == len(names) else 1


if __name__ == "__main__":
    sys.exit(main())
