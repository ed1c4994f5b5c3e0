#!/bin/bash
# Runs tests of a release with Debian's Python. The arguments are those of __main__.py.
exec /usr/bin/python3 -B -m tests.released.former "$@"
