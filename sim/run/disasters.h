#ifndef SIM_RUN_DISASTERS_H_
#define SIM_RUN_DISASTERS_H_

#include "sim/run/plan.h"
#include "sim/run/runner.h"
#include "sim/world/choices.h"

namespace cachalot::sim {

// Plays Plan::disaster with durable agents under the judge Continuity. The
// first half of the machines is the cluster, and the second half is spare.
RunResult RunDisaster(const Plan& plan, ChoiceSource* choices,
                      const RunOptions& options);

}  // namespace cachalot::sim

#endif  // SIM_RUN_DISASTERS_H_
