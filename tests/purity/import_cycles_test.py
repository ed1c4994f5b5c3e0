#!/usr/bin/env -S python3 -B
"""No module of the Python or the Node.js package depends on itself, even for a type."""

import ast
import graphlib
import os
import pathlib
import re
import unittest


def read(folder, pattern):
    top = pathlib.Path(folder)
    return {str(file.relative_to(top)): file.read_text() for file in top.rglob(pattern)}


def names_in_package(source):
    """Each X that the source imports or uses as `cachalot.X`."""
    for node in ast.walk(ast.parse(source)):
        paths = []
        if isinstance(node, ast.Import):
            paths = [each.name for each in node.names]
        elif isinstance(node, ast.ImportFrom):
            module = ".".join(filter(None, [node.level and "cachalot", node.module]))
            paths = [f"{module}.{each.name}" for each in node.names]
        elif isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name):
            paths = [f"{node.value.id}.{node.attr}"]
        yield from (path.split(".")[1] for path in paths if path.startswith("cachalot."))


def python_graph(sources):
    """A name that `__init__.py` re-exports counts as an import of the module that defines it.

    Lock and Member, which `__init__.py` itself defines, may be used anywhere.
    """
    modules = {
        each.asname or each.name: node.module.removeprefix("cachalot.")
        for node in ast.parse(sources["__init__.py"]).body
        if isinstance(node, ast.ImportFrom) and node.module not in (None, "cachalot")
        for each in node.names
    }
    return {
        file: {f"{modules.get(name, name)}.py" for name in names_in_package(source)}
        for file, source in sources.items()
    }


def typescript_graph(sources):
    return {
        file: {
            os.path.normpath(os.path.join(os.path.dirname(file), f"{stem}ts"))
            for stem in re.findall(r"""["'](\.\.?/\S+\.[cm]?)js["']""", source)
        }
        for file, source in sources.items()
    }


def find_cycle(graph):
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        return " -> ".join(reversed(error.args[1]))
    return None


class ImportCycles(unittest.TestCase):
    def test_the_python_package_has_none(self):
        graph = python_graph(read("tools/python/cachalot", "*.py"))
        self.assertIn("_client.py", graph["__init__.py"])
        self.assertIsNone(find_cycle(graph))

    def test_the_node_package_has_none(self):
        graph = typescript_graph(read("tools/node/src", "*.*ts"))
        self.assertIn("client.ts", graph["index.ts"])
        self.assertIsNone(find_cycle(graph))

    def test_each_form_of_a_python_import_counts(self):
        sources = {"__init__.py": "from cachalot.a import A", "a.py": "import cachalot.b"}
        for source in (
            "if TYPE_CHECKING: from cachalot.a import A",
            "def f(): from cachalot import a",
            "from . import a",
            "value: cachalot.A",
        ):
            self.assertTrue(find_cycle(python_graph(sources | {"b.py": source})), source)

    def test_an_import_of_a_typescript_type_counts(self):
        sources = {"a.ts": 'export * from "./c/b.js";', "c/b.ts": 'import type A from "../a.js";'}
        self.assertTrue(find_cycle(typescript_graph(sources)))


if __name__ == "__main__":
    unittest.main()
