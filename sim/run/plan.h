#ifndef SIM_RUN_PLAN_H_
#define SIM_RUN_PLAN_H_

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/options.h"
#include "sim/agents/client_world.h"
#include "sim/agents/random_users.h"
#include "sim/calm/calm_trial.h"
#include "sim/clients/lock_workload.h"
#include "sim/faults/nemesis.h"
#include "sim/jobs/job_episodes.h"
#include "sim/jobs/job_trial.h"
#include "sim/judge/evidence.h"
#include "sim/recovery/liveness_options.h"
#include "sim/recovery/operator.h"
#include "sim/run/disasters.h"
#include "sim/run/mistakes.h"
#include "sim/run/wide_area.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// A script that takes the place of the random faults, or none.
using Trial =
    std::variant<std::monostate, WideAreaTrial::Options, MistakeTrial::Options,
                 CalmWorld, JobTrial::Options, JobEpisodes::Options, Disaster>;

// All options of a run, drawn at random. Whole families of faults are left out
// at random, because a fault that is always present hides the bugs that need
// its absence (swarm testing, Groce et al. 2012).
struct Plan {
  uint64_t seed = 0;  // 0 if it is from a choice log
  WorldOptions world;
  std::vector<HostOptions> hosts;  // the first founds, or all found together
  std::vector<HostId> latecomers;  // not started at the beginning
  NemesisOptions nemesis;
  WorkloadOptions workload;
  ClientWorldOptions agents;
  UserOptions users;
  OperatorOptions operations;
  LivenessOptions liveness;
  JudgeOptions judge;
  Trial trial;
  absl::Duration quiet;  // time before the first fault
  absl::Duration harm;   // time with faults
  // After the world is healed, every machine must get a lock within this time.
  absl::Duration recovery = absl::Seconds(90);
  // Between machines of different zones, until the world is healed.
  absl::Duration zone_round_trip;

  static Plan Draw(ChoiceSource* choices);
  static Plan ForTrial(const WideAreaTrial::Options& trial);
  static Plan ForMistakes(const MistakeTrial::Options& mistakes);
  static Plan ForCalmTrial(ChoiceSource* choices,
                           CalmWorld world = CalmWorld::kLocks);
  static Plan ForJobTrial(ChoiceSource* choices);
  static Plan ForJobEpisodes(ChoiceSource* choices);
  static Plan ForDisaster(ChoiceSource* choices, Disaster disaster);
  // The plan in one line, for a person.
  std::string Describe() const;

  // The founder founds a cluster each time it starts and finds none. So there
  // may be several clusters, which merge when they meet.
  bool founds_again() const { return hosts[0].node.is_own_seed; }
  // A small world whose machines leave and come back but never crash: if a
  // cluster is lost, leaving lost it.
  bool only_leaves() const { return nemesis.leaves_freely; }
  // If all machines lose their logs at once, they found another cluster: they
  // remember the last one, and some are founders each time they start.
  bool survives_power_failures() const {
    return std::holds_alternative<std::monostate>(trial) &&
           hosts[0].keeps_memory &&
           (founds_again() || !hosts[0].node.founders.empty());
  }
  // Most founders replace a lost cluster without an order
  // (engine/birth/README.md, B14). Voters that were cut off may go on
  // meanwhile, so clusters are judged apart.
  bool recovers_by_itself() const {
    return hosts[0].node.on_majority_loss == OnMajorityLoss::kRecover;
  }
  // Keys and values that stay would fill a small lock table for good.
  bool has_large_table() const {
    return hosts[0].node.consensus.portions.lock_bytes == Portions().lock_bytes;
  }
  // No machine runs an older release.
  bool is_current() const;
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_PLAN_H_
