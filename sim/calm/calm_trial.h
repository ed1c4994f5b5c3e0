#ifndef SIM_CALM_CALM_TRIAL_H_
#define SIM_CALM_CALM_TRIAL_H_

#include <vector>

#include "sim/calm/stage.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Three to six agents with the shipped options and exact clocks.
std::vector<HostOptions> DrawCalmHosts(Chance& chance);

// Runs every episode once, in random order. Between two episodes the members
// must show the truth, and have nothing left. Complains to the stage's judge.
void RunCalmTrial(Stage& stage);

}  // namespace cachalot::sim

#endif  // SIM_CALM_CALM_TRIAL_H_
