"""The generated mutants of sample.tsv are still caught, by a check that passes without them."""

import functools
import os
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.mutation import checks, selection

control = functools.cache(checks.control)


def is_caught(mutant, last_check):
    program, argument = last_check.split()
    # A seed gives another run after a change of the plan, and a test may be renamed.
    is_seed = program == checks.SIMULATOR
    others = checks.seed_arguments(100) if is_seed else checks.test_arguments(program)
    for each in [argument, *others]:
        check = control(program, each)
        assert check, f"{program} {each} fails without a mutant"
        if mutant.number in check.reached and (reason := check.catch([mutant.number])):
            print(f"{mutant}\n  {check}: {reason}")
            return True
    return False


class Sample(unittest.TestCase):
    def test_no_mutant_that_was_caught_survives(self):
        mutants = {mutant.name: mutant for mutant in selection.read_mutants()}
        lines = (checks.FOLDER / "sample.tsv").read_text().splitlines()
        rows = [line.split("\t") for line in lines]
        sample = {mutants[name]: check for name, check, _ in rows if name in mutants}
        self.assertGreater(len(sample), len(rows) * 3 / 4, "renew sample.tsv: see README.md")
        with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
            verdicts = zip(sample, pool.map(is_caught, sample, sample.values()))
            self.assertEqual([str(mutant) for mutant, caught in verdicts if not caught], [])


if __name__ == "__main__":
    unittest.main()
