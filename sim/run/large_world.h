#ifndef SIM_RUN_LARGE_WORLD_H_
#define SIM_RUN_LARGE_WORLD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "sim/judge/judge.h"

namespace cachalot::sim {

inline constexpr uint64_t kLargeWorldMin = 20;
inline constexpr uint64_t kLargeWorldMax = 1000;

struct LargeWorldResult {
  struct Stage {
    std::string name;
    // From the end of the fault until every member knew who is alive.
    absl::Duration settled_after;
    // Healthy members that another healthy member called failed.
    uint64_t falsely_failed = 0;
  };

  std::vector<Stage> stages;  // up to the violation, if there is one
  std::optional<Violation> violation;
  uint64_t grants = 0;
  uint64_t steps = 0;
  uint64_t hash = 0;
};

// Runs a cluster with the default options through crashes, churn, slow members
// and a partition, under all safety judges. See README.md in this folder.
LargeWorldResult RunLargeWorld(uint64_t members, uint64_t seed);

}  // namespace cachalot::sim

#endif  // SIM_RUN_LARGE_WORLD_H_
