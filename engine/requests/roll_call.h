#ifndef ENGINE_REQUESTS_ROLL_CALL_H_
#define ENGINE_REQUESTS_ROLL_CALL_H_

#include <vector>

#include "absl/container/btree_set.h"
#include "engine/core/node_core.h"
#include "engine/types/action.h"

namespace cachalot {

// Answers RollCallRequest. Membership takes seconds to notice a failure, so
// only messages that arrive after the last request count.
class RollCall {
 public:
  void Begin(NodeCore& core, RequestId request);
  void Hear(NodeId from) {
    if (!requests_.empty()) heard_.insert(from);
  }
  // To be called after each step.
  void Fire(const NodeCore& core, Actions& actions);
  FastInstant NextDeadline() const { return ends_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  std::vector<RequestId> requests_;
  absl::btree_set<NodeId> heard_;
  FastInstant ends_ = FastInstant::Never();
};

}  // namespace cachalot

#endif  // ENGINE_REQUESTS_ROLL_CALL_H_
