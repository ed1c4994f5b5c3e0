#include "io/service/renewal_schedule.h"

#include <algorithm>
#include <cstdint>

#include "engine/types/limits.h"

namespace cachalot {
namespace {

constexpr absl::Duration RetryMin() { return absl::Milliseconds(20); }

// In [0, 1), the same for the same lock, far apart for neighbours: multiples of
// the golden ratio.
double SpreadOf(RequestId grant) {
  const uint64_t mixed = grant.value() * 0x9E3779B97F4A7C15u;
  return static_cast<double>(mixed >> 11) / static_cast<double>(1ull << 53);
}

}  // namespace

void RenewalSchedule::Add(FastInstant now, RequestId grant, absl::Duration ttl,
                          FastInstant until) {
  kept_.Put(grant, {.ttl = ttl, .until = until});
  Schedule(now, grant);
}

void RenewalSchedule::Remove(RequestId grant) {
  const Kept* const kept = kept_.Find(grant);
  if (kept == nullptr) return;
  queue_.erase({kept->due, grant});
  kept_.Erase(grant);
}

std::optional<RenewalSchedule::Due> RenewalSchedule::TakeDue(FastInstant now) {
  while (!queue_.empty() && queue_.begin()->first <= now) {
    const RequestId grant = queue_.begin()->second;
    queue_.erase(queue_.begin());
    Kept& kept = *kept_.Find(grant);
    kept.due = FastInstant::Never();
    absl::Duration ttl = kept.ttl;
    if (kept.until != FastInstant::Never()) {
      ttl = std::min(ttl, kept.until - now);
    }
    if (ttl >= limits::TtlMin()) return Due{.grant = grant, .ttl = ttl};
    kept_.Erase(grant);
  }
  return std::nullopt;
}

void RenewalSchedule::Schedule(FastInstant asked, RequestId grant) {
  Kept* const kept = kept_.Find(grant);
  if (kept == nullptr) return;
  // Between a quarter and a third: late enough to be cheap, and with time for
  // several tries before the lease ends.
  const absl::Duration ttl = kept->ttl;
  Queue(grant, *kept, asked + ttl / 4 + ttl / 12 * SpreadOf(grant));
}

void RenewalSchedule::Retry(FastInstant now, RequestId grant) {
  Kept* const kept = kept_.Find(grant);
  if (kept == nullptr) return;
  Queue(grant, *kept, now + std::max(kept->ttl / 12, RetryMin()));
}

FastInstant RenewalSchedule::NextDeadline() const {
  return queue_.empty() ? FastInstant::Never() : queue_.begin()->first;
}

void RenewalSchedule::Queue(RequestId grant, Kept& kept, FastInstant due) {
  queue_.erase({kept.due, grant});
  kept.due = due;
  queue_.insert({due, grant});
}

}  // namespace cachalot
