#include "engine/consensus/loss_detector.h"

#include <algorithm>

#include "engine/types/limits.h"

namespace cachalot {
namespace {

// The bucket forgets one stall in this time. At 20 heartbeats a second, that is
// a loss of 1 %.
constexpr absl::Duration kStallMemory = absl::Seconds(5);
constexpr int kStallsWithoutLoss = 4;
constexpr int kStallsRemembered = 10;
// Linux's TCP_RTO_MIN, which it adds to the round trip.
constexpr absl::Duration kRetransmissionMin = absl::Milliseconds(200);

}  // namespace

void LossDetector::NoteStall(SlowInstant since, SlowInstant now) {
  // One pause of this process silences all its streams.
  if (since < last_stall_end_) return;
  last_stall_end_ = now;
  empty_at_ = std::min(std::max(empty_at_, now) + kStallMemory,
                       now + kStallsRemembered * kStallMemory);
}

// Three losses of one segment take 1 + 1 + 2 timeouts.
absl::Duration LossDetector::LeaderSilenceMax(SlowInstant now) const {
  return RetransmissionTimeouts(now, 4);
}

// Four losses of a heartbeat take 8 timeouts, and three of its reply 4.
absl::Duration LossDetector::FollowerSilenceMax(SlowInstant now) const {
  return RetransmissionTimeouts(now, 12);
}

absl::Duration LossDetector::RetransmissionTimeouts(SlowInstant now,
                                                    int count) const {
  if (empty_at_ <= now ||
      empty_at_ - now <= kStallsWithoutLoss * kStallMemory) {
    return absl::ZeroDuration();
  }
  return std::min(count * (round_trip_ + kRetransmissionMin),
                  limits::AdaptedTimeoutMax());
}

}  // namespace cachalot
