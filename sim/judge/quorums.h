#ifndef SIM_JUDGE_QUORUMS_H_
#define SIM_JUDGE_QUORUMS_H_

#include <vector>

#include "absl/container/btree_set.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/judge/evidence.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Whether the voters that run, or come back with their disks, can commit
// something, by any configuration that one of them may lead with.
bool MayGoOn(const Evidence& evidence, const World& world, ClusterId cluster);
// The committed configuration, and those that were appended after it.
std::vector<Configuration> FindBindingVoters(const Evidence& evidence,
                                             ClusterId id);
// The configurations that a node may lead with: the last one in its log,
// committed or not.
std::vector<Configuration> FindKnownVoters(const Evidence& evidence,
                                           const World& world,
                                           ClusterId cluster);
// The members that run, or come back with their disks.
absl::btree_set<NodeId> FindAble(const World& world, ClusterId cluster);

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_QUORUMS_H_
