#ifndef TOOLS_SIMULATION_SIMULATED_CLUSTER_H_
#define TOOLS_SIMULATION_SIMULATED_CLUSTER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "sim/world/chance.h"
#include "tools/simulation/run_context.h"
#include "tools/simulation/simulated_process.h"

namespace cachalot {

// The machines of a run, with a supervisor for the process on each. It
// schedules their tasks, and carries out faults. For the scenario's thread,
// while no task and no turn is running.
class SimulatedCluster {
 public:
  // Errors: InvalidArgument.
  static absl::Status CheckMembers(const SimulationOptions& options);

  // The pointers are not owned, and outlive this object.
  SimulatedCluster(RunContext* context, ProgramWatcher* watcher);

  // Starts the members, waits until they grant locks, and starts the programs.
  void Bootstrap(Simulation::Program program);
  // Runs tasks and the world until `end`, until `is_done`, or until a failure.
  void RunUntil(sim::RealInstant end, absl::FunctionRef<bool()> is_done);
  // Ends all faults, and waits until each program has returned after its
  // shutdown token. A member without a program replaces each process that has
  // ended, so that the last program still has a quorum. False if the grace
  // period has ended first.
  bool ShutDown();
  void EndAll();

  // Null if none runs there.
  SimulatedProcess* process(sim::HostId host) { return At(host).process.get(); }
  bool is_shutting_down() const { return is_shutting_down_; }
  bool HaveAllReturned() const;
  // All processes run, and the cluster tolerates as many failures as it did
  // after the bootstrap.
  bool IsWhole() const;

  // --- Faults. One that finds no process does nothing. -----------------------

  void Pause(sim::HostId host, absl::Duration time);
  void Resume(sim::HostId host);
  void Partition(const std::vector<sim::HostId>& side);
  void Heal();
  void Crash(sim::HostId host);
  void Restart(sim::HostId host, bool loses_directory);
  // The next process starts `downtime` after this one has ended.
  void Deploy(sim::HostId host, absl::Duration downtime);
  // Through a member other than `avoided`, if one runs.
  void Revoke(const std::string& key, sim::HostId avoided);

 private:
  struct Machine {
    std::unique_ptr<SimulatedProcess> process;
    // Counts the starts and ends of processes, so that a timer knows its own.
    uint64_t changes = 0;
    sim::RealInstant paused_until;
    absl::Duration downtime;  // after a shutdown
  };

  Machine& At(sim::HostId host) { return machines_[host.value() - 1]; }
  // Drops `action` if a process starts or ends there before.
  void After(absl::Duration delay, sim::HostId host,
             DrivenWorld::Action action);
  void Start(sim::HostId host);
  void End(sim::HostId host, bool is_orderly);
  void Replace(sim::HostId host, bool is_orderly, absl::Duration downtime);
  // Replaces one process that has ended by itself. False if there is none.
  bool Supervise();
  // The fewest that a member reports, or -1 while one of them is not ready.
  int64_t CountToleratedFailures() const;

  RunContext& context_;
  ProgramWatcher& watcher_;
  sim::Chance order_;            // of tasks that are ready together
  Simulation::Program program_;  // null at the bootstrap and at the end
  std::vector<Machine> machines_;
  std::vector<SimulatedTask*> ready_;  // kept for its memory
  int64_t tolerated_at_first_ = 0;
  bool is_shutting_down_ = false;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_SIMULATED_CLUSTER_H_
