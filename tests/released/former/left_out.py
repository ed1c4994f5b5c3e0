"""Reads left_out.toml, and judges the result of a test by it."""

import collections
import tomllib

from tests.released.former.tree import Failure

KINDS = {"internals", "wrong_result", "superseded", "special_setup"}


class LeftOut:
    """The entries of one release."""

    def __init__(self, text, release, known_releases):
        self.files = set()
        self.cases = collections.defaultdict(set)
        for kind, entries in tomllib.loads(text).items():
            for entry in entries:
                if kind not in KINDS or not all(map(entry.get, ["releases", "tests", "reason"])):
                    raise Failure(f"an entry needs releases, tests, a reason and one of {KINDS}")
                if unknown := set(entry["releases"]) - set(known_releases):
                    raise Failure(f"stale entry: the tests of {unknown} are not run")
                for name in entry["tests"] if release in entry["releases"] else []:
                    test, _, case = name.partition("::")
                    if case:
                        self.cases[test].add(case)
                    else:
                        self.files.add(test)

    def remove_files(self, top):
        for file in sorted(self.files):
            if not (top / file).is_file():
                raise Failure(f"stale entry: the release has no file {file}")
            (top / file).unlink()

    def check_names(self, names):
        if unknown := self.cases.keys() - names:
            raise Failure(f"stale entry: the release has no test {unknown}")

    def judge(self, name, failed_cases):
        """The complaints about a test that ran to its end. Exactly its listed cases must fail."""
        listed = self.cases.get(name, set())
        return [f"{name}::{case} failed" for case in sorted(failed_cases - listed)] + [
            f"stale entry: {name}::{case} did not fail" for case in sorted(listed - failed_cases)
        ]

    def judge_run(self, test, code, output):
        failed_cases = test.format.failed_cases(output)
        if not test.format.has_ended(output) or (code != 0 and not failed_cases):
            return [f"{test.name} exited with {code}, without a result for each of its cases"]
        return self.judge(test.name, failed_cases)
