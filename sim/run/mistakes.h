#ifndef SIM_RUN_MISTAKES_H_
#define SIM_RUN_MISTAKES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/protocol.h"
#include "sim/agents/client_world.h"
#include "sim/clients/simulation.h"
#include "sim/clients/value_ledger.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/recovery/operator.h"
#include "sim/recovery/progress.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// An operator who makes one mistake after another with durable agents. After
// each, the trial demands what the manual promises of the cluster, its locks
// and its values. ValueLedger judges the values that are not live.
class MistakeTrial : public Workload {
 public:
  enum class Mistake : uint8_t {
    kNewcomer,         // a replacement was started alone, and perhaps used
    kWrongOrder,       // the same, and it starts first after a power failure
    kStaleDirectory,   // a member starts from an old copy
    kEmptyMajority,    // all but one start with empty directories
    kLateSurvivor,     // the same while the survivor is down
    kForcedBootstrap,  // at a member that has the log
    kAllLeave,         // instead of stopping
    kLateBackup,       // by a member that joined after a raise; only last
    kRollback,         // of an upgrade; only first
  };
  struct Options {
    uint64_t machines = 3;   // at least 2
    bool all_found = false;  // otherwise the first one is the only founder
    std::vector<Mistake> mistakes;  // not empty
    OnSplit on_split = OnSplit::kProtect;
    bool await_init = false;
  };
  // The parts of the run, which outlive the trial.
  struct Context {
    Simulation& simulation;
    ClientWorld& clients;
    ValueLedger& ledger;
    Operator& runbooks;
    Progress& progress;
  };

  static Options Draw(Chance& chance);
  static std::vector<HostOptions> MakeHosts(const Options& options);

  MistakeTrial(Options options, ChoiceSource* choices, Context context);

  // Complains to the judge.
  void Start(Simulation& simulation) override;

 private:
  void Make(Mistake mistake);
  void AddNewcomer(bool starts_first);
  void StartFromOldCopy();
  void EmptyTheMajority(bool is_survivor_down);
  void ForceBootstrap();
  void LetAllLeave();
  void RestoreLateBackup();
  void UpgradeAndRollBack();

  // Returns the key of a value that it has stored there; empty if none.
  std::string RunAlone(HostId host);
  void InstallEverywhere(bool is_old);
  void SetHold(bool is_held);
  void WipeAllBut(HostId survivor);
  void Recover(HostId survivor);
  std::string Store(HostId host);
  // Held for the rest of the trial, with or without the founder.
  FencingToken TakeLock(const std::string& key);
  void ReleaseLock(const std::string& key, FencingToken token);
  // Demands that the founder carries it out.
  Answer Command(LocalRequest request);

  ClusterId FindCluster() const;
  std::vector<HostId> ShuffledHosts();
  // A machine without which the cluster keeps its quorum.
  HostId PickDispensable();

  const Options options_;
  Chance chance_;
  Context run_;
  Simulation& simulation_;
  World& world_;
  std::vector<std::string> live_;  // keys that the cluster must have
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_MISTAKES_H_
