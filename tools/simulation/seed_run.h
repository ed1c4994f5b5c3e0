#ifndef TOOLS_SIMULATION_SEED_RUN_H_
#define TOOLS_SIMULATION_SEED_RUN_H_

#include <cstdint>
#include <functional>

#include "absl/time/time.h"
#include "sim/world/choices.h"
#include "tools/simulation/fault_injector.h"
#include "tools/simulation/run_context.h"
#include "tools/simulation/simulated_cluster.h"
#include "tools/simulation/simulation.h"

namespace cachalot {

struct SeedOutcome {
  RunStory story;
  uint64_t hash = 0;  // of all steps and notes
  absl::Duration simulated;
  bool is_finished = true;  // each program has returned at the end
};

// One call of the user's scenario, and the state behind its Simulation.
class SeedRun {
 public:
  // `recorder` may be null. No pointer is owned, and all outlive this object.
  SeedRun(const SimulationOptions* options, uint64_t seed,
          sim::ChoiceSource* choices, HangWatch* watch, sim::Watcher* recorder);

  // The run fails with kTooLong if it lasts longer.
  void LimitTo(absl::Duration time);
  static constexpr char kTooLong[] = "the run has reached its limit";
  // Once.
  SeedOutcome Play(const std::function<void(Simulation&)>& scenario);

 private:
  friend class Simulation;

  enum class Phase : uint8_t {
    kBeforeRun,
    kScheduling,  // a caller on the scenario's thread is a callback
    kInScript,
    kAfterRun,
  };

  void Run(Simulation::Program program, const std::function<void()>& script);
  // For the script: lets the cluster run. Throws after a failure.
  void Advance(sim::RealInstant end, absl::FunctionRef<bool()> is_done);
  // Carries out a scripted fault as soon as no task and no turn is running.
  void Inject(DrivenWorld::Action fault);
  // Fails the run if there is no such machine.
  sim::HostId FindMachine(int machine);
  // Fails the run. A task or the script does not go on.
  void Fail(absl::string_view what);

  const uint64_t seed_;
  sim::Watcher* const recorder_;
  RunContext context_;
  FaultInjector injector_;
  SimulatedCluster cluster_;
  Phase phase_ = Phase::kBeforeRun;
  bool is_finished_ = true;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_SEED_RUN_H_
