#ifndef ENGINE_LIFECYCLE_WAIT_REPORT_H_
#define ENGINE_LIFECYCLE_WAIT_REPORT_H_

#include "engine/core/node_core.h"
#include "engine/types/awaited_order.h"
#include "engine/types/instant.h"

namespace cachalot {

// Observes OrderAwaited. A member that rejoins its cluster waits for a moment
// too, so only a wait that lasts is reported.
class WaitReport {
 public:
  // To be called after each step.
  void Update(const NodeCore& core, const AwaitedOrder& awaited);
  SlowInstant NextDeadline() const { return report_at_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  AwaitedOrder::Kind kind_ = AwaitedOrder::Kind::kNone;
  SlowInstant report_at_ = SlowInstant::Never();
  bool is_reported_ = false;  // this wait, or one that it continues
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_WAIT_REPORT_H_
