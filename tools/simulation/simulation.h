#ifndef TOOLS_SIMULATION_SIMULATION_H_
#define TOOLS_SIMULATION_SIMULATION_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <ostream>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "io/api/coordinator.h"
#include "io/api/coordinator_options.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"

#ifndef __cpp_exceptions
#error "A simulated crash unwinds the program: compile with -fexceptions."
#endif

// Runs your code on a simulated cluster, in virtual time and under faults. One
// seed always gives the same run. The manual's page is simulation.md.
namespace cachalot {

// The kinds of faults that a seed injects.
struct SimulatedFaults {
  bool pauses = true;
  bool partitions = true;
  bool crashes = true;
  bool lost_directories = true;  // a crash, after which the directory is empty
  bool deploys = true;
  bool revocations = true;

  static SimulatedFaults None() {
    return {false, false, false, false, false, false};
  }
};

struct SimulationOptions {
  // The environment variable CACHALOT_SEED replaces these two by one seed.
  uint64_t first_seed = 1;
  uint64_t seeds = 100;
  int machines = 3;                       // 1 to 9, named n1, n2, ...
  TimeSpan duration = absl::Seconds(60);  // of a run without a script
  SimulatedFaults faults = {};
  // The options of each machine's member. The simulation replaces the name,
  // addresses, founders and credentials. It opens no file: `data_dir` and
  // `state_dir` only choose what survives a restart.
  CoordinatorOptions member = DurableMember();
  absl::Time start_time = absl::FromUnixSeconds(1735689600);  // 2025-01-01 UTC
  // How long a program has after its `shutdown` token, before it is killed.
  TimeSpan grace = absl::Seconds(30);
  // Runs each seed twice, and fails if the two runs differ.
  bool verify = false;
  // Where to write the page of the failed run, or else of the last run. Empty:
  // only a failed run gets a page, in a temporary file.
  std::string page = {};
  // Real time. If your code blocks outside the simulation for so long in one
  // run, the test program aborts with a message.
  TimeSpan patience = absl::Seconds(10);

  static CoordinatorOptions DurableMember();
};

// One run. It is for the scenario and its tasks, and no other thread.
class Simulation {
 public:
  // What a machine's process runs. `shutdown` is its SIGTERM.
  using Program =
      std::function<void(Coordinator& coordinator, std::stop_token shutdown)>;
  // A thread of a simulated process. Its destructor waits for its end.
  class Task;

  // Bootstraps the cluster, and runs `program` on each machine, again after
  // each restart. The run lasts until `script` returns. Without a script, it
  // lasts for `duration`, or until all programs have returned. Then the faults
  // end, and `shutdown` trips in each process. Call it once.
  //
  // A crash unwinds each task by an exception that is no std::exception. So
  // destructors run, but their calls of Cachalot have no effect.
  void Run(Program program, const std::function<void()>& script = nullptr);

  // --- In place of the operating system --------------------------------------

  // Starts another task in the calling task's process.
  [[nodiscard]] Task Start(std::function<void()> task);
  // For tasks and the script. False if `stop` has tripped, which ends it early.
  bool Sleep(TimeSpan time, const std::stop_token& stop = {});
  absl::Time Now() const;

  // --- Results ---------------------------------------------------------------

  void Note(TextView text);  // for the page's timeline
  // Ends the run as failed. An exception from your code does the same.
  void Fail(TextView what);
  int machine() const;  // of the calling task, from 1; otherwise 0
  uint64_t seed() const;

  // --- Scripted faults, for the script and for tasks -------------------------

  void Pause(int machine, TimeSpan time);
  void Partition(const std::vector<int>& side);  // from the others
  void Heal();                                   // all partitions
  void Crash(int machine);                       // until Restart()
  void Restart(int machine);                     // crashes it first if it runs
  void RestartWithoutDirectory(int machine);
  void Deploy(int machine);  // a shutdown, and then a restart
  void Revoke(TextView key);

 private:
  friend class SeedRun;
  explicit Simulation(class SeedRun& run) : run_(run) {}

  SeedRun& run_;
};

class Simulation::Task {
 public:
  Task(Task&&) noexcept = default;
  Task& operator=(Task&&) noexcept = default;
  void Join();

 private:
  friend class Simulation;
  explicit Task(std::shared_ptr<void> joiner) : joiner_(std::move(joiner)) {}

  std::shared_ptr<void> joiner_;
};

struct SimulationResult {
  bool ok() const { return failure.empty(); }

  std::string failure;
  uint64_t seed = 0;                // that has failed
  std::vector<std::string> faults;  // that the failure needs
  std::string page;                 // its path
  std::string report;               // all of these, as Simulate() prints them
  absl::Duration simulated;         // in all seeds together
  // At their end, a program had to be killed. That is printed, but no failure.
  std::vector<uint64_t> unfinished_seeds;
};

std::ostream& operator<<(std::ostream& out, const SimulationResult& result);

// Calls `scenario` for each seed, up to the first failure, and then again to
// shrink that failure. So the scenario must create all the state that it uses.
[[nodiscard]] SimulationResult Simulate(
    const SimulationOptions& options,
    const std::function<void(Simulation&)>& scenario);

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_SIMULATION_H_
