#!/bin/bash
#
# Prints field_access.h. C++20 can bind names to all fields of an object, but
# each number of fields needs a function of its own.

set -euo pipefail

cat <<'TEXT'
#ifndef ENGINE_RECORD_FIELD_ACCESS_H_
#define ENGINE_RECORD_FIELD_ACCESS_H_
#include <cstddef>
namespace cachalot {
template <size_t> struct FieldCount {};
struct FieldAccess {
TEXT
for count in $(seq 128); do
  echo "static void Visit(FieldCount<${count}>, auto& object, auto& visit) {"
  echo "  auto& [$(seq -s ', ' -f 'f%g' "${count}")] = object;"
  echo "  $(seq -s ' ' -f 'visit(f%g);' "${count}")"
  echo "}"
done
printf '};\n}\n#endif\n'
