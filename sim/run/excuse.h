#ifndef SIM_RUN_EXCUSE_H_
#define SIM_RUN_EXCUSE_H_

#include <optional>
#include <string>

#include "sim/judge/judge.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Why the healed world need not make progress.
struct Excuse {
  std::string text;  // empty: it must
  // All missing voters have left in time. This is a violation, not an excuse.
  bool by_leaving = false;
  bool has_lost_quorum = false;  // of a cluster that had one
};

// A cluster that keeps its state in memory is lost with the majority of its
// voters. If there is no other cluster, and none must be founded, the run is
// excused, and counted as such.
//
// With `assumed_dead`, the result is that of the world without this machine.
Excuse FindExcuse(const World& world, const Judge& judge,
                  std::optional<HostId> assumed_dead = std::nullopt);

}  // namespace cachalot::sim

#endif  // SIM_RUN_EXCUSE_H_
