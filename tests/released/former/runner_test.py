#!/usr/bin/env python3
"""The runner of former tests reports failures, stale entries and a missing history."""

import os
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, os.getcwd())

from tests.released.former import parts  # noqa: E402
from tests.released.former.left_out import LeftOut  # noqa: E402
from tests.released.former.tree import Failure, Tree  # noqa: E402

CASES = """
import os, unittest

class Cases(unittest.TestCase):
    def test_fails(self):
        self.fail()

    def test_passes(self):
        if "CRASH" in os.environ:
            os._exit(0)

unittest.main()
"""


def entry(*tests, release="1.0.0", reason="why"):
    text = f"[[wrong_result]]\nreleases = [{release!r}]\ntests = {list(tests)}\nreason = {reason!r}"
    return LeftOut(text, "1.0.0", ["1.0.0", "2.0.0"])


class RunnerTest(unittest.TestCase):
    def setUp(self):
        top, checkout = (self.enterContext(tempfile.TemporaryDirectory()) for _ in range(2))
        self.tree = Tree(pathlib.Path(top), pathlib.Path(checkout), None)
        (self.tree.top / "a.py").write_text(CASES)

    def judge(self, left_out, **variables):
        test = parts.Test("a.py", [], parts.UNITTEST, None)
        return left_out.judge_run(test, *self.tree.run([sys.executable, "a.py"], **variables))

    def test_a_failure_is_reported_unless_this_release_lists_it(self):
        self.assertEqual(self.judge(entry("a.py::Cases.test_fails")), [])
        complaints = self.judge(entry("a.py::Cases.test_fails", release="2.0.0"))
        self.assertEqual(complaints, ["a.py::Cases.test_fails failed"])

    def test_a_listed_case_that_passes_is_stale(self):
        complaints = self.judge(entry("a.py::Cases.test_fails", "a.py::Cases.test_passes"))
        self.assertEqual(complaints, ["stale entry: a.py::Cases.test_passes did not fail"])

    def test_a_run_that_is_cut_short_fails(self):
        (complaint,) = self.judge(entry("a.py::Cases.test_fails"), CRASH="1")
        self.assertIn("without a result", complaint)

    def test_an_entry_for_something_unknown_is_stale(self):
        with self.assertRaisesRegex(Failure, "stale.*b.py"):
            entry("b.py").remove_files(self.tree.top)
        with self.assertRaisesRegex(Failure, "stale.*b.py"):
            entry("b.py::case").check_names({"a.py"})
        with self.assertRaisesRegex(Failure, "stale.*3.0.0"):
            entry("a.py", release="3.0.0")

    def test_an_entry_needs_a_reason(self):
        with self.assertRaisesRegex(Failure, "a reason"):
            entry("a.py", reason="")

    def test_a_file_is_unchanged_only_if_the_checkout_has_its_bytes(self):
        self.assertFalse(self.tree.is_unchanged(["*.py"]))
        (self.tree.checkout / "a.py").write_text(CASES + "\n")
        self.assertFalse(self.tree.is_unchanged(["*.py"]))
        (self.tree.checkout / "a.py").write_text(CASES)
        self.assertTrue(self.tree.is_unchanged(["*.py"]))

    def test_no_run_finds_the_temporary_files_of_another(self):
        script = 'cd "${TEST_TMPDIR:?}" && ls && touch fence'
        for _ in range(2):
            self.assertEqual(self.tree.run(["sh", "-c", script]), (0, ""))

    def test_a_checkout_without_the_history_is_explained(self):
        with self.assertRaisesRegex(Failure, "whole history"):
            self.tree.extract("0" * 40)


if __name__ == "__main__":
    unittest.main()
