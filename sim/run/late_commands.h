#ifndef SIM_RUN_LATE_COMMANDS_H_
#define SIM_RUN_LATE_COMMANDS_H_

#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Applies recent commands again, to copies of the committed lock table and of
// its model, which must agree. They come in any order, some with fields of
// other commands or beyond a limit. Retransmission seldom gives such an order.
class LateCommands : public Workload {
 public:
  // `simulation` outlives this object.
  explicit LateCommands(Simulation* simulation) : simulation_(*simulation) {}

  void Tick(World& world) override;

 private:
  Simulation& simulation_;
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_LATE_COMMANDS_H_
