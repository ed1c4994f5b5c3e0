#ifndef SIM_RECOVERY_PERMANENT_LOSS_H_
#define SIM_RECOVERY_PERMANENT_LOSS_H_

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/consensus/quorum.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/recovery/progress.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Kills one machine for good, if the others keep a majority. They must remove
// it as a member, as a voter and as a holder.
class PermanentLoss : public Workload {
 public:
  // The pointers outlive this object.
  PermanentLoss(HostId victim, Progress* progress)
      : victim_(victim), progress_(*progress) {}

  void CheckLiveness(Simulation& simulation) override {
    World& world = simulation.world();
    if (!CanLose(world, simulation.judge())) return;
    world.NoteIntervention(
        absl::StrCat(HostName(victim_), " is dead for good"));
    world.Crash(victim_);
    progress_.NoteGone(victim_);
    progress_.Demand();
  }

 private:
  // Voters that died before may still be in the configuration.
  bool CanLose(const World& world, const Judge& judge) const {
    if (world.node(victim_) == nullptr) return false;
    std::set<NodeId> others;
    for (const HostId other : world.hosts()) {
      if (other != victim_ && world.node(other) != nullptr)
        others.insert(world.node(other)->id());
    }
    const std::vector<Configuration> binding =
        judge.FindBindingVoters(world.node(victim_)->identity().cluster);
    return std::ranges::all_of(binding, [&](const Configuration& voters) {
      return HasQuorum(voters, [&](NodeId id) { return others.contains(id); });
    });
  }

  HostId victim_;
  Progress& progress_;
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_PERMANENT_LOSS_H_
