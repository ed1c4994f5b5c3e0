#ifndef ENGINE_TYPES_MEMORY_H_
#define ENGINE_TYPES_MEMORY_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"

namespace cachalot {

// Who votes in a cluster, as far as one process knows that has voted there.
// Processes that have lost their logs prove with it, together, that their
// cluster is lost (engine/birth/README.md, B8). So it is saved before the node
// acknowledges an entry that changes it.
struct VotingRecord {
  // The ids under which processes with this memory have been members, the
  // latest last: a leader may have made any of them a voter. At most kIdsMax;
  // of more, the oldest that are not listed below are left out.
  std::vector<NodeId> ids;
  // The term of the last entry of the log.
  Term last_term;
  // The newest configuration in the log: the index from which it is known, and
  // both lists of voters, each ordered, of at most limits::kVotersMax.
  LogIndex configured_at;
  std::vector<NodeId> voters;
  std::vector<NodeId> outgoing;
  // Of a process that founded the cluster with others: HashFounders() of their
  // names. Else 0.
  uint64_t founders = 0;

  static constexpr size_t kIdsMax = 19;  // all of both lists, and one more

  // Adds the id of this process. True if it is new.
  bool AddId(NodeId id);
  void AddTo(class Fingerprint& hash) const;
  friend bool operator==(const VotingRecord&, const VotingRecord&) = default;
};

// The last entry of a log that has been given up.
struct LogEnd {
  ClusterId cluster;
  Term term;
  LogIndex index;  // zero: not known, as in the backup of an operator

  // Whether this log is of the same cluster and more up to date, as in Raft.
  bool Supersedes(const LogEnd& other) const {
    return cluster == other.cluster && other.index != LogIndex() &&
           (term != other.term ? term > other.term : index > other.index);
  }
  friend bool operator==(const LogEnd&, const LogEnd&) = default;
};

// What a process knows of a cluster that it does not look for. Others may: one
// that was down when all others went on to the next cluster, or one that alone
// knows that a birth was completed.
struct PastCluster {
  ClusterId cluster;
  VotingRecord votes;
  // As in Memory. A person may have said that it is lost, without a proof.
  bool is_over = false;
  bool is_lost = false;

  // It was declared lost, and Memory::cluster has replaced it
  // (engine/birth/README.md, B17). Both flags together say so, because older
  // releases keep them, and read them as a loss.
  bool is_replaced() const { return is_over && is_lost; }

  friend bool operator==(const PastCluster&, const PastCluster&) = default;
};

// What a process should keep even if it keeps no log: that there is a cluster,
// so that it never founds a second one, and how far tokens and starts have
// been counted. Small, and changed rarely. A driver with a place for it hands
// it in with NodeOptions::memory, and saves each change that an order to save
// carries (StateChange::memory) before it reports StateSaved.
struct Memory {
  // How many processes have started with this memory, this one included. The
  // driver raises it, and saves it, before it makes a node. At least 1.
  uint64_t starts = 1;
  // The cluster in whose log this node took part, or that it joined, last.
  // None: there has been none.
  ClusterId cluster;
  // Its votes in `cluster`; without voters if it has not voted there.
  VotingRecord votes;
  // The node has given `cluster` up: it never votes there again under the ids
  // of `votes`, though a disk may still have its log.
  bool has_given_up = false;
  // The clusters that it was in before, and the births to which it agreed as a
  // founder: the others may begin one without its knowledge, so it is saved
  // before the process says that it agrees. Each cluster once, the latest last,
  // at most kPastMax. Of more, births of which nothing more was heard are left
  // out first, and then the oldest.
  std::vector<PastCluster> past;
  // The last id that was given up, though a disk may have it.
  NodeId given_up_id;
  // The quarantine that a successor of `cluster` needs, as far as this node
  // knows (engine/birth/README.md, B5). Never falls.
  absl::Duration session_ttl_max;
  // No token that this node has heard of is above it.
  FencingToken tokens_seen;
  // How far tokens were ahead of the wall clock, in nanoseconds; usually zero
  // (engine/birth/README.md, B7). At most limits::kTokenFloorMax.
  uint64_t token_lead = 0;
  // Of this cluster the tokens are above all that the node had heard of before
  // it joined: it has said so. A restart must not raise them once more, or they
  // would run ahead of the wall clocks, which are all that is left when every
  // memory is lost.
  ClusterId tokens_told_to;
  // Where members of `cluster` listened when this was saved, this node among
  // them: should the memory be copied to another machine, the copy finds it. At
  // most limits::kSeedsMax.
  std::vector<Address> peers;
  // The node has left `cluster` because it was asked to.
  bool has_left = false;
  // `cluster` is over, and all its locks are free: this node left it last, or
  // has heard so from the one that did.
  bool is_over = false;
  // `cluster` has lost so many voters for good that it can never commit
  // anything again. Its holders may believe in their locks until their leases
  // end.
  bool is_lost = false;

  // There may be a cluster yet, so that this process must not found another.
  bool remembers_cluster() const {
    return !cluster.IsNone() && !is_over && !is_lost;
  }
  // Nobody in `cluster` counts on its votes any more, nor on a log that a disk
  // may still have: whoever comes back comes as another.
  bool has_no_votes() const { return has_left || has_given_up; }
  // Others may rely on it that `id`, which a disk has, never votes again.
  bool HasGivenUp(NodeId id) const;
  // Its votes in `where`. nullptr: it does not know that cluster.
  const VotingRecord* FindVotes(ClusterId where) const;
  // nullptr: it is none of `past`.
  const PastCluster* FindPast(ClusterId where) const;
  // This process agrees, under `id`, to the birth of `birth` with those whose
  // names have this hash. True if there is something to save.
  // REQUIRES: `birth` is not none.
  bool AgreeToBirth(ClusterId birth, NodeId id, uint64_t founders);
  // This process may have a vote in `where`, under `id`. True if there is
  // something to save. REQUIRES: `where` is not none.
  bool NoteId(ClusterId where, NodeId id);
  // Remembers `next` as the cluster that there is. What another cluster has
  // replaced, `next` has not.
  void GoTo(ClusterId next);
  // `cluster` has replaced `predecessor`. True if there is something to save.
  bool NoteReplaced(ClusterId predecessor);
  // An administrator says that `cluster` is lost, so the next cluster that this
  // node bootstraps replaces it. Until then it is among `past`, too.
  void DeclareLost();
  // Whether this node must not go back to `other`.
  bool HasReplaced(ClusterId other) const;
  // Another process may yet vote under the ids that are remembered here, so
  // they prove nothing.
  void ForgetVotes() {
    votes = VotingRecord();
    past.clear();
  }

  void AddTo(class Fingerprint& hash) const;

  static constexpr size_t kPastMax = 8;

  friend bool operator==(const Memory&, const Memory&) = default;
};

}  // namespace cachalot

#endif  // ENGINE_TYPES_MEMORY_H_
