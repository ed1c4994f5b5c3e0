#ifndef SIM_RUN_DRAW_FAULTS_H_
#define SIM_RUN_DRAW_FAULTS_H_

#include <optional>

#include "sim/faults/nemesis.h"
#include "sim/run/plan.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"

namespace cachalot::sim {

// The steps that draw the faults of a random plan, and how its cluster
// recovers. Each depends on what DrawRandomPlan() has drawn before it.

NemesisOptions DrawNemesis(const Plan& plan, ChoiceSource* choices);
void DrawOrders(Plan& plan, ChoiceSource* choices);
void DrawPowerFailure(Plan& plan, ChoiceSource* choices);
void DrawRecovery(Plan& plan, ChoiceSource* choices);
void DrawDiskFaults(Plan& plan, ChoiceSource* choices);
void DrawReordering(Plan& plan, ChoiceSource* choices);
void DrawSplit(Plan& plan, ChoiceSource* choices);
void DrawSuccessors(Plan& plan, ChoiceSource* choices);
std::optional<HostId> DrawVictim(const Plan& plan, ChoiceSource* choices);

}  // namespace cachalot::sim

#endif  // SIM_RUN_DRAW_FAULTS_H_
