#!/bin/bash
#
# kubernetes_test.sh [FORMER_PROGRAM]: see kubernetes_test.py. Unless
# kube-apiserver is on the PATH, it needs micromamba and conda-forge.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

tests/runner/needs.sh "every case" network-namespaces || exit $(($? != 77))
scratch="$(mktemp -d)"
trap 'rm -rf "${scratch}"' EXIT
if ! command -v kube-apiserver > /dev/null; then
  micromamba create --quiet --yes --root-prefix "${scratch}/cache" --prefix "${scratch}/k8s" \
    --override-channels --channel conda-forge kubernetes-server kubernetes-client etcd
  PATH="${scratch}/k8s/bin:${PATH}"
fi
as_root=()
((EUID == 0)) || as_root=(--map-root-user)
program="$(realpath -e "${CACHALOT_PROGRAM:-bazel-bin/tools/cachalot}")"
former="$(realpath -e "${1:-${program}}")"
# All that it starts ends with its namespaces.
unshare "${as_root[@]}" --net --mount-proc --pid --kill-child \
  env -i PATH="${PATH}:/usr/sbin" HOME="${scratch}" \
  NEW_PROGRAM="${program}" FORMER_PROGRAM="${former}" \
  /usr/bin/python3 -B -m tests.tools.install.kubernetes_test
