#ifndef SIM_RECOVERY_ELECTION_H_
#define SIM_RECOVERY_ELECTION_H_

#include <vector>

#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// A member, with the end of its log and the last configuration in that log.
struct Elector {
  NodeId id;
  Term last_term;
  LogIndex last_index;
  Configuration configuration;
};

// Whether one of the members can get a quorum of votes from the others. A
// member votes only for a log that is as up to date as its own (Raft, 5.4.1),
// so an uncommitted change of voters in one log can block every election.
bool CanElect(const std::vector<Elector>& members);

// Whether all remaining members of the cluster run, and can elect no leader.
// REQUIRES: a healed world, since a crash or an old disk can shorten a log.
bool IsDeadlocked(const World& world, ClusterId cluster);

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_ELECTION_H_
