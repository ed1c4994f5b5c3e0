#!/bin/bash
#
# A workspace of somebody else's, which depends on this one by one load and one
# call. It has an engine/types/ids.h and an io/telemetry/log.h of its own.
#
#   outside_bazel_test.sh compile   its program, with our public headers
#   outside_bazel_test.sh run       all of the library too, and runs the program
#   outside_bazel_test.sh conda     the same with the conda-forge toolchain;
#                                   needs micromamba
#
# With $CACHALOT_OUTSIDE_CACHE set (--test_env), compiled objects are kept there
# between runs, and with $CACHALOT_CONDA_DIR the packages.

set -euo pipefail

readonly what="$1"
readonly tree="$(dirname "$(readlink -f WORKSPACE)")"
readonly outside="${PWD}/tests/tools/install/outside.cc"
readonly work="${TEST_TMPDIR}/elsewhere"

# The tree as it is now, in a repository of its own.
readonly repository="${TEST_TMPDIR}/cachalot"
mkdir "${repository}"
cp -r "${tree}"/{WORKSPACE,BUILD,README.md,engine,io,sim,tests,tools} "${repository}"
git -C "${repository}" init -q -b main
git -C "${repository}" add .
git -C "${repository}" -c user.name=test -c user.email=test@example.com commit -q -m test

mkdir -p "${work}/engine/types" "${work}/io/telemetry" && cd "${work}"
cat > WORKSPACE <<TEXT
workspace(name = "outside")

load("@bazel_tools//tools/build_defs/repo:git.bzl", "git_repository")

git_repository(
    name = "cachalot",
    branch = "main",
    remote = "file://${repository}",
)

load("@cachalot//tools/deps:deps.bzl", "cachalot_deps")

cachalot_deps()
TEXT
cat > BUILD <<'TEXT'
cc_library(
    name = "program",
    srcs = [
        "engine/types/ids.h",
        "io/telemetry/log.h",
        "outside.cc",
    ],
    deps = ["@cachalot//:cachalot"],
)

cc_binary(
    name = "outside",
    deps = [":program"],
)

cc_binary(
    name = "simulated",
    srcs = ["outside_simulation.cc"],
    deps = ["@cachalot//:simulation"],
)
TEXT
echo '#error "not this one"' > engine/types/ids.h
cp engine/types/ids.h io/telemetry/log.h
cp "${outside}" "${tree}/tests/tools/install/outside_simulation.cc" .
printf 'build --cxxopt=-std=c++23\nbuild --nosandbox_debug\n' > .bazelrc
[[ -z "${CACHALOT_OUTSIDE_CACHE:-}" ]] ||
  echo "build --disk_cache=${CACHALOT_OUTSIDE_CACHE}" >> .bazelrc

[[ "${what}" != conda ]] || export CACHALOT_TOOLCHAIN=conda

run_bazel() {
  HOME="${TEST_TMPDIR}" "${tree}/tools/bazel" --output_user_root="${TEST_TMPDIR}/bazel" "$@"
}
trap 'run_bazel shutdown' EXIT
case "${what}" in
  compile)
    # The library itself is analysed: its labels and visibility are in order.
    run_bazel build --nobuild //:outside //:simulated
    run_bazel build --output_groups=compilation_outputs //:program //:simulated
    ;;
  run | conda)
    run_bazel build //:outside //:simulated
    bazel-bin/simulated
    output="$(bazel-bin/outside)"
    [[ "${output}" == "locked with cachalot "* ]] || {
      echo "FAILED: ${output}"
      exit 1
    }
    ;;
esac
