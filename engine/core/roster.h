#ifndef ENGINE_CORE_ROSTER_H_
#define ENGINE_CORE_ROSTER_H_

#include <cstdint>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "engine/types/ids.h"
#include "engine/types/options.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"
#include "engine/wire/profile.h"

namespace cachalot {

Profile ProfileOf(const NodeOptions& options);

// What a leader says about the voters with each Append.
struct VoterReport {
  std::vector<NodeId> failing;        // Envelope::failing
  std::vector<NodeId> disk_problems;  // Envelope::disk_problems
};

// What this node knows of other members beyond the member list: their profiles,
// who has voted recently, and which voters the leader finds failing.
//
// A profile is taken only from the member's own messages.
class Roster {
 public:
  // Records the sender's profile. At twice limits::kMembersMax profiles, only
  // those that `is_needed` are kept.
  void Hear(const Envelope& envelope, bool on_stream,
            absl::FunctionRef<bool(NodeId)> is_needed);
  // Null if the member has not been heard.
  const Profile* Find(NodeId id) const;

  // To be called with the current configuration after each step.
  void NoteVoters(const Configuration& configuration);
  // Whether `id` was in the last configuration with more than one voter.
  bool HasVoted(NodeId id) const;

  // Replaces the last report. `leader` may be this node.
  void Report(NodeId leader, VoterReport report);
  // Empty unless the last report is by `leader`.
  absl::Span<const NodeId> FailingBy(NodeId leader) const;
  absl::Span<const NodeId> DiskProblemsBy(NodeId leader) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  absl::btree_map<NodeId, Profile> profiles_;
  std::vector<Voter> last_voters_;
  NodeId reporter_;
  VoterReport report_;
};

}  // namespace cachalot

#endif  // ENGINE_CORE_ROSTER_H_
