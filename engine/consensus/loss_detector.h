#ifndef ENGINE_CONSENSUS_LOSS_DETECTOR_H_
#define ENGINE_CONSENSUS_LOSS_DETECTOR_H_

#include "absl/time/time.h"
#include "engine/types/instant.h"

namespace cachalot {

// Recognizes packet loss by its effect: the streams between the leader and its
// voters stall again and again (README.md, rule 35). A few stalls, however
// long, are not loss. The verdict outlasts a change of the leader.
class LossDetector {
 public:
  // A stream that should carry heartbeats was silent from `since` until `now`.
  void NoteStall(SlowInstant since, SlowInstant now);
  void set_round_trip(absl::Duration trip) { round_trip_ = trip; }

  // How long retransmissions may silence the leader for a quorum of followers
  // at once, and one follower for the leader. Zero if there is no loss.
  absl::Duration LeaderSilenceMax(SlowInstant now) const;
  absl::Duration FollowerSilenceMax(SlowInstant now) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  absl::Duration RetransmissionTimeouts(SlowInstant now, int count) const;

  absl::Duration round_trip_;
  SlowInstant last_stall_end_;
  // A leaky bucket: each stall postpones the time at which it is empty.
  SlowInstant empty_at_;
};

}  // namespace cachalot

#endif  // ENGINE_CONSENSUS_LOSS_DETECTOR_H_
