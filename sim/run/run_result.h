#ifndef SIM_RUN_RUN_RESULT_H_
#define SIM_RUN_RUN_RESULT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "sim/agents/request_uses.h"
#include "sim/clients/history.h"
#include "sim/clients/resource.h"
#include "sim/judge/evidence.h"
#include "sim/world/choices.h"
#include "sim/world/fault.h"
#include "sim/world/network.h"

namespace cachalot::sim {

struct RunResult {
  uint64_t seed = 0;
  std::optional<Violation> violation;  // the first
  // Why the healed world was not required to make progress; empty if it was.
  std::string excuse;
  // Why the run tested too little to count; empty if it tested enough.
  std::string vacuity;
  uint64_t steps = 0;
  absl::Duration simulated;
  uint64_t hash = 0;
  uint64_t grants = 0;
  PortableCounters portable;
  RequestUses uses;
  History history;  // of all clients
  ResourceCounters resources;
  uint64_t committed = 0;
  NetworkCounters network;
  FaultCounts faults;
  ChoiceLog choices;  // if they were recorded

  bool failed() const { return violation.has_value(); }
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_RUN_RESULT_H_
