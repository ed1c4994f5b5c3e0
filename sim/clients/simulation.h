#ifndef SIM_CLIENTS_SIMULATION_H_
#define SIM_CLIENTS_SIMULATION_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "sim/checkers/complaint.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The event loop of a world and its workloads, with the bounded waits that let
// a workload be sequential code. Time stops at the first violation.
class Simulation {
 public:
  // The arguments outlive this object. `judge` receives the violations.
  Simulation(World* world, Judge* judge) : world_(*world), judge_(*judge) {}

  // Also makes it a watcher of the world. It outlives this object.
  void Add(Workload* workload);
  const std::vector<Workload*>& workloads() const { return workloads_; }

  World& world() { return world_; }
  Judge& judge() { return judge_; }

  // Of those that are due at the same instant, the world runs first, then the
  // workloads in their order, and last `faults`, which may be null.
  void RunUntil(RealInstant end, Workload* faults = nullptr);
  // No wait injects random faults.
  void Wait(absl::Duration time) { RunUntil(world_.now() + time); }

  // How long a wait may last, and how often it tests its condition.
  struct Bound {
    absl::Duration within;
    absl::Duration interval;
  };
  // Returns false after a timeout or a violation.
  bool WaitUntil(Bound bound, absl::FunctionRef<bool()> is_true);
  // The same, but a timeout is a violation. `claim` says what must become true.
  bool Await(absl::string_view claim, Bound bound,
             absl::FunctionRef<bool()> is_true);
  // The same until `find` returns nothing. A violation quotes its last result.
  bool AwaitNone(absl::string_view claim, Bound bound,
                 absl::FunctionRef<std::string()> find);
  // Returns whether the run goes on.
  bool Demand(bool is_true, absl::string_view claim);
  // Who expects the claims from now on, such as "a job trial".
  void set_subject(std::string subject) { subject_ = std::move(subject); }

  // Only the first violation is recorded.
  void Complain(const Complaint& complaint, HostId host = HostId(1));
  bool has_failed() const { return !judge_.violations().empty(); }

  // Why the healed world need not make progress; empty if it must.
  const std::string& excuse() const { return excuse_; }
  void set_excuse(std::string excuse) { excuse_ = std::move(excuse); }

 private:
  World& world_;
  Judge& judge_;
  std::vector<Workload*> workloads_;
  std::string subject_ = "the run";
  std::string excuse_;
};

}  // namespace cachalot::sim

#endif  // SIM_CLIENTS_SIMULATION_H_
