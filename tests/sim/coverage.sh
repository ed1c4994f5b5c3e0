#!/bin/bash
#
# Line and branch coverage of engine/ under the seeds 1 to COUNT.
#
#   tests/sim/coverage.sh DIRECTORY [COUNT]
#
# Prints the figures of each file, and writes DIRECTORY/annotated.txt. Needs
# Debian's llvm and libclang-rt-dev besides what tools/bazel installs.

set -euo pipefail
out="$(realpath -m "${1:?usage: tests/sim/coverage.sh DIRECTORY [COUNT]}")"
count="${2:-2000}"
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
mkdir -p "${out}"
rm -f "${out}"/*.profraw

# For the generated headers.
tools/bazel build //engine/wire //engine/locks //engine/storage

# The simulator's own program runs seeds in child processes that write no profile.
cat > "${out}/main.cc" <<'TEXT'
#include <cstdlib>
#include "sim/run/runner.h"
int main(int, char** argv) {
  for (int seed = std::atoi(argv[1]); seed <= std::atoi(argv[2]); seed += std::atoi(argv[3])) {
    if (cachalot::sim::RunSeed(seed).failed()) return 1;
  }
}
TEXT
for room in engine/{base,types,wire,locks,client,consensus,membership,storage,birth,node} \
    sim/{world,judge,clients,run}; do
  printf '#include "%s"\n' "${room}"/*.cc > "${out}/${room/\//_}.cc"
done
for unit in "${out}"/*.cc; do
  flags=
  [[ "${unit##*/}" != engine_* ]] || flags="-fprofile-instr-generate -fcoverage-mapping"
  echo "${unit} -o ${unit}.o ${flags} -c"
done | xargs -L 1 -P "$(nproc)" clang++ -std=c++20 -O1 -DNDEBUG -w -I. -Ibazel-bin
read -ra libraries <<< "$(pkg-config --libs absl_cord absl_statusor absl_time absl_flat_hash_map libxxhash)"
clang++ -fprofile-instr-generate "${out}"/*.o "${libraries[@]}" -o "${out}/seeds"

seq "$(nproc)" | LLVM_PROFILE_FILE="${out}/%p.profraw" \
  xargs -P "$(nproc)" -I FIRST "${out}/seeds" FIRST "${count}" "$(nproc)"
llvm-profdata-14 merge "${out}"/*.profraw -o "${out}/profile"
cover=("${out}/seeds" "-instr-profile=${out}/profile" engine)
llvm-cov-14 show --show-branches=count --show-instantiations=false "${cover[@]}" > "${out}/annotated.txt"
llvm-cov-14 report "${cover[@]}"
