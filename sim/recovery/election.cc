#include "sim/recovery/election.h"

#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/btree_set.h"
#include "engine/consensus/consensus.h"
#include "engine/node/node.h"
#include "sim/checkers/checkers.h"
#include "sim/judge/quorums.h"

namespace cachalot::sim {

bool CanElect(const std::vector<Elector>& members) {
  return absl::c_any_of(members, [&](const Elector& candidate) {
    absl::btree_set<NodeId> votes;
    for (const Elector& voter : members) {
      if (std::tie(voter.last_term, voter.last_index) <=
          std::tie(candidate.last_term, candidate.last_index)) {
        votes.insert(voter.id);
      }
    }
    return CanCommit(votes, {candidate.configuration});
  });
}

bool IsDeadlocked(const World& world, ClusterId cluster) {
  absl::btree_set<NodeId> stopped = FindAble(world, cluster);
  std::vector<Elector> members;
  for (const HostId host : world.hosts()) {
    const Node* const node = world.node(host);
    if (node == nullptr || node->identity().cluster != cluster) continue;
    stopped.erase(node->id());
    const Consensus& consensus = node->consensus();
    members.push_back({.id = node->id(),
                       .last_term = consensus.log().last_term(),
                       .last_index = consensus.last_index(),
                       .configuration = consensus.configuration()});
  }
  return stopped.empty() && !CanElect(members);
}

}  // namespace cachalot::sim
