#!/bin/bash
#
# incidents_test.sh [FORMER_PROGRAM]: see incidents_test.py. All that it starts
# or mounts ends with its namespaces.

set -euo pipefail

tests/runner/needs.sh "every incident" network-namespaces || exit $(($? != 77))
as_root=()
((EUID == 0)) || as_root=(--map-root-user)
FORMER_PROGRAM="${1:+$(realpath -e "$1")}"
export FORMER_PROGRAM PATH="${PATH}:/usr/sbin"
exec unshare "${as_root[@]}" --net --mount-proc --pid --kill-child \
  /usr/bin/python3 -B -m tests.tools.agent.monitor.incidents_test
