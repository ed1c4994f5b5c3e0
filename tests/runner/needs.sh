#!/bin/bash
#
# needs.sh TEST FEATURE: checks that this machine has what a test needs.
#
# Exits with 0 if it has. Otherwise it prints the reason and exits with 77, and
# the test must skip itself; tools/bazel lists such tests at the end. With
# CACHALOT_NO_SKIPS set, as in .ci/run, it exits with 1, and the test must fail.

set -uo pipefail
export PATH="${PATH}:/usr/sbin:/sbin"

as_root=()
((EUID == 0)) || as_root=(--map-root-user)

case "$2" in
  another-user)
    probe=(setpriv --reuid 65534 --regid 65534 --clear-groups true) ;;
  debian-toolchain)
    probe=(sh -c 'echo only it builds the package; test -e tools/install/debian/cachalot.deb') ;;
  io-accounting)
    probe=(grep '^syscr: [1-9]' /proc/self/io) ;;
  ipv6)
    probe=(python3 -ISc 'from socket import *; socket(AF_INET6).bind(("::1", 0))') ;;
  network-namespaces)
    probe=(unshare "${as_root[@]}" --net --mount-proc --pid --kill-child sh -c
      'ip link add type veth && ip link add type bridge && ip link set lo up') ;;
  overlay-of-root)
    probe=(unshare --mount --net --pid --kill-child --mount-proc sh -c
      'mount -t tmpfs none /tmp && cd /tmp && mkdir a b c &&
       mount -t overlay none -o lowerdir=/,upperdir=a,workdir=b c') ;;
  terminal)
    probe=(python3 -ISc 'import os; os.openpty()') ;;
  time-namespaces)
    probe=(unshare "${as_root[@]}" --time --monotonic=1 true) ;;
  user-namespaces)
    probe=(unshare --map-root-user --pid --kill-child --mount-proc true) ;;
  *)
    echo "needs.sh: unknown feature \"$2\""
    exit 2 ;;
esac

output="$(timeout 120 "${probe[@]}" 2>&1)" && exit 0
reason="$1 needs $2 (${output##*$'\n'})"
if [[ -n "${CACHALOT_NO_SKIPS:-}" ]]; then
  echo "${reason}, and CACHALOT_NO_SKIPS forbids skipping it"
  exit 1
fi
echo "SKIPPED ${TEST_TARGET:-}: ${reason}" | tee -a "${TEST_WARNINGS_OUTPUT_FILE:-/dev/null}"
exit 77
