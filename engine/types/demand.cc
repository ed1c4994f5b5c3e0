#include "engine/types/demand.h"

#include "absl/strings/str_cat.h"

namespace cachalot {
namespace {

constexpr LockMode kModes[kLockModes] = {
    LockMode::kExclusive,       LockMode::kProtectedWrite, LockMode::kShared,
    LockMode::kConcurrentWrite, LockMode::kConcurrentRead, LockMode::kNull,
};

// By the order of LockMode. It is symmetric.
constexpr bool kCompatible[kLockModes][kLockModes] = {
    // EX   PW     PR     CW     CR     NL
    {false, false, false, false, false, true},  // EX
    {false, false, false, false, true, true},   // PW
    {false, false, true, false, true, true},    // PR
    {false, false, false, true, true, true},    // CW
    {false, true, true, true, true, true},      // CR
    {true, true, true, true, true, true},       // NL
};

}  // namespace

bool AreCompatible(LockMode a, LockMode b) {
  return kCompatible[static_cast<size_t>(a)][static_cast<size_t>(b)];
}

bool Includes(LockMode a, LockMode b) {
  for (const LockMode mode : kModes) {
    if (AreCompatible(a, mode) && !AreCompatible(b, mode)) return false;
  }
  return true;
}

const char* LockModeName(LockMode mode) {
  switch (mode) {
    case LockMode::kExclusive:
      return "exclusive";
    case LockMode::kProtectedWrite:
      return "protected-write";
    case LockMode::kShared:
      return "shared";
    case LockMode::kConcurrentWrite:
      return "concurrent-write";
    case LockMode::kConcurrentRead:
      return "concurrent-read";
    case LockMode::kNull:
      return "null";
  }
  return "?";
}

std::ostream& operator<<(std::ostream& out, LockMode mode) {
  return out << LockModeName(mode);
}

std::optional<LockMode> ParseLockMode(absl::string_view name) {
  for (const LockMode mode : kModes) {
    if (name == LockModeName(mode)) return mode;
  }
  return std::nullopt;
}

bool Demand::IsValid() const {
  if (permits == 0) return mode <= LockMode::kNull && takes == 0;
  return mode == LockMode::kExclusive && takes > 0 && takes <= permits;
}

bool AreCompatible(const Demand& held, const Demand& wanted,
                   bool is_resizable) {
  if (!AreOfOneKind(held, wanted, is_resizable)) return false;
  return wanted.permits == 0 ? AreCompatible(held.mode, wanted.mode)
                             : held.takes + wanted.takes <= wanted.permits;
}

std::string Describe(const Demand& demand) {
  if (demand.permits == 0) return LockModeName(demand.mode);
  return absl::StrCat(demand.takes, " of ", demand.permits, " permits");
}

}  // namespace cachalot
