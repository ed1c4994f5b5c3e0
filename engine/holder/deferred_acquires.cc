#include "engine/holder/deferred_acquires.h"

namespace cachalot {

bool DeferredAcquires::Admit(FastInstant now, Load load, RequestId acquire) {
  if (waiting_.empty() && TakeTurn(now, load)) return true;
  waiting_.insert(acquire);
  return false;
}

std::optional<RequestId> DeferredAcquires::TakeNext(FastInstant now,
                                                    Load load) {
  if (waiting_.empty() || !TakeTurn(now, load)) return std::nullopt;
  return waiting_.extract(waiting_.begin()).value();
}

bool DeferredAcquires::TakeTurn(FastInstant now, Load load) {
  if (load.renewing < kRenewingLimit && load.ahead < kAheadLimit) return true;
  if (now < next_turn_) return false;
  next_turn_ = now + kInterval;
  return true;
}

}  // namespace cachalot
