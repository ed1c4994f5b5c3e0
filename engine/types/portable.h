#ifndef ENGINE_TYPES_PORTABLE_H_
#define ENGINE_TYPES_PORTABLE_H_

#include <cstdint>

#include "engine/types/ids.h"

namespace cachalot {

// Asks for a portable grant, which belongs to a caller outside the node. It
// outlives the session that has it, and its holder can move it to any member
// (engine/client/README.md, "Portable grants").
struct Portable {
  // Identifies the holder at every member. Zero: the grant is not portable.
  uint64_t holder = 0;
  // The same in each retry of one acquire, at any member. A retry replaces the
  // earlier request if that waits, and moves its grant if it has one. Zero:
  // there are no retries.
  uint64_t attempt = 0;
  // If set, this grant is moved and renewed, and no other is made.
  FencingToken resumes;
  // With `resumes`: the grant may be this holder's, and passes to `holder`.
  uint64_t former_holder = 0;

  bool is_set() const { return holder != 0; }
  friend bool operator==(const Portable&, const Portable&) = default;
};

}  // namespace cachalot

#endif  // ENGINE_TYPES_PORTABLE_H_
