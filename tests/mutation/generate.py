"""generate.py INDEX UNIT LIST SOURCE...: joins a folder's sources, with a switch for each mutant.

UNIT receives the C++, and LIST the mutants as JSON. INDEX keeps the numbers of folders apart.
"""

import collections
import json
import pathlib
import sys
from dataclasses import asdict, dataclass

from tests.mutation.sites import find_sites, instrument

NUMBERS = 65536  # kMutantsMax of switches.h
_NUMBERS_OF_A_FOLDER = 4096


@dataclass(frozen=True)
class Mutant:
    number: int
    file: str
    line: int
    last_line: int
    kind: str
    text: str
    occurrence: int  # among those of its file with the same kind and text

    @property
    def name(self) -> str:
        """Stays the same when other code changes."""
        return f"{self.file} {self.kind} {self.occurrence}: {self.text}"

    def __str__(self) -> str:
        return f"{self.file}:{self.line}: {self.kind} {self.number}: {self.text}"


def generate(index: int, sources: dict[str, str]) -> tuple[str, list[Mutant]]:
    unit = '#include "tests/mutation/switches.h"\n'
    mutants: list[Mutant] = []
    for file, text in sources.items():
        sites = dict(enumerate(find_sites(text), index * _NUMBERS_OF_A_FOLDER + len(mutants) + 1))
        unit += f'#line 1 "{file}"\n{instrument(text, sites)}'
        seen: collections.Counter[tuple[str, str]] = collections.Counter()
        for number, site in sites.items():
            code = text[slice(*site.span)].lstrip()
            line = text.count("\n", 0, site.span[1] - len(code)) + 1
            last_line = line + code.rstrip().count("\n")
            what = site.kind, " ".join(code.split())[:100].rstrip()
            seen[what] += 1
            mutants.append(Mutant(number, file, line, last_line, *what, seen[what]))
    if len(mutants) >= _NUMBERS_OF_A_FOLDER or index >= NUMBERS // _NUMBERS_OF_A_FOLDER:
        sys.exit("too many mutants or folders: raise the limits in generate.py and switches.h")
    return unit, mutants


def main(index: str, unit_path: str, list_path: str, *files: str) -> None:
    unit, mutants = generate(int(index), {file: pathlib.Path(file).read_text() for file in files})
    pathlib.Path(unit_path).write_text(unit)
    pathlib.Path(list_path).write_text(json.dumps([asdict(mutant) for mutant in mutants]))


if __name__ == "__main__":
    main(*sys.argv[1:])
