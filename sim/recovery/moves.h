#ifndef SIM_RECOVERY_MOVES_H_
#define SIM_RECOVERY_MOVES_H_

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "sim/clients/relay.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/recovery/progress.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Whether the member at `host` runs, and has portable grants enabled.
bool TakesPortableGrants(Simulation& simulation, HostId host);

// Demands that a portable grant moves through all members that take such
// grants.
class GrantMoves : public Workload {
 public:
  // The pointers outlive this object.
  GrantMoves(Simulation* simulation, Progress* progress)
      : simulation_(*simulation),
        world_(simulation->world()),
        progress_(*progress) {}

  void Hear(World& world, const Notice& notice) override {
    if (relay_.has_value()) relay_->Hear(world, notice);
  }
  void CheckLiveness(Simulation& simulation) override;

  // A new grant is to move through these members. REQUIRES: there is one.
  void Begin(std::vector<HostId> members) {
    relay_.emplace(std::move(members));
  }
  // Waits until it has been at so many of them.
  void AwaitVisits(size_t members);

 private:
  Simulation& simulation_;
  World& world_;
  Progress& progress_;
  std::optional<Relay> relay_;
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_MOVES_H_
