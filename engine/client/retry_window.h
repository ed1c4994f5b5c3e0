#ifndef ENGINE_CLIENT_RETRY_WINDOW_H_
#define ENGINE_CLIENT_RETRY_WINDOW_H_

#include <cstddef>

#include "absl/time/time.h"
#include "engine/types/instant.h"
#include "engine/types/options.h"

namespace cachalot {

// Limits how many requests are retransmitted before replies arrive, as TCP's
// slow start does (README.md, "Retransmission after an election").
class RetryWindow {
 public:
  // The capacity of a new leader, and of the link to it, is unknown.
  void Reset(FastInstant from, const LeaseOptions& options);
  void OnReply(absl::Duration round_trip, const LeaseOptions& options);
  // Without replies, the window reopens after a pause that doubles.
  void RefillIfDue(FastInstant now, const LeaseOptions& options);

  // A pass over all requests calls Take() for each one that is due, and ends
  // when that returns false.
  void BeginPass();
  bool Take();
  // Whether the last pass was cut short, and the next one would send as much.
  bool wants_pass() const { return is_exhausted_ && credit_ >= pass_credit_; }
  FastInstant next_refill() const { return next_refill_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  static constexpr size_t kCreditMin = 64;

  size_t credit_ = kCreditMin;
  size_t pass_credit_ = kCreditMin;  // at the beginning of the last pass
  bool is_exhausted_ = false;
  FastInstant next_refill_;
  absl::Duration backoff_;
};

}  // namespace cachalot

#endif  // ENGINE_CLIENT_RETRY_WINDOW_H_
