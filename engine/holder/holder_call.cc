#include "engine/holder/holder_call.h"

#include <algorithm>

#include "engine/types/limits.h"

namespace cachalot {

absl::Duration HolderCall::wait() const {
  if (const auto* const acquire = request.as<AcquireLock>())
    return acquire->lock.wait;
  const auto* const watch = request.as<WatchRequest>();
  return watch != nullptr ? watch->wait : absl::ZeroDuration();
}

ClientRequest HolderCall::Copy(FastInstant now) const {
  const auto shorten = [&](absl::Duration& wait) {
    if (wait > absl::ZeroDuration())
      wait = std::max(wait_end - now, absl::Nanoseconds(1));
  };
  ClientRequest copy = request;
  if (auto* const watch = copy.as<WatchRequest>()) shorten(watch->wait);
  if (auto* const acquire = copy.as<AcquireLock>()) {
    shorten(acquire->lock.wait);
    // A late copy may be granted after its cancellation, and its agent may fail
    // before it undoes that. The first renewal asks for the rest (H3).
    if (copy.is_portable)
      acquire->lock.ttl = std::min(acquire->lock.ttl, limits::ValidityMax());
  }
  return copy;
}

}  // namespace cachalot
