#ifndef SIM_RUN_DRAW_CLUSTER_H_
#define SIM_RUN_DRAW_CLUSTER_H_

#include "sim/run/plan.h"
#include "sim/world/choices.h"

namespace cachalot::sim {

// The steps that draw the machines of a random plan and their options. Each
// depends on what DrawRandomPlan() has drawn before it.

void DrawHosts(Plan& plan, ChoiceSource* choices);
void DrawFounding(Plan& plan, ChoiceSource* choices);
void DrawWorkers(Plan& plan, ChoiceSource* choices);
void DrawUpgrade(Plan& plan, ChoiceSource* choices);
void DrawDefaultDirectories(Plan& plan, ChoiceSource* choices);
void DrawMembersWithoutLog(Plan& plan, ChoiceSource* choices);
void DrawShortDepartures(Plan& plan, ChoiceSource* choices);
void DrawZones(Plan& plan, ChoiceSource* choices);
void DrawClocksAtTheBound(Plan& plan, ChoiceSource* choices);

}  // namespace cachalot::sim

#endif  // SIM_RUN_DRAW_CLUSTER_H_
