"""The fenced blocks of the README and the manual."""

import dataclasses
import pathlib
import re
import textwrap

PAGES = [pathlib.Path("README.md"), pathlib.Path("tools/ARCHITECTURE.md"),
         pathlib.Path("tools/dev/benchmark/README.md"),
         *sorted(pathlib.Path("tools/docs").glob("*.md"))]
PROGRAMS_AND_FILES = set("c cmake cpp go haproxy java js nginx python sql toml ts xml".split())
DIAGRAMS_AND_OUTPUT = {"", "text"}


@dataclasses.dataclass(frozen=True)
class Block:
    page: str
    line: int
    language: str
    text: str

    def __str__(self):
        return f"{self.page}:{self.line}"

    def has_commands(self):
        if self.language in DIAGRAMS_AND_OUTPUT:
            return bool(re.search(r"^(\$ |cachalot [a-z-]+ |tools/bazel )", self.text, re.M))
        return self.language not in PROGRAMS_AND_FILES

    def commands(self):
        """One entry for each command. In a block with prompts, the other lines are output."""
        lines = re.findall(r"(?:.*\\\n)*.+", self.text)
        return [line[2:] for line in lines if line.startswith("$ ")] or lines

    def script(self):
        return "\n".join(self.commands())


def parse(page, text):
    return [Block(page, text.count("\n", 0, match.start()) + 1, match[1], textwrap.dedent(match[2]))
            for match in re.finditer(r"^ *```(\w*)\n(.*?)^ *```$", text, re.M | re.S)]


BLOCKS = [block for page in PAGES
          for block in parse("top" if page == PAGES[0] else page.stem, page.read_text())]


def find(page, words):
    """The only block that has these words on a page of the manual, or on "top", the README."""
    found = [block for block in BLOCKS if block.page == page and words in block.text]
    assert len(found) == 1, f"{len(found)} blocks of the page {page} have {words!r}"
    return found[0]
