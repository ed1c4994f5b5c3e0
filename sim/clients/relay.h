#ifndef SIM_CLIENTS_RELAY_H_
#define SIM_CLIENTS_RELAY_H_

#include <cstddef>
#include <utility>
#include <vector>

#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The liveness test of portable grants: one holder carries a grant through the
// given members in turn, and releases it. If the grant has ended, or is an
// ordinary one, it asks that member for another.
class Relay {
 public:
  // REQUIRES: `members` is not empty.
  explicit Relay(std::vector<HostId> members) : members_(std::move(members)) {}

  // Sends the next request, unless one is open.
  void Advance(World& world);
  void Hear(World& world, const Notice& notice);

  bool is_done() const { return next_ == members_.size(); }
  size_t visited() const { return next_; }
  // Who is to have the grant next. REQUIRES: !is_done().
  HostId next() const { return members_[next_]; }

 private:
  std::vector<HostId> members_;
  size_t next_ = 0;
  FencingToken token_;
  RequestId open_;
};

}  // namespace cachalot::sim

#endif  // SIM_CLIENTS_RELAY_H_
