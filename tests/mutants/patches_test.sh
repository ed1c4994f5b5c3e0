#!/bin/bash
#
# Every patch applies to its source, also those whose mutants are not built.

set -uo pipefail

status=0
for patch in tests/mutants/*.patch; do
  source="$(sed -n 's|^+++ b/||p' "${patch}")"
  tests/mutants/apply.sh "${patch}" "${source}" "${TEST_TMPDIR}/copy" || status=1
done
exit "${status}"
