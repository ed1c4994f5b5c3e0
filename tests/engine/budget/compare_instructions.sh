#!/bin/bash
#
# Counts the instructions for a lock and its release in two revisions: those of
# the nodes with 1 and 256 clients, and those of a whole agent with one C++
# client. Needs valgrind and an idle machine. Fails if the second revision takes
# over 2 % more.
#
#   tests/engine/budget/compare_instructions.sh BEFORE [AFTER]     AFTER: HEAD

set -euo pipefail
shopt -s inherit_errexit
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

# build COMMIT NAME [CLIENT]
build() {
  git -C "${scratch}/tree" checkout --quiet --detach "$1"
  (
    cd "${scratch}/tree"
    tools/bazel --batch --output_base="${scratch}/out" build -c opt \
      //tests/engine/budget:pairs //tools:cachalot "${@:3}"
    cp bazel-bin/tests/engine/budget/pairs "${scratch}/$2"
    cp bazel-bin/tools/cachalot "${scratch}/$2_agent"
    (($# == 2)) || cp bazel-bin/tests/bench/clients/pairs "${scratch}/client"
    chmod -R u+w "${scratch}/out"
  )
}

readonly callgrind=(valgrind --quiet --tool=callgrind --callgrind-out-file="${scratch}/counts")

total() { sed -n 's/^totals: //p' "${scratch}/counts"; }

# count_nodes NAME CLIENTS PAIRS
count_nodes() {
  "${callgrind[@]}" --toggle-collect='cachalot::Node::Step(*' \
    "${scratch}/$1" "$2" "$(($3 / $2))" >/dev/null
  total
}

# A new member does more in each step for some seconds, so those are not counted.
count_agent() {
  "${callgrind[@]}" "${scratch}/$1_agent" agent --bind=127.0.0.1:0 --bootstrap --state-dir= \
    --socket="${scratch}/socket" --no-busy-poll &>/dev/null &
  local agent=$! status=0
  { "${scratch}/client" "${scratch}/socket" 16384 &&
    callgrind_control --zero "${agent}" &>/dev/null &&
    "${scratch}/client" "${scratch}/socket" 16384; } || status=$?
  kill "${agent}"
  wait "${agent}"
  ((status == 0)) || exit "${status}"
  echo "$(($(total) / 16384))"
}

# The difference of two runs leaves out the bootstrap and the first pairs.
per_pair() {
  if [[ "$2" == agent ]]; then
    count_agent "$1"
    return
  fi
  local long short
  long="$(count_nodes "$1" "$2" 12288)"
  short="$(count_nodes "$1" "$2" 8192)"
  echo "$(((long - short) / 4096))"
}

build "${before}" before
build "${after}" after //tests/bench/clients:pairs
status=0
printf '%7s %8s %8s\n' clients before after
for clients in 1 256 agent; do
  old="$(per_pair before "${clients}")"
  new="$(per_pair after "${clients}")"
  printf '%7s %8d %8d\n' "${clients}" "${old}" "${new}"
  ((100 * new <= 102 * old)) || status=1
done
exit "${status}"
