#!/bin/bash
#
# The mutants among this test's files must be caught. The unmutated programs
# have tests of their own.

set -euo pipefail

exec tools/some_mutants --without-shrinking --without-originals
