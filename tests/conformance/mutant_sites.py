"""The mechanical changes of tests/mutation/README.md, for Python, Go, JavaScript and Java."""

import ast
import collections
import re

# `begin` and `end` are offsets into the text.
Site = collections.namedtuple("Site", "kind begin end replacement")

_OTHER = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}
_OTHER |= {"min": "max", "max": "min", "Min": "Max", "Max": "Min"}
_TEXTS = re.compile(r"""//.*|/\*[\s\S]*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`[^`]*`""")
_KEYWORDS = "if|else|for|while|switch|case|default|return|throw|break|continue|func|defer|go"
_KEYWORDS += "|const|let|var|type|import|export|package|super|new"
_STATEMENT = re.compile(
    rf"^[ \t]+(?!(?:{_KEYWORDS})\b)"
    r"([\w.\[\]?]+(?:, [\w.\[\]]+)*(?: [-+|&?]*= .*|\(.*\)|\+\+|--));?$",
    re.M,
)


def sites_of(text, suffix):
    sites = _python_sites(text) if suffix == ".py" else _brace_sites(text, suffix)
    return sorted(set(sites), key=lambda each: (each.begin, each.kind))


def _python_sites(text):
    starts = [0, *(each.end() for each in re.finditer("\n", text))]

    def span(node):
        return (starts[node.lineno - 1] + node.col_offset,
                starts[node.end_lineno - 1] + node.end_col_offset)

    functions = [each for each in ast.walk(ast.parse(text)) if isinstance(each, ast.FunctionDef)]
    for function in functions:
        for node in ast.walk(function):
            if isinstance(node, ast.If) and not isinstance(node.test, (ast.BoolOp, ast.NamedExpr)):
                yield Site("guard", *span(node.test), "False")
            elif isinstance(node, ast.BoolOp):
                for each in node.values:
                    yield Site("clause", *span(each), str(isinstance(node.op, ast.And)))
            elif isinstance(node, ast.Compare):
                begin, end = span(node.left)[1], span(node.comparators[0])[0]
                if (sign := text[begin:end].strip()) in _OTHER:
                    yield Site("comparison", begin, end, f" {_OTHER[sign]} ")
            elif isinstance(node, ast.Call) and getattr(node.func, "id", "") in ("min", "max"):
                yield Site("extremum", *span(node.func), _OTHER[node.func.id])
            elif _is_effect(node) and function.name != "__init__":
                yield Site("statement", *span(node), "pass")


def _is_effect(node):
    """Without a declaration, the mutant would only crash."""
    if isinstance(node, ast.Assign):
        return isinstance(node.targets[0], (ast.Attribute, ast.Subscript))
    is_call = isinstance(node, ast.Expr) and isinstance(node.value, ast.Call)
    return is_call or isinstance(node, (ast.AugAssign, ast.Delete))


def _operands(code, begin, end):
    """The spans between the operators && and || of one level, and whether && binds each."""
    depth, cuts = 0, [(begin, begin, "")]
    for found in re.finditer(r"[(\[{]|[)\]}]|&&|\|\|| \? ", code[begin:end]):
        depth += (found[0] in "([{") - (found[0] in ")]}")
        if depth == 0 and found[0] == " ? ":
            end = begin + found.start()
            break
        if depth == 0 and found[0] in ("&&", "||"):
            cuts.append((begin + found.start(), begin + found.end(), found[0]))
    cuts.append((end, end, ""))
    return [(a[1], b[0], "&&" in (a[2], b[2])) for a, b in zip(cuts, cuts[1:])]


def _end_of(code, begin, closers):
    depth = 0
    for at in range(begin, len(code)):
        if depth == 0 and re.match(closers, code[at:at + 3]):
            return at
        depth += (code[at] in "([{") - (code[at] in ")]}")
        if depth < 0:
            return at
    return len(code)


def _conditions(code, suffix):
    """The spans of conditions, and whether each is that of an `if`."""
    for found in re.finditer(r"\bif " if suffix == ".go" else r"\bif \(", code):
        begin, end = found.end(), _end_of(code, found.end(), r" \{\n")
        yield max(begin, code.rfind(";", begin, end) + 1), end, True
    for found in re.finditer(r"\breturn |\bcase | :?= ", code):
        closers = r"[\n;]|:\n" if suffix == ".go" else ";"
        yield found.end(), _end_of(code, found.end(), closers), False


def _brace_sites(text, suffix):
    code = _TEXTS.sub(lambda found: re.sub(r"[^\n]", " _"[found[0][0] != "/"], found[0]), text)
    for begin, end, is_if in _conditions(code, suffix):
        operands = _operands(code, begin, end)
        for first, last, is_conjunct in operands:
            # The operand stays, so that its variables are still used.
            kept = text[first:last].strip()
            if len(operands) > 1:
                form = " (true || ({})) " if is_conjunct else " (false && ({})) "
                yield Site("clause", first, last, form.format(kept).rstrip())
            elif is_if:
                yield Site("guard", first, last, f" false && ({kept})")
    for found in re.finditer(r"(?<= )[<>]=?(?= )", code):
        yield Site("comparison", *found.span(), _OTHER[found[0]])
    for found in re.finditer(r"(?:(?<=Math\.)m|(?<![\w.])M)(?:in|ax)(?=\()", code):
        yield Site("extremum", *found.span(), _OTHER[found[0]])
    for found in _STATEMENT.finditer(code):
        line = found[1]
        is_whole = _end_of(line + ";", 0, ";") == len(line) and not line.endswith(("&&", "||", ","))
        is_declaration = re.fullmatch(r"this\.(\w+) = \1;?", line) or line.endswith("{")
        if is_whole and not is_declaration and (suffix == ".go" or found[0].endswith(";")):
            kept = text[found.start(1):found.end(1)].rstrip(";")
            form = "if false {{ {} }}" if suffix == ".go" else "if (false) {{ {}; }}"
            yield Site("statement", found.start(1), found.end(), form.format(kept))
