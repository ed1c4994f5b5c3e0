#ifndef ENGINE_LIFECYCLE_METADATA_H_
#define ENGINE_LIFECYCLE_METADATA_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "engine/core/node_core.h"
#include "engine/core/quorum_monitor.h"
#include "engine/lifecycle/token_clock.h"
#include "engine/types/limits.h"
#include "engine/types/memory.h"

namespace cachalot {

// What a node remembers of clusters, votes and tokens besides its log
// (engine/birth/README.md, B6 to B9). It outlives the node's id and, if the
// driver stores it (NodeOptions::memory), the process.
class Metadata {
 public:
  explicit Metadata(const NodeCore& core);

  const Memory& memory() const { return memory_; }
  // Call Save() after a change.
  Memory& mutable_memory() { return memory_; }
  // Has the next order to save carry the memory, if the driver stores it.
  void Save(NodeCore& core);
  // Adds to an order to save what no earlier order has carried.
  void AddTo(const NodeCore& core, StateChange& change);
  bool is_saved() const { return memory_is_saved_; }
  void NoteIdentitySaved() { identity_saved_ = true; }

  // To be called after each step. `founders`: see VotingRecord.
  void NoteMemory(NodeCore& core, uint64_t founders);
  void NoteMembersChanged() { peers_have_changed_ = true; }
  SlowInstant NextDeadline(const NodeCore& core) const;
  // The members of the cluster that it remembers may still listen where they
  // did.
  void AddRememberedSeeds(NodeCore& core);
  // The node leaves its cluster. If it has the only vote the cluster ends with
  // it; if no session is open, all its locks are free, and another may be
  // founded at any time.
  void RememberLeaving(NodeCore& core);
  // A process that keeps a memory founds no cluster from here on: there is the
  // successor.
  void RememberSuccessor(const NodeCore& core, const ClusterEnded& ended);
  // To be called before the node takes another id.
  void GiveUpIdentity(const NodeCore& core, const QuorumMonitor& monitor);
  absl::Duration FindSessionTtlMax(const NodeCore& core) const;

  // No token that this node has heard of, or may have, is above it.
  FencingToken TokenFloor() const {
    return std::min(tokens_seen_, FencingToken(limits::kTokenFloorMax));
  }
  void RaiseTokens(FencingToken seen) {
    tokens_seen_ = std::max(tokens_seen_, seen);
  }
  // No token that was granted until now is above it (B7).
  FencingToken FindTokenBound(const NodeCore& core) const;
  // Adopts the lead of another member, if that is larger. Otherwise a member
  // that hears of a raise later would start a successor at lower tokens (B7).
  void HearTokenClock(NodeCore& core, FencingToken clock);
  void RaiseQuarantine(absl::Duration quarantine) {
    memory_.session_ttl_max = std::max(memory_.session_ttl_max, quarantine);
  }
  // The cluster counts as lost without the word of its voters, so it may have
  // granted anything until now (B5, B7).
  void AssumeUnknownGrants(const NodeCore& core);
  // The memory of a founder that restores a backup which is saved now.
  Memory ForBackup(const NodeCore& core) const;
  // The tokens that its session is granted must be above all that it has heard
  // of. Its cluster grants none below them if it has been told before.
  void JoinSession(NodeCore& core);

  // What this node knows of its votes in a cluster where it never votes again.
  // nullptr: nothing, or it still may.
  const VotingRecord* FindPastVotes(const NodeCore& core,
                                    ClusterId cluster) const;
  // Adds what this node knows of a cluster in which it was before. False:
  // nothing.
  bool TellPast(const NodeCore& core, ClusterId cluster,
                PushPull& introduction) const;
  // What this member knows of the votes in its cluster, with the ids under
  // which it votes no more, and of tokens (B7). To be noted, not answered.
  PushPull FormerVotes(const NodeCore& core,
                       const QuorumMonitor& monitor) const;
  // FormerVotes(), if they may count for one that has told what it knows
  // itself. A process may not know that it had a vote.
  std::optional<PushPull> AnswerVotes(const NodeCore& core,
                                      const QuorumMonitor& monitor,
                                      const PushPull& told) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  bool NoteLongestBelief(const NodeCore& core);
  bool NoteTokens(const NodeCore& core);
  bool NoteVotes(const NodeCore& core, uint64_t founders);
  std::vector<Address> PeersToRemember(const NodeCore& core) const;
  FencingToken FindTokensSeen(const NodeCore& core,
                              const QuorumMonitor& monitor) const;
  TokenClock Clock(const NodeCore& core) const;
  bool NoteTokenLead(const NodeCore& core);

  // What it remembers of clusters, and has reason to save if the driver keeps
  // it (NodeOptions::memory).
  Memory memory_;
  // `memory_` was ordered to be saved as it is.
  bool memory_is_saved_ = true;
  // An order to save has carried the node's identity.
  bool identity_saved_ = false;
  // Members have come or gone since their addresses were remembered, and when
  // they are remembered again.
  bool peers_have_changed_ = false;
  SlowInstant next_peers_;
  // No token of the clusters that this node has been in is higher; those of its
  // present one may be. Never falls. What other nodes merely say does not raise
  // it.
  FencingToken tokens_seen_;
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_METADATA_H_
