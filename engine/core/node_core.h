#ifndef ENGINE_CORE_NODE_CORE_H_
#define ENGINE_CORE_NODE_CORE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/client/client.h"
#include "engine/consensus/consensus.h"
#include "engine/core/detours.h"
#include "engine/core/process_probes.h"
#include "engine/core/replica.h"
#include "engine/core/roster.h"
#include "engine/core/voter_clocks.h"
#include "engine/locks/lock_table.h"
#include "engine/membership/membership.h"
#include "engine/types/options.h"
#include "engine/wire/outbox.h"

namespace cachalot {

// How many messages a node has dropped, and why; how many it has taken in; and
// how often it was stepped late. Never falls.
struct NodeStats {
  uint64_t undecodable = 0;    // not a message, or beyond a limit
  uint64_t other_version = 0;  // of another protocol version
  uint64_t other_cluster = 0;  // of another cluster
  uint64_t other_name = 0;     // of a cluster of another name
  // For another node, from ourselves, or from an earlier process of an id.
  uint64_t misaddressed = 0;
  uint64_t unroutable = 0;      // to a node whose address is not known
  uint64_t impersonations = 0;  // under the id, name or session of another
  uint64_t unasked = 0;         // answers from a node that was asked nothing
  // Member lists in datagrams: they could come from anybody.
  uint64_t lists_in_datagrams = 0;
  // From nodes without a cluster: anything but an introduction on a stream, and
  // introductions beyond the number that is answered.
  uint64_t strangers = 0;
  // Numbers that no correct node has: a token in the far future.
  uint64_t implausible = 0;
  uint64_t stalls = 0;  // stepped long after the deadline
  // From nodes that say they listen where this machine cannot reach them.
  uint64_t misadvertised = 0;
  // Messages that were not dropped: of our cluster and for this node.
  uint64_t admitted = 0;

  friend bool operator==(const NodeStats&, const NodeStats&) = default;
};

// Moves from kSeeking to kMember to kLeaving to kLeft, or leaves some out;
// Node::StartOver() alone goes back, to kSeeking.
enum class Phase : uint8_t {
  kSeeking,  // no cluster yet
  kMember,
  kLeaving,
  kLeft,
};

// The work of the current turn, which is limited so that no event waits long.
struct Turn {
  // If the driver does not end the turn, it ends after this time.
  static constexpr absl::Duration Max() { return absl::Milliseconds(1); }

  size_t applied = 0;  // LockTable::last_work()
  size_t listed = 0;
  // When the rest is due of what was too much for a turn; never if there is
  // none.
  SlowInstant next = SlowInstant::Never();
};

// What the parts of a Node work on: the protocol machines, and who and when
// this node is. A part receives it with each call, as const if it only reads.
// State that only one part needs belongs to that part.
struct NodeCore {
  NodeCore(NodeOptions given, const Now& start, const Identity& self);

  NodeId id() const { return identity.node; }
  const LockTable& table() const { return replica.table(); }
  bool is_served() const { return !served_by.IsNone(); }
  bool MayRecover() const {
    return options.on_majority_loss == OnMajorityLoss::kRecover;
  }
  // As the functions of Node with these names.
  NodeId leader() const;
  std::vector<MemberInfo> Members() const;
  bool IsOfThisMachine(const Address& address) const;

  // A voter that keeps its log may come back elsewhere, and until there is a
  // leader the configuration does not say so: where a member has shown itself
  // counts first.
  std::optional<Address> AddressOf(NodeId id) const;
  // A member that has not been heard yet is assumed to be of this node's kind.
  Profile FindProfile(NodeId id) const;
  // Empty if that member has not been heard.
  std::string FindRelease(NodeId id) const;
  bool AnsweredLately(NodeId id) const;
  // LastAnswer() of a leader that was just elected is its election, so only
  // real answers count.
  bool Answers(NodeId voter) const;
  bool AnswersSince(NodeId voter, SlowInstant time) const {
    return voter == id() ||
           (Answers(voter) && consensus.LastAnswer(voter) > time);
  }
  // Whether a follower has nearly all of the log, so that it could take over.
  bool KeepsUp(NodeId voter) const;
  bool HasOnlyVote() const;
  // A quorum has confirmed this member's session, and that is still valid.
  bool IsInService() const {
    return client.has_session() && now.fast < client.session_belief_end();
  }
  // Whether this node's cluster may be a machine that was started alone: as far
  // as the node knows, it has one voter, and neither follows a lost cluster nor
  // has taken in another.
  bool MayBeNewcomer() const;
  bool HasReplaced(ClusterId other) const;
  void AddPredecessor(const Predecessor& lost);
  // No session may open yet, by this node's copy of the table.
  bool IsClosed() const {
    return consensus.TimeAt(now.slow) < table().opens_at();
  }
  // In nanoseconds since 1970, up to limits::kTokenFloorMax.
  uint64_t WallClock(FastInstant at) const;

  // Whether the member `id` runs anywhere but at `claimant`, which says that it
  // has taken that member's place.
  ProcessProbes::Result ProbeElsewhere(NodeId id, const Address& claimant);

  // Messages that more than one part sends.
  void IntroduceTo(const Address& address);
  void SendRedirect(NodeId to, bool busy);
  void TellKicked(NodeId id);
  void AnswerRead(NodeId to, ReadResult&& result);

  // What is too much for one turn would keep all others waiting.
  void GoOnNextTurn();
  template <typename Make>
  void Note(const Make& text) const {
    NoteTo(options.observer, text);
  }
  template <typename Make>
  void Observe(const Make& observation) const {
    ObserveTo(options.observer, observation);
  }

  // Fixed, but for the seeds and is_own_seed.
  NodeOptions options;
  Profile profile;  // this node's own; follows from `options` and DiskChecked
  // The times of the current step, or of the last one. Neither part falls.
  Now now;
  // The wall clock minus the fast clock, in nanoseconds.
  int64_t wall_offset;
  uint64_t token_lead = 0;  // Memory::token_lead, as of the last step
  // For ids, guesses and pauses. Each machine has a generator of its own.
  Random random;
  // The node's id, and the cluster to which it is bound with its token base;
  // no cluster while it seeks one. Within one id the cluster is set once;
  // Node::StartOver() takes another id (D1).
  Identity identity;
  Phase phase = Phase::kSeeking;
  // The node that answers requests as the leader while `consensus` knows none.
  NodeId served_by;
  // Set once this node knows that its cluster has ended for another (B12).
  std::optional<ClusterEnded> ended;
  // What this cluster has replaced, as far as this node knows (B17).
  std::vector<Predecessor> predecessors;
  // For each PushPull, as of the last step. Empty while there is a cluster.
  ValueOffer offered;
  BootstrapClaim claim;
  // It leads, but may neither propose commands nor answer reads yet (B18).
  bool is_returning = false;
  Turn turn;
  NodeStats stats;
  Roster roster;
  VoterClocks voter_clocks;
  Detours detours;
  ProcessProbes probes;
  Membership membership;
  Consensus consensus;
  Replica replica;
  Client client;
  Outbox out;  // the messages of the current step; empty between steps
};

}  // namespace cachalot

#endif  // ENGINE_CORE_NODE_CORE_H_
