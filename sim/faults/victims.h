#ifndef SIM_FAULTS_VICTIMS_H_
#define SIM_FAULTS_VICTIMS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/world/chance.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The leader of the latest term, of the nodes that believe that they lead.
std::optional<HostId> FindLatestLeader(const World& world);
std::vector<HostId> ListRunning(const World& world);

// Chooses the machines that faults strike, and spares enough of them for a
// quorum.
class Victims {
 public:
  // `chance` outlives this object. At most `down_max` machines are down at
  // once.
  Victims(Chance* chance, uint64_t down_max)
      : chance_(*chance), down_max_(down_max) {}

  // The machine that the present fault is aimed at, or none.
  HostId target() const { return target_; }
  void set_target(HostId target) { target_ = target; }

  // A random running machine; nothing if none runs or the chosen one is paused.
  std::optional<HostId> PickAwake(const World& world);
  HostId PickAny(const World& world);
  // One of `hosts`; the leader more often than others, because faults of the
  // leader find more bugs.
  HostId PickFrom(const World& world, const std::vector<HostId>& hosts);

  bool MayTakeDown(const World& world, bool loses_memory) const;
  // No further machine may lose its state before `end`.
  void SpareStateUntil(RealInstant end) { next_state_loss_ = end; }

 private:
  Chance& chance_;
  uint64_t down_max_;
  HostId target_;
  RealInstant next_state_loss_;
};

}  // namespace cachalot::sim

#endif  // SIM_FAULTS_VICTIMS_H_
