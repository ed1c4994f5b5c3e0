#ifndef SIM_CALM_EPISODES_H_
#define SIM_CALM_EPISODES_H_

#include <vector>

#include "sim/calm/stage.h"

namespace cachalot::sim {

// What applications do with locks, embedded or through an agent. Each episode
// releases all that it takes.
std::vector<Episode> ListLockEpisodes();

// Each field of a request is accepted at its limit, and refused beyond it with
// a message that names it.
void TryRequestLimits(Stage& stage);

// What operators do to a cluster of at least three members. Each episode ends
// with all machines running.
std::vector<Episode> ListOperatorEpisodes();

}  // namespace cachalot::sim

#endif  // SIM_CALM_EPISODES_H_
