#!/bin/bash
#
# lintian reports no error in the Debian package.

set -euo pipefail

if ! command -v lintian > /dev/null; then
  echo "lintian is missing: apt install lintian" >&2
  exit 1
fi
HOME="${TEST_TMPDIR}" lintian --fail-on error "$(realpath tools/install/debian/cachalot.deb)"
