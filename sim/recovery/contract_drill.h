#ifndef SIM_RECOVERY_CONTRACT_DRILL_H_
#define SIM_RECOVERY_CONTRACT_DRILL_H_

#include <vector>

#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "sim/agents/client_world.h"
#include "sim/agents/drill.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/recovery/clean_up.h"
#include "sim/recovery/moves.h"
#include "sim/recovery/progress.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Runs a Drill if all members run. `hop` is that of Drill::Run().
class ContractDrill : public Workload {
 public:
  // The pointers outlive this object.
  ContractDrill(absl::Duration hop, ChoiceSource* choices, ClientWorld* clients,
                Progress* progress, CleanUp* clean_up)
      : hop_(hop),
        choices_(choices),
        clients_(*clients),
        progress_(*progress),
        clean_up_(*clean_up) {}

  void CheckLiveness(Simulation& simulation) override {
    World& world = simulation.world();
    std::vector<HostId> hosts;
    for (const HostId host : world.hosts()) {
      if (!TakesPortableGrants(simulation, host)) return;
      hosts.push_back(host);
    }
    if (SendsLittle(world)) return;
    // What the faults have begun ends first.
    simulation.Wait(absl::Seconds(5));
    progress_.Demand();
    if (simulation.has_failed()) return;
    Chance chance(choices_, "drill");
    chance.Shuffle(hosts);
    simulation.Complain(Drill(&simulation, &clients_, hosts, chance).Run(hop_));
    clean_up_.CheckLiveness(simulation);
  }

 private:
  absl::Duration hop_;
  ChoiceSource* choices_;
  ClientWorld& clients_;
  Progress& progress_;
  CleanUp& clean_up_;
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_CONTRACT_DRILL_H_
