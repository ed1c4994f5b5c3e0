#include "sim/checkers/demands.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace cachalot::sim {
namespace {

// What somebody does with the lock, and what he bears beside him.
struct Use {
  bool reads = false;
  bool writes = false;
  bool bears_readers = true;
  bool bears_writers = true;
};

Use UseOf(LockMode mode) {
  switch (mode) {
    case LockMode::kExclusive:
      return {true, true, false, false};
    case LockMode::kProtectedWrite:
      return {true, true, true, false};
    case LockMode::kShared:
      return {true, false, true, false};
    case LockMode::kConcurrentWrite:
      return {false, true, true, true};
    case LockMode::kConcurrentRead:
      return {true, false, true, true};
    case LockMode::kNull:
      return {};
  }
  return {};
}

bool Bears(const Use& one, const Use& other) {
  return (one.bears_readers || !other.reads) &&
         (one.bears_writers || !other.writes);
}

bool MayMeet(LockMode a, LockMode b) {
  return Bears(UseOf(a), UseOf(b)) && Bears(UseOf(b), UseOf(a));
}

}  // namespace

bool IsDemand(const Demand& demand) {
  if (demand.permits == 0) {
    return demand.mode <= LockMode::kNull && demand.takes == 0;
  }
  return demand.mode == LockMode::kExclusive && demand.takes >= 1 &&
         demand.takes <= demand.permits;
}

bool CanMeet(const std::vector<Demand>& demands) {
  uint32_t taken = 0;
  for (size_t i = 0; i < demands.size(); ++i) {
    taken += demands[i].takes;
    if ((demands[i].permits == 0) != (demands[0].permits == 0)) return false;
    for (size_t j = 0; j < i && demands[i].permits == 0; ++j) {
      if (!MayMeet(demands[i].mode, demands[j].mode)) return false;
    }
  }
  return demands.empty() || taken <= demands.back().permits;
}

bool AddsNothing(const Demand& met, const Demand& wanted) {
  if (met.permits > 0) return false;
  for (size_t mode = 0; mode < kLockModes; ++mode) {
    const Demand other = {.mode = static_cast<LockMode>(mode)};
    if (CanMeet({met, other}) && !CanMeet({wanted, other})) return false;
  }
  return true;
}

bool Part::Has(const FencingToken& other) const {
  return std::find(holding.begin(), holding.end(), other) != holding.end();
}

// A demand that takes no permit stands for a grant that a history has only seen
// (LeastDemand()). Its number of permits is not known either.
bool CanHaveBeside(const std::vector<Part>& others, const Part& part) {
  if (part.demand.permits > 0) {
    if (part.demand.takes == 0) return true;
    std::vector<Demand> all;
    for (const Part& other : others) {
      const bool is_unknown =
          other.demand.permits > 0 && other.demand.takes == 0;
      if (!is_unknown) all.push_back(other.demand);
    }
    all.push_back(part.demand);
    return CanMeet(all);
  }
  return std::all_of(others.begin(), others.end(), [&part](const Part& other) {
    return part.Has(other.token) || CanMeet({other.demand, part.demand});
  });
}

}  // namespace cachalot::sim
