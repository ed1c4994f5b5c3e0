"""Finds the places at which a C++ source can be mutated. It relies on clang-format's layout."""

import re
from dataclasses import dataclass
from typing import Iterator

KINDS = ("guard", "clause", "statement", "result", "comparison", "extremum")

_COMMENT_OR_LITERAL = re.compile(
    r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\])+'""", re.S
)
_CALL_OR_ASSIGNMENT = re.compile(
    r"(?:\+\+|--)\w|[A-Za-z_][\w:]*(?:(?:\.|->)\w+|\[[^\]\n]*\])*(?:\(| [-+|&]?=\s)"
)
# Macros, declarations and enumerators, and statements that only count or reserve.
_NO_EFFECT = re.compile(
    r"[A-Z_]+\(|static_|operator|k[A-Z]"
    r"|.*(?:= (?:delete|default)$|\breserve\(|[Cc]ounters?_?\b|\bstats_?\b)",
    re.S,
)
_DEFINITION = re.compile(r"\)\s*(\{|:\s+\w+_\(|const|noexcept|override)")
_ORDER = re.compile(r"(?<=\s)[<>]=?(?=\s)")
_ORDER_NAMES = {"<": "Less", "<=": "LessEqual", ">": "Greater", ">=": "GreaterEqual"}

Span = tuple[int, int]


@dataclass(frozen=True)
class Site:
    """A span of the source, and the edits that make it switchable. # stands for its number."""

    kind: str
    span: Span
    before: str
    after: str
    replaced: tuple[int, int, str] | None = None


def _outline(code: str, start: int, stop: str = "") -> str:
    """The code up to `stop` or an unmatched bracket, with the contents of brackets blanked."""
    depth, outline = 0, []
    for at in range(start, len(code)):
        character = code[at]
        if depth == 0 and character in stop + ")]}":
            break
        depth -= character in ")]}"
        outline.append("_" if depth else character)
        depth += character in "([{"
    return "".join(outline)


def _operands(outline: str, start: int, operator: str) -> Iterator[tuple[str, Span]]:
    for operand in re.split(operator, outline):
        yield operand, (start, start + len(operand))
        start += len(operand) + 2


def _condition(outline: str, start: int, kind_alone: str, kind_among: str) -> Iterator[Site]:
    if re.search(r" =\s|\?", outline):
        return
    is_conjunction = "&&" in outline and "||" not in outline
    operands = list(_operands(outline, start, "&&" if is_conjunction else r"\|\|"))
    omission = ") || ::mutation::On(#))" if is_conjunction else ") && !::mutation::On(#))"
    for _, span in operands:
        yield Site(kind_among if len(operands) > 1 else kind_alone, span, " ((", omission)
    for operand, span in _operands(outline, start, r"&&|\|\|"):
        orders = list(_ORDER.finditer(operand))
        if len(orders) == 1 and not re.search(r"\s(==|!=|<=>|[&|^])\s", operand):
            order = orders[0]
            comma = (span[0] + order.start(), span[0] + order.end(), ",")
            yield Site("comparison", span, f" ::mutation::{_ORDER_NAMES[order[0]]}(#, ", ")", comma)


def _conditions(code: str) -> Iterator[Site]:
    for match in re.finditer(r"(?<!#)\bif \(", code):
        outline = _outline(code, match.end())
        initializer = outline.rfind(";") + 1
        yield from _condition(outline[initializer:], match.end() + initializer, "guard", "clause")
    for match in re.finditer(r"\breturn\s|\bconst bool \w+ =\s", code):
        outline = _outline(code, match.end(), ";")
        if re.search(r"^\s*!|\s(&&|\|\||[=!]=|[<>]=?)\s", outline):
            yield from _condition(outline, match.end(), "result", "result")


def _statements(code: str) -> Iterator[Site]:
    for match in re.finditer(r"[;{}]\s*\n +", code):
        start = match.end()
        if not _CALL_OR_ASSIGNMENT.match(code, start):
            continue
        outline = _outline(code, start, ";")
        end = start + len(outline)
        if code[end] != ";" or _DEFINITION.search(outline) or _NO_EFFECT.match(code[start:end]):
            continue
        omission = "::mutation::On(#) ? void() : static_cast<void>("
        yield Site("statement", (start, end), omission, ")")


def _extrema(code: str) -> Iterator[Site]:
    for match in re.finditer(r"\bstd::(min|max)(<[\w:]+>)?\(", code):
        end = match.end() + len(_outline(code, match.end())) + 1
        call = f"::mutation::{match[1].title()}{match[2] or ''}(#, "
        yield Site("extremum", (match.start(), end), "", "", (*match.span(), call))


def find_sites(text: str) -> list[Site]:
    """In the order of the source; an enclosing site comes before those within it."""
    code = _COMMENT_OR_LITERAL.sub(
        lambda match: re.sub(r"[^\n]", " " if match[0][0] == "/" else "x", match[0]), text
    )
    sites = [*_statements(code), *_conditions(code), *_extrema(code)]
    return sorted(sites, key=lambda site: (site.span[0], -site.span[1]))


def instrument(text: str, sites: dict[int, Site]) -> str:
    """The source with a switch at each numbered site. Every line keeps its number."""
    edits = []
    for number, site in sites.items():
        # At one position, inner sites close first and outer sites open first.
        edits.append((site.span[1], -number, site.span[1], site.after))
        edits.append((site.span[0], number, site.span[0], site.before))
        if site.replaced:
            edits.append((site.replaced[0], number, *site.replaced[1:]))
    for start, number, end, insert in sorted(edits, reverse=True):
        text = text[:start] + insert.replace("#", str(abs(number))) + text[end:]
    return text
