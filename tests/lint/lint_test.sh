#!/bin/bash
# Runs lint_test.py with Debian's Python, which has Debian's flake8 and mypy.
exec /usr/bin/python3 -B -m tests.lint.lint_test "$@"
