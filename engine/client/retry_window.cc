#include "engine/client/retry_window.h"

#include <algorithm>

#include "engine/types/limits.h"

namespace cachalot {

void RetryWindow::Reset(FastInstant from, const LeaseOptions& options) {
  credit_ = kCreditMin;
  is_exhausted_ = false;
  backoff_ = options.retry_min;
  next_refill_ = from + backoff_;
}

// The window doubles in each round trip only while replies are quick, since
// this member's own replies to the leader queue behind what it sends.
void RetryWindow::OnReply(absl::Duration round_trip,
                          const LeaseOptions& options) {
  const bool is_quick = round_trip < options.retry_min;
  credit_ =
      std::min(credit_ + (is_quick ? 2 : 1), limits::kRequestsPerSessionMax);
  backoff_ = options.retry_min;
}

void RetryWindow::RefillIfDue(FastInstant now, const LeaseOptions& options) {
  if (now < next_refill_) return;
  credit_ = std::max(credit_ / 2, kCreditMin);
  next_refill_ = now + backoff_;
  backoff_ = std::min(backoff_ * 2, options.retry_max);
}

void RetryWindow::BeginPass() {
  pass_credit_ = std::max(credit_, kCreditMin);
  is_exhausted_ = false;
}

bool RetryWindow::Take() {
  is_exhausted_ = credit_ == 0;
  if (is_exhausted_) return false;
  --credit_;
  return true;
}

}  // namespace cachalot
