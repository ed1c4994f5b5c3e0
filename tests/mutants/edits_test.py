"""Every written mutant applies to its source, whether or not it is built."""

import pathlib
import unittest

from tests.mutants.apply import apply, read_edits
from tests.mutants.choose import choose


class Edits(unittest.TestCase):
    def test_every_mutant_changes_its_source(self):
        paths = list(pathlib.Path("tests/mutants").glob("*.mutant"))
        self.assertTrue(paths)
        for path in paths:
            with self.subTest(path.name):
                edits = read_edits(path.read_text())
                source = pathlib.Path(edits[0].file).read_text()
                self.assertNotEqual(apply(edits, edits[0].file, source).split(), source.split())

    def test_a_text_matches_after_reformatting(self):
        edits = read_edits("Why.\n--- a.cc\nf(a, b);\n+++\ng();\n--- a.cc\nh();\n+++")
        self.assertEqual(apply(edits, "a.cc", "{ f(\n  a,\n  b); h(); }"), "{ g();  }")

    def test_a_missing_or_ambiguous_text_is_refused(self):
        for count in 0, 2:
            with self.assertRaisesRegex(ValueError, f"{count} times"):
                apply(read_edits("--- a.cc\nf();\n+++\n"), "a.cc", "f();" * count)

    def test_mutants_of_changed_files_are_chosen_and_the_others_vary(self):
        files = {f"m{i}": f"{i}.cc" for i in range(100)}
        one, two = (choose(files, f"{commit}\n\n42.cc\n") for commit in "ab")
        self.assertIn("m42", set(one) & set(two))
        self.assertNotEqual(set(one), set(two))


if __name__ == "__main__":
    unittest.main()
