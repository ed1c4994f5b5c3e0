#!/bin/bash
#
# arm64.sh [BAZEL_OPTION...]: cross-compiles for arm64, and checks under
# qemu-user that seeds give the same runs as here, and that one cluster can have
# members of both architectures.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

work="$(mktemp -d)"
trap 'rm -rf "${work}"' EXIT
tools/release/build_arm64.sh "${work}/arm64" "$@"
tools/bazel build "$@" //tools:cachalot //tools:simulate
native="$(tools/bazel info "$@" bazel-bin)/tools"
NATIVE="${native}" ARM64="${work}/arm64" /usr/bin/python3 -B -m tests.e2e.arm64_test
