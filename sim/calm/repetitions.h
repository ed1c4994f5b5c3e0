#ifndef SIM_CALM_REPETITIONS_H_
#define SIM_CALM_REPETITIONS_H_

#include <cstdint>
#include <map>

#include "engine/types/action.h"
#include "sim/checkers/complaint.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Finds work that a node does again without a cause. It changes no result, and
// so no other judge sees it.
class Repetitions {
 public:
  // Returns what the step has repeated.
  Complaint Check(const World& world, HostId host, const Actions& actions);

 private:
  struct Recent {
    RealInstant since;
    std::map<uint64_t, int> counts;  // by a hash of the action
  };
  std::map<HostId, Recent> recent_;
};

}  // namespace cachalot::sim

#endif  // SIM_CALM_REPETITIONS_H_
