#ifndef SIM_RUN_COVERAGE_H_
#define SIM_RUN_COVERAGE_H_

#include "sim/judge/judge.h"
#include "sim/run/plan.h"
#include "sim/run/run_result.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Adds how much a run has tested: its grants and commits, whether it is
// vacuous, and the faults of its network and its plan.
void ReportCoverage(const Plan& plan, const World& world, const Judge& judge,
                    RunResult& result);

}  // namespace cachalot::sim

#endif  // SIM_RUN_COVERAGE_H_
