#include "sim/recovery/moves.h"

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/features.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

bool TakesPortableGrants(Simulation& simulation, HostId host) {
  const World& world = simulation.world();
  const Node* const node = world.node(host);
  if (simulation.has_failed() || node == nullptr || world.IsOld(host) ||
      node->identity().cluster.IsNone()) {
    return false;
  }
  return (simulation.judge().configuration(node->identity().cluster).features &
          kFeaturePortableGrants) != 0;
}

void GrantMoves::CheckLiveness(Simulation& simulation) {
  std::vector<HostId> members;
  for (const HostId host : world_.hosts()) {
    if (TakesPortableGrants(simulation, host)) members.push_back(host);
  }
  if (members.empty()) return;
  Begin(members);
  AwaitVisits(members.size());
  if (!simulation_.has_failed()) progress_.Demand();
}

void GrantMoves::AwaitVisits(size_t members) {
  const RealInstant deadline = world_.now() + progress_.timeout();
  while (!simulation_.has_failed() && relay_.has_value() &&
         relay_->visited() < members) {
    if (world_.now() >= deadline) {
      simulation_.Complain(absl::StrCat("no portable grant has moved here in a "
                                        "healed world: ",
                                        progress_.Describe()),
                           relay_->next());
    }
    relay_->Advance(world_);
    simulation_.Wait(absl::Milliseconds(100));
    progress_.StartAll();
  }
  if (relay_.has_value() && relay_->is_done()) relay_.reset();
}

}  // namespace cachalot::sim
