#ifndef ENGINE_BIRTH_LOSS_PROOF_H_
#define ENGINE_BIRTH_LOSS_PROOF_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"

namespace cachalot {

// Stands for the names of those who found a cluster together. Not 0.
// REQUIRES: `founders` is sorted.
uint64_t HashFounders(const std::vector<std::string>& founders);

// Proves that a cluster is lost: so many of its voters have ended without their
// logs that the others can never be a majority again. Each process that
// remembers the cluster, but is in none, tells the others under which ids it
// voted (rule B8 of README.md in this folder has the argument).
//
// Not thread-safe. A value: a copy is independent of the original. No message
// makes a CHECK fail.
class LossProof {
 public:
  // How the proof stands, for people.
  struct Standing {
    // Of the newest configuration that is known: how many vote, how many of
    // them have ended, and how many more have to tell so.
    size_t voters = 0;
    size_t ended = 0;
    size_t missing = 0;
  };

  // Proves nothing.
  LossProof() = default;
  // `ended`: the ids under which earlier processes with this node's memory
  // voted. `founders`: the names that this node founds with; none if it founds
  // nothing.
  LossProof(ClusterId cluster, std::vector<NodeId> ended,
            absl::string_view name, std::vector<std::string> founders);

  // A process without a cluster has introduced itself. `own`: see below.
  void Observe(NodeId id, absl::string_view name, const PushPull& introduction,
               const VotingRecord& own);

  // `own`: what this node knows of the votes. It may still vote under the last
  // of those ids.
  bool IsComplete(const VotingRecord& own) const;
  // Whether the voters of `configuration` will never elect a leader again.
  // Others, of whom this node has not heard, might: so it proves no loss.
  bool IsHopeless(const Configuration& configuration) const;
  // Whether another member may yet be elected with the vote of `self`, under a
  // configuration that the log of `self` lacks. That log ends in `last_term`,
  // and has its newest configuration at `configured_at`.
  bool MayNeedVoteOf(NodeId self, Term last_term, LogIndex configured_at) const;
  // No token that a process has heard of which has told its votes is above it.
  FencingToken tokens_seen() const { return tokens_seen_; }
  // The longest quarantine that one of them asks for (B5).
  absl::Duration quarantine() const { return quarantine_; }
  Standing Find(const VotingRecord& own) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  bool MakeRoomFor(const VotingRecord& votes, const VotingRecord& own);
  const VotingRecord& FindNewest(const VotingRecord& own) const;
  bool HasEnded(NodeId voter) const;
  size_t CountEnded(const std::vector<NodeId>& voters) const;
  bool IsBroken(const std::vector<NodeId>& voters) const;
  bool HaveAllFoundersEnded(const VotingRecord& own) const;

  // Fixed. None: there is nothing to prove.
  ClusterId cluster_;
  std::vector<NodeId> ended_;
  std::string name_;
  std::vector<std::string> founders_;

  // What other processes remember of the cluster, by their present ids. At most
  // kOthersMax.
  absl::btree_map<NodeId, VotingRecord> others_;
  // The names of other founders of the same list that have ended: they look for
  // the same cluster, or have never been in one. Some of founders_.
  absl::btree_set<std::string> founders_ended_;
  // At most limits::kTokenFloorMax.
  FencingToken tokens_seen_;
  absl::Duration quarantine_;
};

}  // namespace cachalot

#endif  // ENGINE_BIRTH_LOSS_PROOF_H_
