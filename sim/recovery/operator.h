#ifndef SIM_RECOVERY_OPERATOR_H_
#define SIM_RECOVERY_OPERATOR_H_

#include <cstdint>
#include <set>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/backup.h"
#include "sim/clients/job_client.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

struct OperatorOptions {
  // Once no cluster can go on, an administrator has a survivor found another
  // (engine/birth/README.md, B13).
  bool recovers = false;
  // That administrator also saves and restores backups, starts with empty
  // directories, raises the tokens and ends quarantines.
  bool rebuilds = false;
};

// The simulated operator, who follows tools/docs/recovery.md and storage.md.
// Nemesis gives the orders that concern single members.
class Operator : public Workload {
 public:
  // All pointers must outlive the operator. `has_outside_holders`: clients of
  // agents hold locks, and do not stop with the machines.
  Operator(OperatorOptions options, bool has_outside_holders,
           ChoiceSource* choices, Simulation* simulation, JobClient* jobs)
      : options_(options),
        has_outside_holders_(has_outside_holders),
        choices_(choices),
        simulation_(*simulation),
        world_(simulation->world()),
        judge_(simulation->judge()),
        jobs_(*jobs) {}

  void Tick(World& /*world*/) override {
    Initialize();
    OrderRecovery({});
    ActAtRandom();
  }

  // With `recovers`: runs `cachalot recover` if no cluster can go on. One
  // machine is told, and no other until that one has a cluster, though it may
  // have crashed meanwhile. The machines in `gone` never start again.
  void OrderRecovery(const std::set<HostId>& gone);
  // Runs `cachalot init` at the founders that wait for it, unless they have had
  // a cluster since the last Rebuild().
  void Initialize();
  // In a healed world: gives the orders that members with data directories wait
  // for, if nothing else can end their wait.
  void AnswerWaits(const std::set<HostId>& gone);
  // Runs `cachalot recover` at each member that refuses to join a newcomer
  // although its own cluster is lost, as the member's message advises.
  void JoinNewcomers();
  // Of two clusters that both report that neither ends by itself, runs
  // `cachalot dissolve` at the later one.
  void ResolveSplits();
  // Whether OrderRecovery() has a survivor to tell, now or soon.
  bool CanRecover() const;
  // If the only process that was to bootstrap has ended before its first
  // commit, stops its successor so that the next one has `--bootstrap` again,
  // and returns true. REQUIRES: the first machine runs.
  bool RepeatInterruptedBootstrap();
  // The last members were told to leave, or a needed voter was forced to.
  bool HasEndedCluster() const;

  void SaveBackup(HostId host);
  // Stops all machines, and starts them with empty directories or, if
  // `restores`, with one of the backups.
  void Rebuild(bool restores);
  // Backups from before a raise above the clock are discarded.
  void RaiseTokens(HostId host, absl::Duration ahead_of_clock);
  // Only if all holders of earlier clusters have stopped.
  void EndQuarantine(HostId host);

 private:
  struct Saved {
    Backup backup;
    JobClient::Items items;
  };

  // With `rebuilds`: gives one of the orders above, or none.
  void ActAtRandom();
  Chance NextChance() { return {choices_, "operator", decisions_++}; }
  bool MayBeTold(HostId host) const;
  bool HasUnbornCluster(HostId host) const;
  bool MayOrderRecovery(const std::set<HostId>& gone) const;
  // REQUIRES: a healed world.
  bool WaitMayEndByItself() const;
  void RecoverOneOf(const std::vector<HostId>& survivors);
  void EndStalledRestore(const std::set<HostId>& gone);

  OperatorOptions options_;
  bool has_outside_holders_;
  ChoiceSource* choices_;
  Simulation& simulation_;
  World& world_;
  const Judge& judge_;
  JobClient& jobs_;
  uint64_t decisions_ = 0;
  std::vector<Saved> backups_;
  // AnswerWaits() has seen members wait at each look since then.
  RealInstant waits_since_ = RealInstant::Never();
  RealInstant last_look_;
  // At the last Rebuild().
  ClusterId replaced_;
  uint64_t grants_ = 0;
};

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_OPERATOR_H_
