"""apply.py MUTANT SOURCE OUTPUT: writes a mutated copy of SOURCE. README.md has the format."""

import pathlib
import re
import sys
from typing import NamedTuple


class Edit(NamedTuple):
    file: str
    text: str
    replacement: str


def read_edits(mutant: str) -> list[Edit]:
    edits = []
    for block in re.split(r"^--- ", mutant, flags=re.M)[1:]:
        match = re.fullmatch(r"(\S+)\n(.+)\n\+\+\+(?:\n(.*))?", block.rstrip(), re.S)
        if not match:
            raise ValueError('an edit must be "--- FILE", a text, "+++" and its replacement')
        edits.append(Edit(*match.groups("")))
    if not edits:
        raise ValueError('it has no line "--- FILE"')
    return edits


def pattern_of(text: str) -> str:
    """Matches the text however it is indented or wrapped."""
    return r"\s*".join(map(re.escape, re.findall(r"\w+|\S", text)))


def apply(edits: list[Edit], file: str, source: str) -> str:
    for edit in edits:
        if edit.file != file:
            raise ValueError(f"it changes {edit.file}, but BUILD lists it under {file}")
        found = list(re.finditer(pattern_of(edit.text), source))
        if len(found) != 1:
            raise ValueError(f"{file} has this text {len(found)} times, not once:\n{edit.text}")
        source = source[: found[0].start()] + edit.replacement.strip() + source[found[0].end():]
    return source


def main(mutant: pathlib.Path, source: pathlib.Path, output: pathlib.Path) -> None:
    try:
        output.write_text(apply(read_edits(mutant.read_text()), str(source), source.read_text()))
    except ValueError as error:
        sys.exit(f"{mutant}: {error}")


if __name__ == "__main__":
    main(*map(pathlib.Path, sys.argv[1:]))
