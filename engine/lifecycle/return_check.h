#ifndef ENGINE_LIFECYCLE_RETURN_CHECK_H_
#define ENGINE_LIFECYCLE_RETURN_CHECK_H_

#include <cstdint>
#include <vector>

#include "engine/core/node_core.h"
#include "engine/types/memory.h"
#include "engine/types/origin.h"

namespace cachalot {

// A cluster that has been out of service may have been replaced meanwhile. So
// its leader asks every address that it knows before it serves again
// (engine/birth/README.md, B18). Sets NodeCore::is_returning.
class ReturnCheck {
 public:
  // The node has started from its disk.
  void NoteRestart() { state_ = State::kDue; }
  // To be called after each step.
  void Fire(NodeCore& core, const Memory& memory);
  // A stream may deliver what a member sent before it recovered. So a member
  // that introduces itself must also answer a new ping.
  void OnIntroduction(NodeCore& core, NodeId from, const Origin& origin) const;
  void OnAck(const Ack& ack, const Origin& origin);
  // No process listens there.
  void NoteRefused(const Address& address) { std::erase(awaited_, address); }
  SlowInstant NextDeadline() const { return next_round_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  enum class State : uint8_t {
    kNew,  // the node has never been in service here
    kDue,  // as soon as it leads without being in service
    kBegun,
  };

  State state_ = State::kNew;
  // Not empty only in kBegun, and then `next_round_` is set.
  std::vector<Address> awaited_;
  int rounds_left_ = 0;
  uint64_t number_ = 0;  // of the pings
  SlowInstant next_round_ = SlowInstant::Never();
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_RETURN_CHECK_H_
