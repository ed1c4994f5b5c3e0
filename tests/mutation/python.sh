#!/bin/bash
#
# python.sh MODULE [ARGUMENT...]: runs a module of the tree with Debian's Python.

set -euo pipefail

export TEST_SRCDIR="${TEST_SRCDIR:-${PWD%/*}}"
exec /usr/bin/python3 -B -m "$@"
