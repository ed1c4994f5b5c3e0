#ifndef SIM_RUN_OPERATOR_H_
#define SIM_RUN_OPERATOR_H_

#include <cstdint>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/backup.h"
#include "sim/clients/job_client.h"
#include "sim/judge/judge.h"
#include "sim/run/plan.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The simulated operator, who follows tools/docs/recovery.md and storage.md.
// Nemesis gives the orders that concern single members.
class Operator {
 public:
  // Lets time pass without new faults.
  using Wait = std::function<void(absl::Duration)>;

  // All pointers must outlive the operator.
  Operator(const Plan& plan, ChoiceSource* choices, World* world,
           const Judge* judge, JobClient* jobs, Wait wait)
      : plan_(plan),
        choices_(choices),
        world_(*world),
        judge_(*judge),
        jobs_(*jobs),
        wait_(std::move(wait)) {}

  // With Plan::rebuilds: does one of the things below, or nothing.
  void ActAtRandom();
  // With Plan::recovers: runs `cachalot recover` if no cluster can go on. One
  // machine is told, and no other until that one has a cluster, though it may
  // have crashed meanwhile. The machines in `gone` never start again.
  void OrderRecovery(const std::set<HostId>& gone);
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

  Chance NextChance() { return {choices_, "operator", decisions_++}; }
  bool MayBeTold(HostId host) const;
  bool HasUnbornCluster(HostId host) const;

  const Plan& plan_;
  ChoiceSource* choices_;
  World& world_;
  const Judge& judge_;
  JobClient& jobs_;
  Wait wait_;
  uint64_t decisions_ = 0;
  std::vector<Saved> backups_;
  // At the last Rebuild().
  ClusterId replaced_;
  uint64_t grants_ = 0;
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_OPERATOR_H_
