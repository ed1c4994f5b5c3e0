#!/bin/bash
#
# second_stage.sh [OPTION...]: runs the tests with the tag second_stage and some
# written mutants, and builds the targets that no test needs. The options go
# to `bazel test`. With --list, it only prints those targets.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

found="$(tools/bazel query \
  'attr(tags, second_stage, //...) + (//... - tests(//...) - attr(tags, manual, //...))')"
found+=$'\n'"$(tests/mutation/python.sh tests.mutants.choose)"
[[ "${1:-}" != --list ]] || exec echo "${found}"
mapfile -t targets <<< "${found}"
exec tools/bazel test --config=second_stage "$@" -- "${targets[@]}"
