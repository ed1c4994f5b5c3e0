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
  // A semaphore: how many permits the lock has in all. Everybody who holds the
  // lock or waits for it must say the same number. 0: it has none, and `mode`
  // decides.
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

// Whether one lock has room for both, if nobody else holds it.
bool AreCompatible(const Demand& a, const Demand& b);

// "shared", "2 of 5 permits".
std::string Describe(const Demand& demand);

}  // namespace cachalot

#endif  // ENGINE_TYPES_DEMAND_H_
