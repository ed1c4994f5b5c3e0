#!/bin/bash
#
# exports.sh HEADER...: writes the version script of libcachalot.so. It exports
# the C functions, and the classes and functions that the C++ headers declare.
# One of the headers must define kVersion.
#
# The C ABI is stable. The C++ ABI is not, so its symbols carry the release, and
# the loader refuses a C++ program that was linked with another one.

set -euo pipefail

version="$(sed -n 's/.*kVersion\[\] = "\(.*\)";/\1/p' "$@")"

declared_names() {
  sed 's|//.*||' "$@" | sed -nE \
    -e 's/^(class|struct) (\[\[nodiscard\]\] )?([A-Z]\w*).*\{.*/\3/p' \
    -e 's/^([^ #][^(]*[ *&])?([A-Z]\w*)\(.*/\2/p' | sort -u
}

echo 'CACHALOT_C { global: cachalot_*; };'
echo "CACHALOT_CXX_${version:?} {"
echo '  global:'
# Mangled names: the operators, then each name with its qualified members, vtable and type.
echo '    _ZN8cachalot[a-z][a-zA-Z]E*;'
declared_names "$@" | while read -r name; do
  for kind in N NK 'N[RO]' 'NK[RO]' 'T[VIS]N'; do
    echo "    _Z${kind}8cachalot${#name}${name}*;"
  done
done
# A simulated test may take some functions from this library and others from the
# archive. Both must see VirtualThread::current_, or a task waits in real time.
echo '    _ZN8cachalot13VirtualThread8current_E;'
echo '  local: *;'
echo '};'
