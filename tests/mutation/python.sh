#!/bin/bash
#
# python.sh MODULE [ARGUMENT...]: runs a module of the tree.

set -euo pipefail

export TEST_SRCDIR="${TEST_SRCDIR:-${PWD%/*}}"
exec python3 -B -m "$@"
