#!/bin/bash
# Runs the given classes of released_test.py with Debian's Python.
exec python3 -B -m tests.released.released_test "$@"
