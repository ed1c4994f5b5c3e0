"""The seeds and test cases, and the mutants that each of them reaches."""

import hashlib
import json
import pathlib
import subprocess
import sys
import tempfile
import time
from concurrent.futures import Executor
from dataclasses import dataclass
from typing import Iterable, Iterator

from tests.mutation import catches
from tests.mutation.generate import NUMBERS

FOLDER = pathlib.Path("tests/mutation")
SIMULATOR = "simulate"
_CONTROL_SECONDS = 300


@dataclass(frozen=True)
class Check:
    """One seed or test case that passes without a mutant."""

    program: str
    argument: str
    seconds: float
    reached: frozenset[int]

    def catch(self, numbers: Iterable[int]) -> str | None:
        chosen = ",".join(map(str, numbers))
        command = [str(FOLDER / self.program), self.argument]
        try:
            return catches.name_catch(
                *catches.run(command, 3 + 10 * self.seconds, CACHALOT_MUTANTS=chosen)
            )
        except catches.Unexplained as failure:
            print(f"not counted: {self} with mutant {chosen}: {failure}", file=sys.stderr)
            return None

    def __str__(self) -> str:
        return f"{self.program} {self.argument}"


def control(program: str, argument: str) -> Check | None:
    """Runs a check without a mutant. None if it fails."""
    with tempfile.NamedTemporaryFile() as file:
        file.truncate(NUMBERS)
        began = time.monotonic()
        exit_code, output = catches.run(
            [str(FOLDER / program), argument], _CONTROL_SECONDS, CACHALOT_MUTANTS_REACHED=file.name
        )
        if exit_code != 0:
            print(f"{program} {argument} fails unmutated:\n{output[-500:]}", file=sys.stderr)
            return None
        reached = frozenset(number for number, byte in enumerate(file.read()) if byte)
        return Check(program, argument, time.monotonic() - began, reached)


def seed_arguments(count: int) -> list[str]:
    return [f"--seed={seed}" for seed in range(1, count + 1)]


def test_programs() -> list[str]:
    return sorted(path.name for path in FOLDER.glob("*_tests"))


def test_arguments(program: str) -> Iterator[str]:
    suite = ""
    listing = subprocess.check_output([FOLDER / program, "--gtest_list_tests"], text=True)
    for line in filter(None, listing.splitlines()):
        if line.startswith("  "):
            yield f"--gtest_filter={suite}{line.split()[0]}"
        else:
            suite = line.split()[0]


def measure(program: str, arguments: list[str], pool: Executor, cache: pathlib.Path) -> list[Check]:
    """The checks that pass. What they reach is kept in `cache` until the program changes."""
    build = hashlib.sha256((FOLDER / program).read_bytes()).hexdigest()
    path = cache / f"{program}.json"
    known = json.loads(path.read_text()).get(build, {}) if path.exists() else {}
    missing = [argument for argument in arguments if argument not in known]
    if missing:
        print(f"measuring what {len(missing)} checks of {program} reach", file=sys.stderr)
        for check in filter(None, pool.map(lambda argument: control(program, argument), missing)):
            known[check.argument] = check.seconds, sorted(check.reached)
        cache.mkdir(parents=True, exist_ok=True)
        path.with_suffix(".new").write_text(json.dumps({build: known}))
        path.with_suffix(".new").replace(path)
    return [
        Check(program, argument, known[argument][0], frozenset(known[argument][1]))
        for argument in arguments
        if argument in known
    ]
