"""Chooses among the generated mutants."""

import hashlib
import json
import pathlib
import re

from tests.mutation.checks import FOLDER
from tests.mutation.generate import Mutant


def read_mutants() -> list[Mutant]:
    lists = sorted(FOLDER.glob("*_mutants.json"))
    return [Mutant(**fields) for path in lists for fields in json.loads(path.read_text())]


def below(mutants: list[Mutant], path: pathlib.Path) -> list[Mutant]:
    return [mutant for mutant in mutants if pathlib.Path(mutant.file).is_relative_to(path)]


def in_diff(mutants: list[Mutant], diff: str) -> list[Mutant]:
    """Those on the new lines of the output of `git diff --unified=0 --no-prefix`."""
    changed: set[tuple[str, int]] = set()
    file = ""
    for line in diff.splitlines():
        if line.startswith("+++ "):
            file = line[4:]
        elif hunk := re.match(r"@@ \S+ \+(\d+)(?:,(\d+))?", line):
            changed.update((file, int(hunk[1]) + i) for i in range(int(hunk[2] or 1)))
    return [
        mutant
        for mutant in mutants
        if any((mutant.file, line) in changed for line in range(mutant.line, mutant.last_line + 1))
    ]


def sample(mutants: list[Mutant], size: int, draw: int) -> list[Mutant]:
    """A change to some sources leaves the rest of a sample as it is."""
    ranked = sorted(mutants, key=lambda one: hashlib.sha256(f"{draw} {one.name}".encode()).digest())
    return sorted(ranked[:size], key=lambda mutant: mutant.number)
