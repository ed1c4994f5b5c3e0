#!/bin/bash

set -euo pipefail

export CACHALOT_LIBRARY="${PWD}/tools/install/libcachalot.so"
export CACHALOT_PROGRAM="${PWD}/tools/cachalot"
export PYTHONPATH="${PWD}/tools/python:${PWD}"
export PYTHONDONTWRITEBYTECODE=1
exec /usr/bin/python3 "tests/tools/python/$1"
