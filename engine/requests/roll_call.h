#ifndef ENGINE_REQUESTS_ROLL_CALL_H_
#define ENGINE_REQUESTS_ROLL_CALL_H_

#include <cstdint>
#include <vector>

#include "absl/container/btree_set.h"
#include "engine/core/node_core.h"
#include "engine/types/action.h"
#include "engine/wire/message.h"

namespace cachalot {

// Answers RollCallRequest. Membership takes seconds to notice a failure, so
// only answers to the last request count. A node answers no roll call during
// its own, so two that stop at once cannot count on each other.
class RollCall {
 public:
  void Begin(NodeCore& core, RequestId request);
  // False if the node must drop the message.
  bool Admit(const NodeCore& core, const Envelope& envelope) {
    if (core.now.fast < stops_by_) return false;
    return (requests_.empty() && core.phase != Phase::kLeaving) ||
           Hear(envelope);
  }
  // To be called after each step.
  void Fire(const NodeCore& core, Actions& actions);
  FastInstant NextDeadline() const { return ends_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  bool Hear(const Envelope& envelope);

  std::vector<RequestId> requests_;
  uint64_t probe_ = 0;
  absl::btree_set<NodeId> heard_;
  FastInstant ends_ = FastInstant::Never();
  // After a successful roll call, nobody may count on this node any more.
  FastInstant stops_by_;
};

}  // namespace cachalot

#endif  // ENGINE_REQUESTS_ROLL_CALL_H_
