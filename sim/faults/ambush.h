#ifndef SIM_FAULTS_AMBUSH_H_
#define SIM_FAULTS_AMBUSH_H_

#include "sim/faults/nemesis.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Tells the nemesis of moments that last milliseconds, and that a fault at a
// random time would therefore miss.
class Ambush : public Watcher {
 public:
  // `nemesis` outlives this object.
  explicit Ambush(Nemesis* nemesis) : nemesis_(*nemesis) {}

  void Observed(const World& world, HostId host,
                const Observation& observation) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;

 private:
  Nemesis& nemesis_;
};

}  // namespace cachalot::sim

#endif  // SIM_FAULTS_AMBUSH_H_
