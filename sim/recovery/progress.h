#ifndef SIM_RECOVERY_PROGRESS_H_
#define SIM_RECOVERY_PROGRESS_H_

#include <map>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "sim/agents/client_world.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/recovery/operator.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Whether small portions or slow links keep this world from meeting tight
// bounds.
bool SendsLittle(const World& world);

// The first demand of a healed world: all machines become one cluster, and each
// is granted the same lock once. It excuses the run if the faults have made
// that impossible. The other liveness checks repeat the demand after their own
// changes.
class Progress : public Workload {
 public:
  struct Options {
    absl::Duration timeout;
    bool survives_power_failures = false;  // see FindExcuse()
    bool recovers_by_itself = false;       // then nothing is excused
  };

  // The pointers outlive this object.
  Progress(Options options, Simulation* simulation, const ClientWorld* clients,
           Operator* runbooks)
      : options_(options),
        simulation_(*simulation),
        world_(simulation->world()),
        judge_(simulation->judge()),
        clients_(*clients),
        operator_(*runbooks) {}

  void Hear(World& world, const Notice& notice) override;
  void CheckLiveness(Simulation& simulation) override;

  // Starts all machines, and demands that they become one working cluster.
  void Demand();
  // Starts the machines that neither run nor are gone.
  void StartAll();
  // The machine has left or was killed, and never starts again.
  void NoteGone(HostId host) { gone_.insert(host); }
  bool IsGone(HostId host) const { return gone_.contains(host); }
  // The state of each machine, for a complaint.
  std::string Describe() const;
  absl::Duration timeout() const { return options_.timeout; }

 private:
  bool Await();
  void ComplainOfStall();
  bool LockEverywhere();
  bool HasConverged();

  Options options_;
  Simulation& simulation_;
  World& world_;
  const Judge& judge_;
  const ClientWorld& clients_;
  Operator& operator_;
  std::set<HostId> gone_;
  // In the healed world: the open acquire of each machine, and the machines
  // that have held the lock.
  std::map<HostId, RequestId> final_requests_;
  std::set<HostId> final_holders_;
  // What was committed at the last call of HasConverged().
  std::map<ClusterId, LogIndex> committed_before_;
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_PROGRESS_H_
