#ifndef TOOLS_SIMULATION_RUN_CONTEXT_H_
#define TOOLS_SIMULATION_RUN_CONTEXT_H_

#include <deque>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "sim/world/choices.h"
#include "tools/simulation/driven_world.h"
#include "tools/simulation/hang_watch.h"
#include "tools/simulation/simulation.h"

namespace cachalot {

// Unwinds a task whose process has ended, or the script of a failed run.
struct RunInterrupted {};

// What was said and done in a run.
struct RunStory {
  struct Failure {
    std::string what;
    std::string where;  // " at 12.345 s on n2"
  };

  std::optional<Failure> failure;   // the first
  std::vector<std::string> faults;  // with their times
  std::vector<std::string> lines;   // the notes and the faults, in order
};

// What all parts of one run share: the world, the story, and the actions that
// have to wait until no task and no turn is running.
class RunContext {
 public:
  // All three are not owned, and outlive this object.
  RunContext(const SimulationOptions* options, sim::ChoiceSource* choices,
             HangWatch* watch);

  const SimulationOptions& options() const { return options_; }
  sim::ChoiceSource* choices() const { return choices_; }
  HangWatch& watch() const { return watch_; }
  DrivenWorld& time() { return time_; }
  sim::World& world() { return time_.world(); }
  sim::RealInstant now() const { return time_.now(); }
  absl::Time wall_time() const {
    return options_.start_time + (now() - sim::RealInstant());
  }
  // Aborts unless the caller is the scenario's thread, or a task.
  void CheckThread() const;

  // `host` is HostId() for the scenario.
  void Note(sim::HostId host, absl::string_view text);
  void NoteFault(absl::string_view text);
  void Fail(sim::HostId host, absl::string_view what);
  // Calls the user's code. An exception from it fails the run if `counts()`.
  void Guard(sim::HostId host, absl::FunctionRef<void()> code,
             absl::FunctionRef<bool()> counts);
  bool has_failed() const { return story_.failure.has_value(); }
  RunStory TakeStory() { return std::move(story_); }

  void Defer(DrivenWorld::Action action) {
    deferred_.push_back(std::move(action));
  }
  bool has_deferred() const { return !deferred_.empty(); }
  void RunDeferred();

  // Fails the run if tasks go on and on while no time passes.
  void CountStep(sim::HostId host);

 private:
  std::string FormatNow() const;

  const SimulationOptions& options_;
  sim::ChoiceSource* const choices_;
  HangWatch& watch_;
  const std::thread::id scenario_thread_ = std::this_thread::get_id();
  DrivenWorld time_;
  RunStory story_;
  std::deque<DrivenWorld::Action> deferred_;
  sim::RealInstant last_step_at_;
  int steps_at_once_ = 0;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_RUN_CONTEXT_H_
