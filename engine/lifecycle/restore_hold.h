#ifndef ENGINE_LIFECYCLE_RESTORE_HOLD_H_
#define ENGINE_LIFECYCLE_RESTORE_HOLD_H_

#include <cstdint>

#include "engine/core/node_core.h"
#include "engine/requests/request_router.h"
#include "engine/types/instant.h"

namespace cachalot {

// Keeps a new cluster closed while the values of its source are missing
// (engine/birth/README.md, B15). The table opens a minute after the last part,
// so the leader of a durable cluster proposes empty parts. The first of them
// also tells the table which source the founders have named.
class RestoreHold {
 public:
  // The founders have named `source`, or zero for none.
  void Expect(uint64_t source) { named_ = source; }
  // To be called after each step. `sends`: this node sends the parts itself.
  void Fire(NodeCore& core, RequestRouter& router, bool sends);
  // Lets the table open without the remaining values, if it IsStalled().
  void End(NodeCore& core, RequestRouter& router) const;
  SlowInstant NextDeadline() const { return next_look_; }

  // A source was named, and the table has not heard of it yet.
  bool expects_first_part() const { return named_ != 0; }
  // No value has arrived for a minute.
  bool IsStalled(const NodeCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  uint64_t named_ = 0;
  // RestoreProgress::taken, and since when it has been so. Never unless the
  // table is held.
  uint32_t taken_ = 0;
  SlowInstant taken_since_ = SlowInstant::Never();
  SlowInstant next_look_ = SlowInstant::Never();
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_RESTORE_HOLD_H_
