#ifndef ENGINE_LIFECYCLE_OFFER_EXCHANGE_H_
#define ENGINE_LIFECYCLE_OFFER_EXCHANGE_H_

#include "engine/core/node_core.h"
#include "engine/types/instant.h"
#include "engine/types/memory.h"
#include "engine/wire/message.h"

namespace cachalot {

// Lets the possible sources of a new cluster's values hear of each other
// (engine/birth/README.md, B15). Processes without a cluster tell whom they
// meet. Members tell the leader, which answers with the best offer.
class OfferExchange {
 public:
  // This node has the values of that log, or knows that it had none.
  void Offer(const LogEnd& end, const Memory& memory, bool is_empty);
  void Withdraw() { own_ = {}; }
  void Hear(const NodeCore& core, const ValueOffer& offer);
  // To be called after each step.
  void Fire(NodeCore& core);
  SlowInstant NextDeadline() const { return next_round_; }

  bool expects_values() const {
    return !best_.end.cluster.IsNone() && !best_.is_empty;
  }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void Weigh(const ValueOffer& offer);

  ValueOffer own_;
  ValueOffer best_;
  int rounds_ = 0;  // how often the leader has been told
  SlowInstant next_round_ = SlowInstant::Never();
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_OFFER_EXCHANGE_H_
