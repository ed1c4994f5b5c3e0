#!/bin/bash
# See commands_test.py. All that it starts or mounts ends with its namespaces.
set -euo pipefail

tests/runner/needs.sh "every case" network-namespaces || exit $(($? != 77))
as_root=()
((EUID == 0)) || as_root=(--map-root-user)
# Bash remains process 1, to reap the agents that are started as daemons.
PATH="${PATH}:/usr/sbin" LANG=C.UTF-8 exec unshare "${as_root[@]}" --net --mount-proc --pid \
  --kill-child bash -c 'python3 -B -m tests.readme.commands_test "$@"; exit' - "$@"
