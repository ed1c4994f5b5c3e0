#ifndef SIM_RECOVERY_CLEAN_UP_H_
#define SIM_RECOVERY_CLEAN_UP_H_

#include <string>

#include "absl/time/time.h"
#include "engine/types/limits.h"
#include "sim/agents/client_world.h"
#include "sim/agents/random_users.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/recovery/progress.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Demands that no application waits for an answer, and that no lock is held
// against its will.
class CleanUp : public Workload {
 public:
  // The pointers outlive this object.
  CleanUp(const ClientWorld* clients, const RandomUsers* users,
          Progress* progress)
      : clients_(*clients), users_(*users), progress_(*progress) {}

  void CheckLiveness(Simulation& simulation) override {
    World& world = simulation.world();
    const RealInstant began = world.now();
    for (const bool with_late_copies : {false, true}) {
      const RealInstant deadline =
          began + kTimeout +
          (with_late_copies ? limits::ValidityMax() : absl::ZeroDuration());
      while (!simulation.has_failed()) {
        const std::string left =
            users_.has_answers()
                ? clients_.FindLeftover(world, with_late_copies)
                : "a request has no answer";
        if (left.empty()) break;
        if (world.now() >= deadline)
          simulation.Complain("in a healed world, " + left);
        simulation.Wait(absl::Milliseconds(500));
        progress_.StartAll();
      }
    }
  }

 private:
  // Longer than a pause, a stall and the timeout of a request.
  static constexpr absl::Duration kTimeout = absl::Seconds(20);

  const ClientWorld& clients_;
  const RandomUsers& users_;
  Progress& progress_;
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_CLEAN_UP_H_
