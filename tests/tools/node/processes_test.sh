#!/bin/bash
# Tests the installed Node.js client in real time, with short leases.
set -euo pipefail
# shellcheck source=tests/tools/node/setup.sh
source tests/tools/node/setup.sh

install_package

for name in with_lock failure; do
  echo "== $name"
  CACHALOT_AGENT=$socket timeout 120 node "${name}_test.mjs"
done

for name in log drain lead overrun; do
  echo "== $name"
  CACHALOT_AGENT=$socket timeout 180 node "${name}_test.mjs"
done

echo "== connect"
CACHALOT_PROGRAM=$program timeout 120 node connect_test.mjs

echo "== conformance"
suite --cachalot "$program" -- node "$PWD/adapter.mjs"
suite --double -- node "$PWD/adapter.mjs" --double
(cd "$top" && CACHALOT_PROGRAM=$program /usr/bin/python3 -m tests.conformance.clients_test defaults Node.js \
  node "$work/project/adapter.mjs")
