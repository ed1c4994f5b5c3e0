#ifndef SIM_RECOVERY_RESTORED_TOKENS_H_
#define SIM_RECOVERY_RESTORED_TOKENS_H_

#include "absl/time/time.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/recovery/operator.h"
#include "sim/recovery/progress.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Tokens that are far ahead of the clock must rise, too, however often a backup
// of them is restored.
class RestoredTokens : public Workload {
 public:
  // The pointers outlive this object.
  RestoredTokens(ChoiceSource* choices, Operator* runbooks, Progress* progress)
      : choices_(choices), operator_(*runbooks), progress_(*progress) {}

  void CheckLiveness(Simulation& simulation) override {
    World& world = simulation.world();
    Chance chance(choices_, "raise");
    if (!chance.Happens(Rate::Percent(30))) return;
    const HostId host(1 + chance.Below(world.host_count()));
    operator_.RaiseTokens(host,
                          chance.Between(absl::Minutes(5), absl::Hours(10)));
    progress_.Demand();
    simulation.Wait(world.node_options(HostId(1)).lease.request_timeout);
    if (simulation.has_failed()) return;
    operator_.SaveBackup(host);
    for (int round = 0; round < 2 && !simulation.has_failed(); ++round) {
      operator_.Rebuild(/*restores=*/true);
      progress_.Demand();
    }
  }

 private:
  ChoiceSource* choices_;
  Operator& operator_;
  Progress& progress_;
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_RESTORED_TOKENS_H_
