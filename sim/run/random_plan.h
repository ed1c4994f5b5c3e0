#ifndef SIM_RUN_RANDOM_PLAN_H_
#define SIM_RUN_RANDOM_PLAN_H_

#include "sim/run/plan.h"
#include "sim/world/choices.h"

namespace cachalot::sim {

// A plan with random faults and clients, and no trial.
Plan DrawRandomPlan(ChoiceSource* choices);

}  // namespace cachalot::sim

#endif  // SIM_RUN_RANDOM_PLAN_H_
