#ifndef SIM_RECOVERY_LIVENESS_OPTIONS_H_
#define SIM_RECOVERY_LIVENESS_OPTIONS_H_

#include <optional>

#include "sim/world/host.h"

namespace cachalot::sim {

// What a healed world must do besides making progress.
struct LivenessOptions {
  bool has_drill = false;        // ContractDrill
  bool stays_calm = false;       // KeptLocks
  std::optional<HostId> victim;  // of PermanentLoss
  bool ends_by_leaving = false;  // Departures
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_LIVENESS_OPTIONS_H_
