#ifndef ENGINE_CONSENSUS_VOTERS_H_
#define ENGINE_CONSENSUS_VOTERS_H_

#include <optional>
#include <vector>

#include "engine/types/saved_state.h"
#include "engine/wire/profile.h"

namespace cachalot {

// What the leader knows of one member when it chooses the voters.
struct VoterHealth {
  enum class State : uint8_t {
    kPresent,  // a voter that answers the leader
    kSilent,   // a voter that does not, or not yet, and is not known to be gone
    kReady,    // a learner that may be promoted now
    kCrashed,  // a voter that failed and has been silent for
               // replace_voter_after, or whose address another process has
    kLeaving,  // a voter that asked to leave, or has left
  };

  Voter voter;
  State state = State::kPresent;
  bool is_leader = false;
  Profile profile;
  // A learner that has kept up for long enough to displace a healthy voter.
  bool is_steady = false;
  // A learner that may join voters with better storage than its own, because an
  // administrator is converting the cluster.
  bool may_lack_log = false;
};

// Higher for a better candidate; 0 for one that declines.
int RankOf(const Profile& profile);

// Who should vote next; nothing if the present voters are to stay. The number
// of voters is odd, at most `voters_max`, and as large as the members allow
// without giving a zone a majority, if they can avoid that (R14).
//
// `health` lists the present voters and any learners, the preferred ones first.
// A voter that is leaving is removed at once. One that crashed is removed when
// a learner is ready to take its place, or when fewer voters would survive more
// losses than the present ones do; otherwise it stays, since its removal would
// gain nothing. One that is silent may be dead: if some must go, it is kept
// only after all others that can vote. The configuration decides, never the
// member list alone (engine/membership/README.md, R10).
//
// The profiles decide who is eligible, and who goes first (R12). A healthy
// voter loses its vote if it is not eligible or a steady learner outranks it or
// is in a zone with fewer votes, but not while another voter is silent.
//
// REQUIRES: the present configuration is not joint.
std::optional<std::vector<Voter>> ChooseVoters(
    const std::vector<Voter>& present, const std::vector<VoterHealth>& health,
    int voters_max);

}  // namespace cachalot

#endif  // ENGINE_CONSENSUS_VOTERS_H_
