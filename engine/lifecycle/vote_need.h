#ifndef ENGINE_LIFECYCLE_VOTE_NEED_H_
#define ENGINE_LIFECYCLE_VOTE_NEED_H_

#include <string>

#include "absl/container/btree_set.h"
#include "engine/core/node_core.h"
#include "engine/types/memory.h"

namespace cachalot {

// Whether other members may depend on this node's vote, as far as it can tell
// without a leader's permission. See "Leaving" in engine/README.md. A view for
// one step: it owns nothing.
struct VoteNeed {
  const NodeCore& core;
  const Memory& memory;
  // Addresses at which no process listens.
  const absl::btree_set<Address>& deserted;

  // False if the node has no vote for certain, or if the quorum is permanently
  // lost with or without it.
  bool MayBeNeeded() const;
  // Whether the member has failed but may return.
  bool IsAbsent(const MemberFact& fact) const;
  // The name or address of a member that does not answer but may return. Empty
  // if there is none.
  std::string FindAbsentMember() const;
  // Why the vote cannot be handed over, for a person.
  std::string Explain() const;
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_VOTE_NEED_H_
