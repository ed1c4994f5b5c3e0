#ifndef SIM_RUN_PARTS_H_
#define SIM_RUN_PARTS_H_

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "sim/checkers/demands.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/run/disasters.h"
#include "sim/run/plan.h"
#include "sim/run/run_result.h"
#include "sim/world/choices.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The judges, workloads and faults of one run. parts.cc lists the judges and
// the workloads, and sim/faults/fault_list.cc the faults.
class Parts {
 public:
  // Adds them to the simulation, whose machines exist and have not started. The
  // arguments outlive this object.
  Parts(const Plan& plan, ChoiceSource* choices, Simulation* simulation);

  // What injects the random faults and heals the world. Null if the run has
  // neither phase.
  Workload* faults() { return faults_.get(); }
  // At the end of the run: adds what the parts have counted.
  void Report(RunResult& result);

 private:
  // The parts that later ones refer to.
  struct Shared;

  void ListJudges(Shared& shared);
  void ListWorkloads(Shared& shared);
  void ListLivenessChecks(Shared& shared);
  void AddFaults();
  void AddTrial(const Shared& shared);
  void AddDisaster(Disaster disaster);

  // `Part` is a Workload, or any other Watcher.
  template <typename Part, typename... Args>
  Part* Add(Args&&... args) {
    return Adopt(std::make_unique<Part>(std::forward<Args>(args)...));
  }
  template <typename Part>
  Part* Adopt(std::unique_ptr<Part> owned) {
    Part* const part = owned.get();
    parts_.push_back(std::move(owned));
    Register(part);
    return part;
  }
  void Register(Workload* workload) { simulation_->Add(workload); }
  void Register(Watcher* watcher) { world_->AddWatcher(watcher); }

  const Plan& plan_;
  ChoiceSource* choices_;
  Simulation* simulation_;
  World* world_;
  Judge* judge_;
  std::vector<std::unique_ptr<Watcher>> parts_;
  std::unique_ptr<Workload> faults_;
  std::vector<std::function<void(RunResult&)>> reports_;
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_PARTS_H_
