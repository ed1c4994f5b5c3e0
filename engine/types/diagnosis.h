#ifndef ENGINE_TYPES_DIAGNOSIS_H_
#define ENGINE_TYPES_DIAGNOSIS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/address.h"

namespace cachalot {

// What one member has measured of its network and its disk. Names are as their
// owners chose them, and may be any bytes.
struct Diagnosis {
  // For how long the cluster has answered none of this member's requests, if
  // that is much longer than usual. Otherwise zero.
  absl::Duration stalled;
  // The election timeout in force; at least the configured one.
  absl::Duration election_timeout;
  // From this voter to a quorum. Zero if it is not known.
  absl::Duration round_trip;
  // How long the last save took, or the open one if that is longer.
  absl::Duration save_time;
  // Terms that began within the last minute, other than by a handover.
  uint64_t recent_elections = 0;
  // Empty if no leader is known, or this member leads.
  std::string leader;
  // Whether the leader answered when it was last asked directly.
  bool reaches_leader = true;
  // The member through which the leader answers; empty if it does so directly.
  std::string relay;
  // At the leader: members whose requests arrive through another member.
  std::vector<std::string> relayed;
  // At the leader: voters that answer, but do not save what they are sent.
  std::vector<std::string> slow_voters;
  // Where a new cluster listens that this member refuses to join, although its
  // own has no leader.
  Address newcomer;
  // Where the processes of each DuplicateFound listen that are still heard.
  std::vector<Address> duplicates;
  // Other agents with a data directory that have this one's name, as a copy
  // does that has rejoined under a new id.
  std::vector<Address> namesakes;
};

}  // namespace cachalot

#endif  // ENGINE_TYPES_DIAGNOSIS_H_
