#!/bin/bash
#
# The checks that are too slow for every commit. See tests/README.md.
#
#   tests/slow.sh                    every stage
#   tests/slow.sh asan-io upgrade    these stages
#   tests/slow.sh asan               every stage of this kind
#   tests/slow.sh --list             the names of the stages
#
# A failed stage does not stop the others. Bazel's disk cache keeps what has
# been built, so an interrupted run continues quickly.

set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1

readonly STAGES=(
  clang-{product,engine,sim,io,programs}
  asan-{engine,sim,seeds,io,programs}
  tsan-{io,programs}
  mutants-{generated,{1..5}}
  upgrade
)

# Every test is in one of these parts. Each is a list of Bazel's target patterns.
declare -A parts=(
  [engine]="//tests/engine/... //tests/properties/... //tests/scenarios/..."
  [sim]="//tests/sim/... -//tests/sim:all"
  [seeds]="//tests/sim:all //tests/tools/simulation/..."
  [io]="//tests/io/... //tests/conformance/... //tests/fuzz/..."
  [programs]="//tests/... $(printf -- '-//tests/%s/... ' \
    engine properties scenarios sim tools/simulation io conformance fuzz)"
)

# bazel_on COMMAND PATTERNS OPTION...
bazel_on() {
  local -a patterns
  read -ra patterns <<< "$2"
  tools/bazel "$1" --config=ci --keep_going "${@:3}" -- "${patterns[@]}"
}

compare_compilers() (
  local -r program=tests/sim/builds/hash_seeds
  TEST_TMPDIR="$(mktemp -d)" || return
  export TEST_TMPDIR
  bazel_on build "//${program%/*}:all" && cp "bazel-bin/${program}" "${TEST_TMPDIR}/gcc" &&
    bazel_on build "//${program%/*}:all //... -//tests/..." --config=clang &&
    tests/sim/builds/compare_builds.sh gcc="${TEST_TMPDIR}/gcc" clang="bazel-bin/${program}" &&
    rm -rf "${TEST_TMPDIR}"
)

run_stage() {
  local -r part="${1#*-}"
  case "$1" in
    clang-product) compare_compilers ;;
    clang-sim) bazel_on build "//tests/sim/... //tests/tools/simulation/..." --config=clang ;;
    clang-*) bazel_on build "${parts[${part}]}" --config=clang ;;
    asan-io | asan-programs) bazel_on test "${parts[${part}]}" --config=asan ;;
    # The check for use after return makes a simulated run 2.5 times as slow. It
    # stays on for real threads and processes.
    asan-*)
      bazel_on test "${parts[${part}]}" --config=asan \
        --test_env=ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=0
      ;;
    # The other tests start no thread, and take hours under TSan.
    tsan-io)
      bazel_on test "//tests/io/... -//tests/io/judge/... //tests/fuzz:http_fuzz_test" --config=tsan
      ;;
    tsan-programs) bazel_on test "$(echo //tests/{e2e,readme,released,tools}/...)" --config=tsan ;;
    mutants-generated) bazel_on test //tests/mutation:sample_test ;;
    mutants-*) tools/bazel run --config=ci "//tests/mutants:part_${part}" ;;
    upgrade) tests/upgrade.sh --config=ci ;;
  esac
}

[[ "${1:-}" != --list ]] || exec printf '%s\n' "${STAGES[@]}"
(($# > 0)) || set -- "${STAGES[@]}"
chosen=()
for name in "$@"; do
  before="${#chosen[@]}"
  for stage in "${STAGES[@]}"; do
    [[ "${stage}" != "${name}" && "${stage}" != "${name}"-* ]] || chosen+=("${stage}")
  done
  if ((${#chosen[@]} == before)); then
    echo "tests/slow.sh: unknown stage \"${name}\"; use one of: ${STAGES[*]}" >&2
    exit 2
  fi
done

status=0
summary=()
for stage in "${chosen[@]}"; do
  began="${SECONDS}"
  result=passed
  if ! run_stage "${stage}"; then
    result=FAILED
    status=1
  fi
  summary+=("${stage}: ${result} in $(((SECONDS - began + 30) / 60)) min")
done
printf '%s\n' "${summary[@]}"
exit "${status}"
