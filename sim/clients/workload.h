#ifndef SIM_CLIENTS_WORKLOAD_H_
#define SIM_CLIENTS_WORKLOAD_H_

#include <optional>

#include "sim/checkers/complaint.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {

class Simulation;

// Something that uses a simulated cluster and checks what it gets. Its
// constructor sets it up, before any process starts. A run then goes through
// the phases below, and in each it calls its workloads in the order of their
// list (sim/run/parts.cc). A workload overrides only what it needs.
class Workload : public Watcher {
 public:
  // --- At any time -----------------------------------------------------------

  // RunNext() is called when the time of NextDue() has come.
  virtual RealInstant NextDue() const { return RealInstant::Never(); }
  virtual void RunNext(World& /*world*/) {}
  // An answer or a notification for a caller, which may be another workload.
  virtual void Hear(World& /*world*/, const Notice& /*notice*/) {}

  // --- The phases ------------------------------------------------------------

  // Sequential code that runs before the random faults, such as a trial.
  virtual void Start(Simulation& /*simulation*/) {}
  // Called twice a second during the random faults.
  virtual void Tick(World& /*world*/) {}
  // The world is healed: release all locks, and acquire no more.
  virtual void Stop(World& /*world*/) {}
  // Sequential code that demands progress of the healed world. It is skipped
  // once the run has failed or is excused.
  virtual void CheckLiveness(Simulation& /*simulation*/) {}
  // Time has stopped: complete the records, also of a run that has failed.
  virtual void Finish(const World& /*world*/) {}
  // Judges those records.
  virtual Complaint Check() const { return std::nullopt; }
};

}  // namespace cachalot::sim

#endif  // SIM_CLIENTS_WORKLOAD_H_
