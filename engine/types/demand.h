#ifndef ENGINE_TYPES_DEMAND_H_
#define ENGINE_TYPES_DEMAND_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "absl/strings/string_view.h"

namespace cachalot {

// In which way a lock is held. The six modes of the VMS and Linux lock
// managers; theirs are the names in brackets.
enum class LockMode : uint8_t {
  kExclusive,        // EX: alone
  kProtectedWrite,   // PW: to write, beside those that read as kConcurrentRead
  kShared,           // PR: to read, while nobody writes
  kConcurrentWrite,  // CW: to write beside others that do
  kConcurrentRead,   // CR: to read beside those that write
  kNull,             // NL: beside everybody: only keeps the lock in being
};
inline constexpr size_t kLockModes = 6;

// Whether two may hold one lock in these modes at a time.
bool AreCompatible(LockMode a, LockMode b);
// Whether `b` keeps nobody out whom `a` lets in.
bool Includes(LockMode a, LockMode b);

// "exclusive", "protected-write", "shared", ...
const char* LockModeName(LockMode mode);
std::ostream& operator<<(std::ostream& out, LockMode mode);
// What LockModeName() says; nothing if `name` is not a mode.
std::optional<LockMode> ParseLockMode(absl::string_view name);

inline constexpr uint32_t kPermitsMax = UINT16_MAX;

// What a request wants of a lock: to hold it in a mode, or to take some of its
// permits.
struct Demand {
  LockMode mode = LockMode::kExclusive;
  // The size of a semaphore: the request is granted only if at most this many
  // permits are then taken. 0: the lock is no semaphore, and `mode` decides.
  uint16_t permits = 0;
  uint16_t takes = 0;  // so many of them; 1..permits, or 0 if it has none

  // The lock for one alone: what most requests want.
  bool IsPlain() const { return *this == Demand(); }
  // Nobody can be granted anything else.
  bool IsValid() const;

  friend constexpr bool operator==(const Demand&, const Demand&) = default;
};

// One more lock that a request wants.
struct KeyDemand {
  std::string key;
  Demand demand;

  friend bool operator==(const KeyDemand&, const KeyDemand&) = default;
};

// Whether both may wait for one lock or hold it: they use modes, or they use
// permits. Unless `is_resizable`, they must state one size, too.
constexpr bool AreOfOneKind(const Demand& a, const Demand& b,
                            bool is_resizable) {
  return a.permits == b.permits ||
         (is_resizable && a.permits > 0 && b.permits > 0);
}

// Whether a lock that has only the holder `held` has room for `wanted`.
bool AreCompatible(const Demand& held, const Demand& wanted,
                   bool is_resizable = false);

// "shared", "2 of 5 permits".
std::string Describe(const Demand& demand);

}  // namespace cachalot

#endif  // ENGINE_TYPES_DEMAND_H_
