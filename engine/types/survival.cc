#include "engine/types/survival.h"

#include <algorithm>

namespace cachalot {

uint64_t Survival::alive_count() const {
  return static_cast<uint64_t>(
      std::count_if(voters.begin(), voters.end(),
                    [](const Voter& voter) { return voter.is_alive; }));
}

uint64_t Survival::counted_count() const {
  return static_cast<uint64_t>(
      std::count_if(voters.begin(), voters.end(),
                    [](const Voter& voter) { return voter.is_counted(); }));
}

uint64_t Survival::lacking_log_count() const {
  return static_cast<uint64_t>(
      std::count_if(voters.begin(), voters.end(),
                    [](const Voter& voter) { return voter.lacks_log; }));
}

}  // namespace cachalot
