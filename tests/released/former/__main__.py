"""Runs the client and command tests of a release against the current build. See ../README.md."""

import argparse
import pathlib
import signal
import sys
import tempfile
import time

from tests.released import releases, survey
from tests.released.former.left_out import LeftOut
from tests.released.former.parts import PARTS
from tests.released.former.tree import Failure, Tree

COMMITS = {
    release.name: (release / "commit.txt").read_text().strip()
    for release in releases.all_releases()
    if (release / "commit.txt").exists()
}


def parse_options():
    parser = argparse.ArgumentParser(prog="python3 -m tests.released.former", description=__doc__)
    parser.add_argument("parts", nargs="+", choices=PARTS)
    parser.add_argument("--release", choices=COMMITS, default=list(COMMITS)[-1])
    parser.add_argument("--prefix", type=pathlib.Path, help="an installation of this checkout")
    parser.add_argument("--only", default="", metavar="TEXT", help="tests with TEXT in their name")
    parser.add_argument(
        "--alone", choices=["yes", "no"], help="only the tests that need an idle machine, or not"
    )
    parser.add_argument("--all", action="store_true", help="also tests whose files are unchanged")
    return parser.parse_args()


def install(folder):
    installer = pathlib.Path("tools/install/install")
    if not installer.exists():
        raise Failure("outside Bazel, name an installation of this checkout with --prefix")
    survey.output_of(installer, f"--prefix={folder}")
    return folder


def choose(tree, left_out, options):
    parts = {name: part(tree) for name, part in PARTS.items()}
    left_out.check_names({test.name for tests in parts.values() for test in tests})
    tests = [test for part in options.parts for test in parts[part] if options.only in test.name]
    if options.alone:
        tests = [test for test in tests if test.runs_alone == (options.alone == "yes")]
    if not tests:
        raise Failure("the release has no such test")
    chosen = []
    for test in tests:
        # A listed case runs in any event, so that a stale entry is found.
        if options.all or test.name in left_out.cases or not tree.is_unchanged(test.files):
            chosen.append(test)
        else:
            print(f"same    {test.name}", flush=True)
    return chosen


def run(tests, left_out):
    complaints = []
    for test in tests:
        start = time.monotonic()
        try:
            code, output = test.run(tests)
            found = left_out.judge_run(test, code, output)
        except Failure as failure:
            output, found = str(failure), [f"{test.name} does not build"]
        print(f"{'FAILED' if found else 'ok':8}{test.name} ({time.monotonic() - start:.0f} s)")
        print(output if found else "", end="", flush=True)
        complaints += found
    return complaints


def main(options):
    # In Bazel's runfiles this file is a link into the checkout, which has the history.
    checkout = pathlib.Path("WORKSPACE").resolve(strict=True).parent
    entries = pathlib.Path(__file__).with_name("left_out.toml").read_text()
    left_out = LeftOut(entries, options.release, COMMITS)
    # Not under TEST_TMPDIR, whose path is too long for a Unix socket.
    with tempfile.TemporaryDirectory(prefix="former.", dir="/tmp") as folder:
        top = pathlib.Path(folder)
        top.chmod(0o755)  # Some tests run programs as other users.
        prefix = options.prefix.resolve() if options.prefix else install(top / "prefix")
        tree = Tree(top, checkout, prefix)
        tree.extract(COMMITS[options.release])
        left_out.remove_files(top)
        tree.link_product()
        tests = choose(tree, left_out, options)
        complaints = run(tests, left_out)
    print(f"{len(tests)} tests of {options.release} ran, with {len(complaints)} complaints")
    print(*complaints, sep="\n")
    return bool(complaints)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        sys.exit(main(parse_options()))
    except Failure as failure:
        sys.exit(f"former tests: {failure}")
