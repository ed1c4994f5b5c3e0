"""Skips a test on a machine that lacks what the test needs. See needs.sh."""

import subprocess


def skip_without(test, feature):
    command = ["tests/runner/needs.sh", test.id().removeprefix("__main__."), feature]
    result = subprocess.run(command, capture_output=True, text=True)
    if result.returncode == 77:
        test.skipTest(result.stdout.strip())
    test.assertEqual(result.returncode, 0, result.stdout + result.stderr)
