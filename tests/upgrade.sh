#!/bin/bash
#
# upgrade.sh [BAZEL_OPTION...]: builds the latest release from git, upgrades
# three of its agents to this checkout under running jobs, rolls them back,
# upgrades them again and finalizes the upgrade, if it has new features.
#
# FORMER_PROGRAM and NEW_PROGRAM may each name a `cachalot` that is already built.

set -euo pipefail

former="${FORMER_PROGRAM:+$(realpath -e "${FORMER_PROGRAM}")}"
new="${NEW_PROGRAM:+$(realpath -e "${NEW_PROGRAM}")}"
cd "$(dirname "${BASH_SOURCE[0]}")/.."

former_commit="$(cat tests/released/[0-9]*/commit.txt)"

# build_former FOLDER [BAZEL_OPTION...]: creates FOLDER/cachalot.
build_former() (
  folder="$1"
  shift
  if ! git cat-file -e "${former_commit}^{commit}"; then
    echo "upgrade.sh: fetch the commit ${former_commit}, or set FORMER_PROGRAM" >&2
    exit 1
  fi
  mkdir -p "${folder}/source"
  git archive "${former_commit}" | tar -x -C "${folder}/source"
  cd "${folder}/source"
  trap 'tools/bazel shutdown' EXIT
  tools/bazel build "$@" //tools:cachalot
  install "$(tools/bazel info "$@" bazel-bin)/tools/cachalot" "${folder}/cachalot.new"
  mv "${folder}/cachalot.new" "${folder}/cachalot"
)

if [[ -z "${former}" ]]; then
  cache="${XDG_CACHE_HOME:-${HOME}/.cache}/cachalot-releases/${former_commit}"
  former="${cache}/cachalot"
  [[ -x "${former}" ]] || build_former "${cache}" "$@"
fi
if [[ -z "${new}" ]]; then
  tools/bazel build "$@" //tools:cachalot
  new="$(tools/bazel info "$@" bazel-bin)/tools/cachalot"
fi
FORMER_PROGRAM="${former}" NEW_PROGRAM="${new}" \
  /usr/bin/python3 -B -m tests.e2e.upgrade_test
