#!/bin/bash
#
# python_test.sh FILE [ARGUMENT...]: runs a test that uses the Python package and the program.

set -euo pipefail

export CACHALOT_LIBRARY="${PWD}/tools/install/libcachalot.so"
export CACHALOT_PROGRAM="${PWD}/tools/cachalot"
export PYTHONPATH="${PWD}/tools/python:${PWD}"
# In Bazel's sandbox, the bytecode that a test's first process writes speeds up the others.
[[ "${PWD}" == */sandbox/*/execroot/* ]] || export PYTHONDONTWRITEBYTECODE=1
exec "${PYTHON:-python3}" "$@"
