#ifndef ENGINE_CORE_VOTER_HEALTH_H_
#define ENGINE_CORE_VOTER_HEALTH_H_

#include <vector>

#include "engine/consensus/voters.h"
#include "engine/core/node_core.h"
#include "engine/types/survival.h"

namespace cachalot {

// The members to which the log is sent although they do not vote. Members that
// are leaving may be among them, but are not made voters. Only members that
// have proven that they exist; the better candidates for a vote first, from
// each zone in turn, then present learners, then those that were proven
// earliest. Not by id: a node could choose its id so that it comes first.
std::vector<Voter> ChooseLearners(NodeCore& core);

// What this leader knows of each voter, and the learners that may be promoted:
// ChooseVoters() decides by it. `kicked`, if any, is judged as one that leaves.
std::vector<VoterHealth> JudgeVoters(const NodeCore& core, NodeId kicked);

// How many voter failures the cluster tolerates, as far as this node knows.
Survival FindSurvival(const NodeCore& core);

}  // namespace cachalot

#endif  // ENGINE_CORE_VOTER_HEALTH_H_
