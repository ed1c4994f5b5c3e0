#ifndef SIM_RECOVERY_MOVES_H_
#define SIM_RECOVERY_MOVES_H_

#include "engine/types/ids.h"
#include "sim/agents/client_world.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/recovery/progress.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Whether the member at `host` runs, and has a cluster.
bool TakesPortableGrants(Simulation& simulation, HostId host);

// Demands that a portable grant moves through all members that take such
// grants.
class GrantMoves : public Workload {
 public:
  // The pointers outlive this object.
  GrantMoves(Simulation* simulation, ClientWorld* clients, Progress* progress)
      : simulation_(*simulation),
        world_(simulation->world()),
        clients_(*clients),
        progress_(*progress) {}

  void CheckLiveness(Simulation& simulation) override;

  // Moves the grant to `host`, or acquires another there if it has ended.
  void MoveTo(HostId host);
  void Release(HostId host);

 private:
  bool TryAt(HostId host);

  Simulation& simulation_;
  World& world_;
  ClientWorld& clients_;
  Progress& progress_;
  FencingToken token_;  // none: it has no grant
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_MOVES_H_
