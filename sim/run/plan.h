#ifndef SIM_RUN_PLAN_H_
#define SIM_RUN_PLAN_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "sim/agents/client_world.h"
#include "sim/agents/random_users.h"
#include "sim/calm/calm_trial.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/run/mistakes.h"
#include "sim/run/nemesis.h"
#include "sim/run/wide_area.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// See disasters.h.
enum class Disaster : uint8_t {
  kLostMachinesReturn,
  kClonedDisks,
  kRevertedDisks,
  kMovedMachine,
};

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
  bool has_drill = false;  // in the healed world
  JudgeOptions judge;
  // The founder founds a cluster each time it starts and finds none. So there
  // may be several clusters, which merge when they meet.
  bool founds_again = false;
  absl::Duration quiet;  // time before the first fault
  absl::Duration harm;   // time with faults
  // A small world whose machines leave and come back but never crash: if a
  // cluster is lost, leaving lost it.
  bool only_leaves = false;
  // If all machines lose their logs at once, they found another cluster: they
  // remember the last one, and some are founders each time they start.
  bool survives_power_failures = false;
  // Once no cluster can go on, an administrator has a survivor found another
  // (engine/birth/README.md, B13).
  bool recovers = false;
  // That administrator also saves and restores backups, starts with empty
  // directories, raises the tokens and ends quarantines.
  bool rebuilds = false;
  bool has_jobs = false;       // there is a JobClient
  bool stores_values = false;  // the ValueLedger does, during the faults
  // The healed world must keep locks for longer than a session lasts.
  bool stays_calm = false;
  // Most founders do so without an order (B14). Voters that were cut off may go
  // on meanwhile, so clusters are judged apart.
  bool recovers_by_itself = false;
  // After the world is healed, every machine must get a lock within this time.
  absl::Duration recovery = absl::Seconds(90);
  // Then this machine, if any, is killed for good, provided that the others
  // keep a majority. They must make progress and remove it within `recovery`.
  std::optional<HostId> victim;
  // At the end machines leave, one or several at a time, and the others must
  // make progress each time; finally the last ones leave together.
  bool ends_by_leaving = false;
  // Between machines of different zones, until the world is healed.
  absl::Duration zone_round_trip;
  // It takes the place of the faults. All options are then the default ones.
  std::optional<WideAreaTrial::Options> trial;
  std::optional<MistakeTrial::Options> mistakes;  // in place of the faults, too
  std::optional<CalmWorld> calm;                  // the same
  bool has_job_trial = false;                     // the same
  std::optional<Disaster> disaster;  // in place of the faults and the clients

  static Plan Draw(ChoiceSource* choices);
  static Plan ForTrial(const WideAreaTrial::Options& trial);
  static Plan ForMistakes(const MistakeTrial::Options& mistakes);
  static Plan ForCalmTrial(ChoiceSource* choices,
                           CalmWorld world = CalmWorld::kLocks);
  static Plan ForJobTrial(ChoiceSource* choices);
  static Plan ForDisaster(ChoiceSource* choices, Disaster disaster);
  // The plan in one line, for a person.
  std::string Describe() const;
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_PLAN_H_
