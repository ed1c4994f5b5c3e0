#ifndef SIM_AGENTS_DRILL_H_
#define SIM_AGENTS_DRILL_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "sim/agents/client_world.h"
#include "sim/checkers/complaint.h"
#include "sim/clients/simulation.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

// Demands in a healthy cluster what the contract promises besides safety. A
// greedy client fills an agent. A holder gets a lock there and keeps it through
// a mishap, and a waiter keeps its place. Then the holder releases the lock,
// dies or ignores a revocation, and that waiter gets the lock in time.
class Drill {
 public:
  // The pointers outlive this object. `hosts` have agents.
  Drill(Simulation* simulation, ClientWorld* clients, std::vector<HostId> hosts,
        Chance chance)
      : simulation_(*simulation),
        world_(simulation->world()),
        clients_(*clients),
        hosts_(std::move(hosts)),
        chance_(chance) {}

  // `hop`: how long one step between two nodes may take beyond the usual.
  Complaint Run(absl::Duration hop);

 private:
  enum class Ending : uint8_t { kRelease, kDeath, kRevocation };

  ApplicationId Launch(const ApplicationOptions& options);
  Application& At(ApplicationId id) { return *clients_.Find(id); }
  void Flood();
  Complaint Hold(Ending ending);
  Complaint Queue();
  Complaint PassOn(Ending ending, absl::Duration hop);

  Simulation& simulation_;
  const World& world_;
  ClientWorld& clients_;
  std::vector<HostId> hosts_;
  Chance chance_;
  std::vector<ApplicationId> launched_;
  ApplicationId holder_;
  ApplicationId first_;  // in the queue
  ApplicationId second_;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_DRILL_H_
