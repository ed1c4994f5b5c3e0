#!/bin/bash
#
# Prints field_access.h. C++20 can bind names to all fields of an object, but
# each number of fields needs a function of its own. The functions are not
# overloads, because the compiler would try all of them at each call.

set -euo pipefail

cat <<'TEXT'
#ifndef ENGINE_RECORD_FIELD_ACCESS_H_
#define ENGINE_RECORD_FIELD_ACCESS_H_
#include <cstddef>
namespace cachalot {
struct FieldAccess {
  template <size_t kCount> struct Of;
};
TEXT
for count in $(seq 128); do
  echo "template <> struct FieldAccess::Of<${count}> {"
  echo "static void Visit(auto& object, auto& visit) {"
  echo "  auto& [$(seq -s ', ' -f 'f%g' "${count}")] = object;"
  echo "  $(seq -s ' ' -f 'visit(f%g);' "${count}")"
  echo "}};"
done
printf '}\n#endif\n'
