#!/bin/bash
#
# needs.sh on a machine whose unshare works, and on one where it fails.

set -euxo pipefail
unset CACHALOT_NO_SKIPS
export PATH="${TEST_TMPDIR}:${PATH}" TEST_WARNINGS_OUTPUT_FILE="${TEST_TMPDIR}/warnings"

# exits_with CODE FEATURE
exits_with() {
  local code=0
  tests/runner/needs.sh Some.Test "$2" || code=$?
  ((code == $1))
}

printf '#!/bin/sh\n' > "${TEST_TMPDIR}/unshare"
chmod +x "${TEST_TMPDIR}/unshare"
exits_with 0 user-namespaces
exits_with 2 no-such-feature

echo 'echo not permitted >&2; exit 1' >> "${TEST_TMPDIR}/unshare"
CACHALOT_NO_SKIPS=1 exits_with 1 user-namespaces
[[ ! -e "${TEST_WARNINGS_OUTPUT_FILE}" ]]
exits_with 77 user-namespaces
grep -Fx "SKIPPED ${TEST_TARGET}: Some.Test needs user-namespaces (not permitted)" \
  "${TEST_WARNINGS_OUTPUT_FILE}"
