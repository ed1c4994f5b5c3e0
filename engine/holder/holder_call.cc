#include "engine/holder/holder_call.h"

namespace cachalot {

absl::Duration HolderCall::wait() const {
  if (const auto* const acquire = as<Acquire>()) return acquire->lock.wait;
  const auto* const watch = std::get_if<WatchRequest>(as<Request>());
  return watch != nullptr ? watch->wait : absl::ZeroDuration();
}

bool HolderCall::is_withdrawable() const {
  return as<Acquire>() != nullptr ||
         std::get_if<WatchRequest>(as<Request>()) != nullptr;
}

bool HolderCall::is_one_off() const {
  if (const auto* const foreign = as<Foreign>())
    return foreign->body->operation == LocalOperation::kSetValue;
  const auto* const other = as<Request>();
  if (other == nullptr) return as<Write>() != nullptr;
  return std::holds_alternative<RevokeRequest>(*other) ||
         std::holds_alternative<TransferLeaderRequest>(*other) ||
         std::holds_alternative<KickRequest>(*other);
}

}  // namespace cachalot
