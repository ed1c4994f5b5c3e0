"""Lints new Python and shell files, and checks that no new file escapes its linter."""

import ast
import hashlib
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from tests.lint.tidy import tidy

TREE = pathlib.Path("WORKSPACE").resolve().parent
EXEMPT = ast.literal_eval((TREE / "tests/lint/exempt.bzl").read_text().partition("EXEMPT =")[2])
# Of the exempt files' original paths, which never change.
EXEMPT_SHA256 = "0a7bb1a1b62dffd32b46abae9a8d8a5269d275b71c9222389c2fcce68da0057e"

IGNORED = (".git", ".cache", "node_modules", "dist")
FLAKE8 = ["/usr/bin/python3", "-m", "flake8", f"--config={TREE}/.flake8"]
MYPY = ["env", "MYPYPATH=tools/python", "/usr/bin/python3", "-m", "mypy", "--strict"]
MYPY += ["--follow-imports=silent", "--explicit-package-bases", "--cache-dir=/dev/null"]
SHELLCHECK = ["shellcheck"]
GO_MODULES = ("tools/go/", "tools/dev/benchmark/load/", "tests/tools/go/")
GO_SERVICES = ["tools/examples/service/service.go"]
JAVA_FOLDERS = (
    "tools/java/", "tools/dev/benchmark/load/", "tools/examples/service/", "tests/tools/java/"
)
NODE_PACKAGES = ("tools/node/src/", "tests/e2e/clients/node/")


def language_of(path):
    by_suffix = {".cc": "c++", ".h": "c++", ".c": "c", ".py": "python", ".sh": "shell", ".go": "go"}
    by_suffix |= {".ts": "typescript", ".java": "java"}
    if path.suffix:
        return by_suffix.get(path.suffix)
    with open(path, "rb") as file:
        first_line = file.readline()
    if re.match(rb"#!.*python", first_line):
        return "python"
    return "shell" if re.match(rb"#!.*sh\b", first_line) else None


def new_files(language):
    exempt = {today or original for original, today in EXEMPT.items()}
    found = []
    for folder, subfolders, names in os.walk(TREE):
        subfolders[:] = [name for name in subfolders if name not in IGNORED]
        for path in (pathlib.Path(folder, name) for name in names):
            relative = str(path.relative_to(TREE))
            if relative not in exempt and path.is_file() and language_of(path) == language:
                found.append(relative)
    return sorted(found)


def findings(linter, files):
    if not files:
        return ""
    result = subprocess.run([*linter, *files], cwd=TREE, capture_output=True, text=True)
    return "" if result.returncode == 0 else f"{linter}:\n{result.stdout}{result.stderr}"


def is_in_a_room(path):
    """Whether a macro compiles the file, and therefore gives it to clang-tidy."""
    build = path.with_name("BUILD")
    text = build.read_text() if build.exists() else ""
    plain_rules = re.findall(r"^\[?cc_\w+\(.*?^\)", text, re.M | re.S)
    has_room = re.search(r"^(room|room_tests|fuzz_target)\(", text, re.M)
    return bool(has_room) and not any(f'"{path.name}"' in rule for rule in plain_rules)


class NewFiles(unittest.TestCase):
    def assert_clean(self, linter, files):
        if text := findings(linter, files):
            self.fail(text)

    def test_python_passes_flake8(self):
        self.assertIn("tests/lint/lint_test.py", new_files("python"))
        self.assert_clean(FLAKE8, new_files("python"))

    def test_python_source_passes_mypy(self):
        source = [file for file in new_files("python") if not file.startswith("tests/")]
        self.assert_clean(MYPY, source)

    def test_scripts_pass_shellcheck(self):
        self.assertIn("tests/lint/lint_test.sh", new_files("shell"))
        self.assert_clean(SHELLCHECK, new_files("shell"))

    def test_cpp_is_in_a_room(self):
        outside = [file for file in new_files("c++") if not is_in_a_room(TREE / file)]
        self.assertEqual(outside, [], "build these with room(), so that clang-tidy checks them")

    def test_go_is_in_a_vetted_module(self):
        self.assertIn("tools/go/coordinator.go", new_files("go"))
        outside = [file for file in new_files("go") if not file.startswith(GO_MODULES)]
        self.assertEqual(outside, GO_SERVICES, "move these to where go_lint_test checks them")

    def test_typescript_is_in_the_linted_package(self):
        outside = [file for file in new_files("typescript") if not file.startswith(NODE_PACKAGES)]
        self.assertEqual(outside, [], "move these to where node_test checks them")

    def test_java_is_where_checkstyle_looks(self):
        self.assertIn("tools/dev/benchmark/load/Pairs.java", new_files("java"))
        outside = [file for file in new_files("java") if not file.startswith(JAVA_FOLDERS)]
        self.assertEqual(outside, [], "move these to where //tests/tools/java:lint_test looks")

    def test_every_language_has_a_linter(self):
        self.assertEqual(new_files("c"), [], "add clang-tidy for C to this test")


class Exemptions(unittest.TestCase):
    def test_the_list_follows_moves(self):
        for original, today in EXEMPT.items():
            if today != "deleted":
                self.assertTrue((TREE / (today or original)).exists(), today or original)

    def test_the_list_does_not_grow(self):
        originals = "\n".join(sorted(EXEMPT)).encode()
        self.assertEqual(hashlib.sha256(originals).hexdigest(), EXEMPT_SHA256)


class EachGateFails(unittest.TestCase):
    def plant(self, name, text):
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["TEST_TMPDIR"]))
        path = pathlib.Path(folder, name)
        path.write_text(text)
        return path

    def test_flake8(self):
        self.assertIn("F401", findings(FLAKE8, [self.plant("a.py", "import os\n")]))

    def test_mypy(self):
        source = self.plant("a.py", "def f(x):\n    return x\n")
        self.assertIn("no-untyped-def", findings(MYPY, [source]))

    def test_shellcheck(self):
        self.assertIn("SC2086", findings(SHELLCHECK, [self.plant("a.sh", "#!/bin/sh\nrm $1\n")]))

    def test_clang_tidy(self):
        source = self.plant("a.cc", "\nint* Null() { return 0; }\n")
        header = self.plant("b.h", "inline double Half(int x) { return x / 2; }\n")
        code, text = tidy([str(source), str(header)], source.parent)
        self.assertNotEqual(code, 0)
        self.assertRegex(text, r"a\.cc:2:.*modernize-use-nullptr")
        self.assertRegex(text, r"b\.h:1:.*bugprone-integer-division")

    def test_cpp_outside_a_room(self):
        build = self.plant("BUILD", 'room(name = "a")\n\ncc_binary(\n    srcs = ["b.cc"],\n)\n')
        self.assertTrue(is_in_a_room(build.with_name("a.cc")))
        self.assertFalse(is_in_a_room(build.with_name("b.cc")))


if __name__ == "__main__":
    unittest.main()
