#!/bin/bash
#
# join_sources.sh OUTPUT SOURCE...: writes the sources as one translation unit.
# Diagnostics and __FILE__ still name the original files and lines.
#
# Each test or benchmark gets a namespace named after its file, so that its
# helpers and fixtures do not collide with those of the other files.

set -euo pipefail

readonly output="$1"
shift

exec > "${output}"

# g++ takes every #line for a header, where this warning applies.
echo '#if !defined(__clang__)'
echo '#pragma GCC diagnostic ignored "-Wsubobject-linkage"'
echo '#endif'

for source in "$@"; do
  echo "#line 1 \"${source}\""
  case "${source}" in
    *_test.cc | *_bench.cc)
      name="$(basename "${source}" .cc)"
      sed -E "s/^(namespace cachalot[a-z_:]*) \{$/\1::${name} {/" "${source}"
      ;;
    *) cat "${source}" ;;
  esac
done
