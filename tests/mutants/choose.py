"""Prints the tests of the written mutants that the second stage runs for this commit."""

import hashlib
import pathlib
import shutil
import subprocess

from tests.mutants.apply import read_edits

_OF_CHANGED_FILES = 6
_IN_ALL = 8


def choose(files: dict[str, str], history: str) -> list[str]:
    """`files` has each mutant's source, and `history` a line for each commit and changed file."""
    names = sorted(files, key=lambda name: hashlib.sha256((history + name).encode()).digest())
    changed = set(history.splitlines())
    first = [name for name in names if files[name] in changed][:_OF_CHANGED_FILES]
    return (first + [name for name in names if name not in first])[:_IN_ALL]


def main() -> None:
    paths = pathlib.Path("tests/mutants").glob("*.mutant")
    files = {path.stem: read_edits(path.read_text())[0].file for path in paths}
    history = ""
    if shutil.which("git"):
        log = ["git", "log", "-10", "--format=%H", "--name-only", "--", *set(files.values())]
        history = subprocess.run(log, capture_output=True, text=True).stdout
    for name in choose(files, history):
        print(f"//tests/mutants:{name}_test")


if __name__ == "__main__":
    main()
