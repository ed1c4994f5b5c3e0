#!/bin/bash
#
# Runs the conformance suite against the Python package under the oldest Python that it declares,
# and under the newest with and without the GIL. It needs micromamba and conda-forge:
#
#   tools/bazel test //tests/tools/python:versions_test

set -euo pipefail

oldest="$(sed -n 's/^requires-python = ">=\(.*\)"/\1/p' tools/python/pyproject.toml)"
scratch="$(mktemp -d)"
trap 'rm -rf "${scratch}"' EXIT
export HOME="${scratch}" SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
for package in "python=${oldest}" python python-freethreading; do
  prefix="${scratch}/${package//=/-}"
  micromamba create --quiet --yes --root-prefix "${scratch}/cache" --prefix "${prefix}" \
    --override-channels --channel conda-forge "${package}"
  "${prefix}/bin/python" -VV
  export ADAPTER_PYTHON="${prefix}/bin/python"
  tests/tools/python/python_test.sh tests/conformance/clients_test.py core Python
  tests/tools/python/python_test.sh tests/conformance/clients_test.py processes Python
  # These tests need unittest of Python 3.11.
  if [[ "${package}" != *=* ]]; then
    PYTHON="${ADAPTER_PYTHON}" tests/tools/python/python_test.sh tests/tools/python/misuse_test.py
    PYTHON="${ADAPTER_PYTHON}" tests/tools/python/python_test.sh tests/tools/python/client_test.py \
      Locks Asyncio
  fi
done
