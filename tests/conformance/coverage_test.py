"""Each rule of the contract has a check, each exemption a reason, and mutants can be generated."""

import pathlib
import re
import unittest

from tests.conformance import suite
from tests.conformance.exemptions import CLIENTS, EXEMPTIONS, FEATURES, read_column
from tests.conformance.mutant_sites import sites_of


def mutants_of(text, suffix):
    return {
        " ".join((text[:each.begin] + each.replacement + text[each.end:]).split())
        for each in sites_of(text, suffix)
    }


class Coverage(unittest.TestCase):
    def test_each_rule_of_the_contract_is_checked(self):
        numbered = set()
        for section in pathlib.Path("tests/conformance/contract.md").read_text().split("\n## "):
            numbered |= {f"{section[0]}.{n}" for n in re.findall(r"^(\d+)\. ", section[2:], re.M)}
        checked = {rule.name for rule in suite.RULES if re.fullmatch(r"\d\.\d+", rule.name)}
        self.assertEqual(checked, numbered)

    def test_each_exemption_quotes_the_sentence_that_permits_it(self):
        for each in EXEMPTIONS:
            with self.subTest(each.feature):
                text = " ".join(pathlib.Path(each.page).read_text().split())
                self.assertTrue(each.sentence in text, f"{each.page} lacks: {each.sentence}")

    def test_an_exemption_that_quotes_a_row_has_the_clients_without_a_yes(self):
        columns = {client: read_column(client) for client in CLIENTS}
        for label in columns[CLIENTS[0]]:
            lacking = {client for client in CLIENTS if columns[client][label] != "yes"}
            for each in EXEMPTIONS:
                if label.startswith(each.sentence):
                    self.assertEqual(each.clients, lacking, label)

    def test_rules_and_judges_ask_for_the_features_of_the_table(self):
        asked = set().union(*(rule.needs for rule in suite.RULES))
        for path in pathlib.Path("tests/conformance").glob("*.py"):
            asked.update(re.findall(r'"([a-z-]+)" (?:not )?in [\w.]*features', path.read_text()))
        self.assertEqual(asked, FEATURES)

    def test_mutants_of_python(self):
        text = "def f(s):\n    if s.a < 1 and s.b:\n        s.c = min(1, 2)\n"
        self.assertEqual(mutants_of(text, ".py"), {
            "def f(s): if True and s.b: s.c = min(1, 2)",
            "def f(s): if s.a < 1 and True: s.c = min(1, 2)",
            "def f(s): if s.a <= 1 and s.b: s.c = min(1, 2)",
            "def f(s): if s.a < 1 and s.b: s.c = max(1, 2)",
            "def f(s): if s.a < 1 and s.b: pass",
        })

    def test_mutants_of_languages_with_braces(self):
        text = 'if (a || b) { // c < d\n  e("f < g");\n  int h = 1;\n}'
        self.assertEqual(mutants_of(text, ".java"), {
            'if ( (false && (a))|| b) { // c < d e("f < g"); int h = 1; }',
            'if (a || (false && (b))) { // c < d e("f < g"); int h = 1; }',
            'if (a || b) { // c < d if (false) { e("f < g"); } int h = 1; }',
        })
        self.assertEqual(mutants_of("if a := b(); a {\n\tc++\n}", ".go"), {
            "if a := b(); false && (a) { c++ }",
            "if a := b(); a { if false { c++ } }",
        })


if __name__ == "__main__":
    unittest.main()
