#ifndef SIM_RUN_DAMAGED_COPIES_H_
#define SIM_RUN_DAMAGED_COPIES_H_

#include "sim/checkers/complaint.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Encodes the table, metadata, backup and last log entry of a node, and decodes
// copies with damage that no checksum shows, such as a faulty writer's. Each
// must be refused, or be a valid state. A run reaches states that no generator
// of the tests draws.
Complaint CheckDamagedCopies(const World& world);

// Does so at each tick.
class DamagedCopies : public Workload {
 public:
  // `simulation` outlives this object.
  explicit DamagedCopies(Simulation* simulation) : simulation_(*simulation) {}

  void Tick(World& world) override {
    simulation_.Complain(CheckDamagedCopies(world));
  }

 private:
  Simulation& simulation_;
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_DAMAGED_COPIES_H_
