#!/bin/bash
#
# Counts the instructions that the engine takes for a lock and its release, in
# two revisions. Needs valgrind. Fails if the second takes over 2 % more.
#
#   tests/engine/budget/compare_instructions.sh BEFORE [AFTER]     AFTER: HEAD

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

if (($# < 1 || $# > 2)); then
  echo "usage: compare_instructions.sh BEFORE [AFTER]" >&2
  exit 2
fi
before="$(git rev-parse --verify "$1^{commit}")"
after="$(git rev-parse --verify "${2:-HEAD}^{commit}")"
scratch="$(mktemp -d)"
trap 'rm -rf "${scratch}"' EXIT
git clone --quiet --shared . "${scratch}/tree"

build() {
  git -C "${scratch}/tree" checkout --quiet --detach "$1"
  (
    cd "${scratch}/tree"
    tools/bazel --batch --output_base="${scratch}/out" build -c opt //tests/engine/budget:pairs
    cp bazel-bin/tests/engine/budget/pairs "${scratch}/$2"
    chmod -R u+w "${scratch}/out"
  )
}

# count PROGRAM CLIENTS PAIRS
count() {
  valgrind --quiet --tool=callgrind --toggle-collect='cachalot::Node::Step(*' \
    --callgrind-out-file="${scratch}/counts" "${scratch}/$1" "$2" "$(($3 / $2))" >/dev/null
  sed -n 's/^totals: //p' "${scratch}/counts"
}

# The difference of two runs leaves out the bootstrap and the first pairs.
per_pair() {
  local long short
  long="$(count "$1" "$2" 12288)"
  short="$(count "$1" "$2" 8192)"
  echo "$(((long - short) / 4096))"
}

build "${before}" before
build "${after}" after
status=0
printf '%7s %8s %8s\n' clients before after
for clients in 1 256; do
  old="$(per_pair before "${clients}")"
  new="$(per_pair after "${clients}")"
  printf '%7d %8d %8d\n' "${clients}" "${old}" "${new}"
  ((100 * new <= 102 * old)) || status=1
done
exit "${status}"
