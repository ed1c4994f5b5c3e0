#ifndef SIM_RUN_DISASTERS_H_
#define SIM_RUN_DISASTERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/continuity.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

enum class Disaster : uint8_t {
  kLostMachinesReturn,
  kClonedDisks,
  kRevertedDisks,
  kMovedMachine,
  kMissingVolumes,
};

// Plays one disaster with durable agents, which it starts itself. The first
// half of the machines is the cluster, and the second half is spare.
class DisasterTrial : public Workload {
 public:
  // The pointers outlive the trial.
  DisasterTrial(Disaster disaster, ChoiceSource* choices,
                Simulation* simulation, Continuity* judge);

  void Start(Simulation& simulation) override;
  void Hear(World& world, const Notice& notice) override;

  uint64_t grants() const { return grants_; }

 private:
  using Hosts = std::vector<HostId>;

  static constexpr char kKey[] = "offset";
  // Longer than a session, and than a member waits for its leader.
  static constexpr absl::Duration kOutage = absl::Seconds(13);
  static constexpr Simulation::Bound kBound = {absl::Seconds(90),
                                               absl::Milliseconds(20)};

  void BringBackLostMachines();
  void CloneDisks();
  void RevertDisks();
  void MoveAMachine();
  void StartWithoutVolumes();

  void Configure(const Hosts& hosts, const Hosts& seeds);
  void Bootstrap(const Hosts& hosts);
  void Isolate(const Hosts& hosts);
  void Recover(HostId host);
  // Both wait for the lock. Store() returns its new value.
  std::string Store(HostId host);
  void DemandValue(const Hosts& hosts, const std::string& value);
  Answer Lock(HostId host);
  Answer Ask(HostId host, Request request);
  ClusterId ClusterAt(HostId host) const {
    return world_.node(host)->identity().cluster;
  }
  bool Toss() { return chance_.Happens(Rate::Percent(50)); }
  void Demand(bool is_so, HostId host, const std::string& complaint) {
    if (!is_so) simulation_.Complain(complaint, host);
  }

  Disaster disaster_;
  Simulation& simulation_;
  World& world_;
  Continuity& judge_;
  Chance chance_;
  Hosts members_;
  Hosts spares_;
  std::map<RequestId, Answer> answers_;
  uint64_t grants_ = 0;
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_DISASTERS_H_
