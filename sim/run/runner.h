#ifndef SIM_RUN_RUNNER_H_
#define SIM_RUN_RUNNER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "sim/run/plan.h"
#include "sim/run/run_result.h"
#include "sim/world/choices.h"
#include "sim/world/trace.h"
#include "sim/world/world.h"

namespace cachalot::sim {

struct RunOptions {
  // Heal the world after this time at the latest.
  absl::Duration harm_max = absl::InfiniteDuration();
  // Require progress of the healed world within this time at the latest.
  absl::Duration recovery_max = absl::InfiniteDuration();
  // Keep the log of the choices that were made.
  bool records = false;
  // For a seed: streams whose choices are all 0 (ChoiceSource::Suppress).
  std::vector<std::string> suppressed_streams;
  Trace trace = Trace();
  // Watchers besides the judges. Not owned.
  std::vector<Watcher*> watchers;
};

// Runs the plan: first a phase with faults, in which the cluster must be safe,
// and then a healed world, in which it must also make progress. Stops at the
// first violation. `choices` is the source that the plan was drawn from.
RunResult RunPlan(const Plan& plan, ChoiceSource* choices,
                  const RunOptions& options = RunOptions());

// Draws a plan and runs it: from a source, from a seed, or from a log.
RunResult RunChoices(ChoiceSource* choices,
                     const RunOptions& options = RunOptions());
RunResult RunSeed(uint64_t seed, const RunOptions& options = RunOptions());

}  // namespace cachalot::sim

#endif  // SIM_RUN_RUNNER_H_
