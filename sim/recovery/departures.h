#ifndef SIM_RECOVERY_DEPARTURES_H_
#define SIM_RECOVERY_DEPARTURES_H_

#include <optional>
#include <utility>
#include <vector>

#include "engine/types/ids.h"
#include "sim/agents/client_world.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/recovery/moves.h"
#include "sim/recovery/progress.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Machines leave a healed cluster, one or several at a time, and the others
// must make progress each time. Finally the last ones leave together.
class Departures : public Workload {
 public:
  // The pointers outlive this object, and `moves` may be null. `victim` is that
  // of PermanentLoss.
  Departures(std::optional<HostId> victim, ChoiceSource* choices,
             Simulation* simulation, const ClientWorld* clients,
             Progress* progress, GrantMoves* moves)
      : victim_(victim),
        choices_(choices),
        simulation_(*simulation),
        world_(simulation->world()),
        clients_(*clients),
        progress_(*progress),
        moves_(moves) {}

  void CheckLiveness(Simulation& simulation) override;

 private:
  void KickTheDead();
  void LeaveTogether(const std::vector<HostId>& leavers, Chance& chance);
  void AwaitLogs();
  std::pair<LogIndex, LogIndex> FindLogLengths() const;

  std::optional<HostId> victim_;
  ChoiceSource* choices_;
  Simulation& simulation_;
  World& world_;
  const ClientWorld& clients_;
  Progress& progress_;
  GrantMoves* moves_;
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_DEPARTURES_H_
