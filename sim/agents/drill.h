#ifndef SIM_AGENTS_DRILL_H_
#define SIM_AGENTS_DRILL_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "sim/agents/client_world.h"
#include "sim/checkers/complaint.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

// Demands in a healthy cluster what the contract promises besides safety. A
// greedy client fills an agent. A holder gets a lock there and keeps it through
// a mishap, and a waiter keeps its place. Then the holder releases the lock,
// dies or ignores a revocation, and that waiter gets the lock in time.
class Drill {
 public:
  // `wait` runs the world for a while. `hosts` have agents with all features.
  Drill(const World* world, const Judge* judge, ClientWorld* clients,
        std::vector<HostId> hosts, Chance chance,
        std::function<void(absl::Duration)> wait)
      : world_(*world),
        judge_(*judge),
        clients_(*clients),
        hosts_(std::move(hosts)),
        chance_(chance),
        wait_(std::move(wait)) {}

  // `hop`: how long one step between two nodes may take beyond the usual.
  Complaint Run(absl::Duration hop);

 private:
  enum class Ending : uint8_t { kRelease, kDeath, kRevocation };

  ApplicationId Launch(const ApplicationOptions& options);
  Application& At(ApplicationId id) { return *clients_.Find(id); }
  bool Await(absl::Duration time, absl::FunctionRef<bool()> is_done);
  void Flood();
  Complaint Hold(Ending ending);
  Complaint Queue();
  Complaint PassOn(Ending ending, absl::Duration hop);

  const World& world_;
  const Judge& judge_;
  ClientWorld& clients_;
  std::vector<HostId> hosts_;
  Chance chance_;
  std::function<void(absl::Duration)> wait_;
  std::vector<ApplicationId> launched_;
  ApplicationId holder_;
  ApplicationId first_;  // in the queue
  ApplicationId second_;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_DRILL_H_
