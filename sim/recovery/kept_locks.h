#ifndef SIM_RECOVERY_KEPT_LOCKS_H_
#define SIM_RECOVERY_KEPT_LOCKS_H_

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/request.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/refusal_causes.h"
#include "sim/recovery/progress.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Each machine takes a lock of its own, and must keep it for longer than a
// session.
class KeptLocks : public Workload {
 public:
  // The pointers outlive this object.
  KeptLocks(RefusalCauses* causes, Progress* progress)
      : causes_(*causes), progress_(*progress) {}

  void CheckLiveness(Simulation& simulation) override {
    World& world = simulation.world();
    if (SendsLittle(world)) return;
    // What the faults have begun ends first.
    simulation.Wait(absl::Seconds(5));
    progress_.Demand();
    if (simulation.has_failed()) return;
    causes_.set_calm(true);
    const absl::Duration time =
        world.node_options(HostId(1)).lease.session_ttl + absl::Seconds(1);
    for (const HostId host : world.hosts()) {
      world.Submit(host,
                   AcquireRequest{.key = absl::StrCat("calm/", HostName(host)),
                                  .ttl = 3 * time,
                                  .wait = time});
    }
    simulation.Wait(time);
    causes_.set_calm(false);
  }

 private:
  RefusalCauses& causes_;
  Progress& progress_;
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_KEPT_LOCKS_H_
