"""The generator changes one thing at a time, and only a named failure is a catch."""

import os
import pathlib
import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

from tests.mutation import catches, selection
from tests.mutation.generate import generate
from tests.mutation.search import search

SOURCE = """#include <cstdio>
constexpr bool Fits(int a) { return a >= 2 && a != 3; }
static_assert(Fits(2));
int main() {
  int n = 0;  // if (n < 1)
  n += std::min(1, 5);
  if (n == 7 ||
      n < 1) n = 9;
  if (n != 0) std::printf("%d if (%d%d%d)", n, Fits(1), Fits(2), Fits(3));
}
"""
UNIT, MUTANTS = generate(1, {"a.cc": SOURCE})


class Generator(unittest.TestCase):
    def test_each_mutant_has_its_own_effect_in_one_build(self):
        program = pathlib.Path(os.environ["TEST_TMPDIR"], "mutated")
        build = ["g++", "-std=c++23", "-I.", "-o", program, "tests/mutation/switches.cc"]
        subprocess.run([*build, "-xc++", "-"], input=UNIT, text=True, check=True)

        def output(numbers):
            return catches.run([program], 10, CACHALOT_MUTANTS=numbers)[1]

        self.assertEqual(output(""), "1 if (010)")
        self.assertEqual(
            [(one.line, one.kind, one.text, output(str(one.number))) for one in MUTANTS],
            [
                (2, "result", "a >= 2", "1 if (110)"),
                (2, "comparison", "a >= 2", "1 if (000)"),
                (2, "result", "a != 3", "1 if (011)"),
                (6, "statement", "n += std::min(1, 5)", "9 if (010)"),
                (6, "extremum", "std::min(1, 5)", "5 if (010)"),
                (7, "clause", "n == 7", "1 if (010)"),
                (8, "clause", "n < 1", "1 if (010)"),
                (8, "comparison", "n < 1", "9 if (010)"),
                (9, "guard", "n != 0", ""),
            ],
        )

    def test_a_diff_selects_its_new_lines(self):
        diff = "+++ a.cc\n@@ -1 +2,0 @@\n@@ -5 +6 @@\n@@ -7 +8,2 @@\n+++ b.cc\n@@ -7 +7 @@\n"
        self.assertEqual({one.line for one in selection.in_diff(MUTANTS, diff)}, {6, 8, 9})

    def test_a_sample_survives_other_edits(self):
        moved = generate(2, {"a.cc": "\n" + SOURCE})[1]
        before, after = ([m.name for m in selection.sample(ms, 3, 1)] for ms in (MUTANTS, moved))
        self.assertEqual(before, after)

    def test_a_catch_has_a_name(self):
        for exit_code, output, name in [
            (0, "FAILED: as the test expects", None),
            (1, "seed 7 FAILED: two leaders", "two leaders"),
            (1, "[  FAILED  ] Suite.Case (1 ms)", "Suite.Case"),
            (-signal.SIGABRT, "a.cc:1: CHECK(x) failed. ", "a.cc:1: CHECK(x) failed"),
            (-signal.SIGSEGV, "", "crash: SIGSEGV"),
        ]:
            self.assertEqual(catches.name_catch(exit_code, output), name)
        spinning = catches.run(["sh", "-c", "while :; do :; done"], 0.5)
        self.assertEqual(catches.name_catch(*spinning), "hang")
        for exit_code in 1, 127, -signal.SIGKILL:
            with self.assertRaises(catches.Unexplained):
                catches.name_catch(exit_code, "unknown option")

    def test_mutants_that_fail_only_together_survive(self):
        def catch(group):
            return "failed" if 5 in group or {1, 2} <= set(group) else None

        blind = SimpleNamespace(seconds=1, reached=range(9), catch=lambda group: None)
        keen = SimpleNamespace(seconds=2, reached=range(9), catch=catch)
        caught = search(list(range(9)), [blind, keen], ThreadPoolExecutor(1), together=9)
        self.assertEqual(list(caught), [5])


if __name__ == "__main__":
    unittest.main()
