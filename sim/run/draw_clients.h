#ifndef SIM_RUN_DRAW_CLIENTS_H_
#define SIM_RUN_DRAW_CLIENTS_H_

#include "sim/clients/lock_workload.h"
#include "sim/run/plan.h"
#include "sim/world/choices.h"

namespace cachalot::sim {

// The steps that draw the clients of a random plan. Each depends on what
// DrawRandomPlan() has drawn before it.

WorkloadOptions DrawWorkload(ChoiceSource* choices);
void DrawRarities(Plan& plan, ChoiceSource* choices);
void DrawAgents(Plan& plan, ChoiceSource* choices);

}  // namespace cachalot::sim

#endif  // SIM_RUN_DRAW_CLIENTS_H_
