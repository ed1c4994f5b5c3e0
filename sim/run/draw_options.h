#ifndef SIM_RUN_DRAW_OPTIONS_H_
#define SIM_RUN_DRAW_OPTIONS_H_

#include <cstdint>

#include "engine/types/options.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/clock.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The options of single components. random_plan.h draws those that depend on
// each other.

// The largest rate error of clocks that break their bound.
inline constexpr int64_t kOutOfBoundPpm = 400000;

// Never with a probability of 40 %, otherwise uniform in [0, max].
Rate DrawRate(Chance& chance, Rate max);
NetworkOptions DrawNetwork(Chance chance);
WorldOptions DrawWorld(ChoiceSource* choices);
MembershipOptions DrawMembership(Chance chance);
// In one world of four every limit is low, so that second portions, full turns
// and refusals happen.
Portions DrawPortions(Chance chance);
ConsensusOptions DrawConsensus(Chance chance);
LeaseOptions DrawLease(Chance chance);
// How far a rate may err in the harmless direction: any slow clock may be too
// slow and any fast clock too fast. Only the other direction is bounded.
int64_t DrawErrorLimit(Chance& chance, int64_t bound);
ClockPair DrawClock(Chance chance, int64_t bound, bool in_bound);

}  // namespace cachalot::sim

#endif  // SIM_RUN_DRAW_OPTIONS_H_
