#!/bin/bash
# See deployment_test.py. All that it starts ends with its namespaces.
set -euo pipefail

tests/runner/needs.sh "every case" network-namespaces || exit $(($? != 77))
as_root=()
((EUID == 0)) || as_root=(--map-root-user)
LANG=C.UTF-8 exec unshare "${as_root[@]}" --net --mount-proc --pid --kill-child \
  python3 -B -m tests.e2e.deployment_test "$@"
