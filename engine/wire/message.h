#ifndef ENGINE_WIRE_MESSAGE_H_
#define ENGINE_WIRE_MESSAGE_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/address.h"
#include "engine/types/cluster_time.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/member.h"
#include "engine/types/memory.h"
#include "engine/types/request.h"
#include "engine/types/saved_state.h"
#include "engine/wire/profile.h"

namespace cachalot {

// The typed messages between nodes, decoded and within the limits, by the
// machine that handles them. engine/README.md says who sends each, and when.

// --- Membership -------------------------------------------------------------

// One fact about one member (SWIM 4.1). The owner raises `incarnation`; within
// one, the later MemberState wins.
struct MemberFact {
  NodeId id;
  Address address;
  std::string name;
  uint64_t incarnation = 0;
  MemberState state = MemberState::kAlive;

  friend bool operator==(const MemberFact&, const MemberFact&) = default;
};

// Asks whether the receiver is alive. Answered by Ack with the same number.
struct Ping {
  uint64_t probe = 0;  // odd: sent and answered on a stream
  std::vector<MemberFact> facts;
  // A receiver that is stopping or leaving does not answer (RollCall).
  bool is_roll_call = false;
  // From a voter to its leader: its round trips to the leader, and to a quorum
  // (VoterSurvey). Zero if unknown. At most limits::ProbeMax().
  absl::Duration leader_trip;
  absl::Duration quorum_trip;
  friend bool operator==(const Ping&, const Ping&) = default;
};

// Asks the receiver to ping `target`. Answered by Ack if `target` answers, by
// Nack when half of `timeout` has passed without its answer.
struct PingRequest {
  uint64_t probe = 0;
  NodeId target;
  Address target_address;
  absl::Duration timeout;
  std::vector<MemberFact> facts;
  friend bool operator==(const PingRequest&, const PingRequest&) = default;
};

struct Ack {
  uint64_t probe = 0;
  std::vector<MemberFact> facts;
  friend bool operator==(const Ack&, const Ack&) = default;
};

struct Nack {
  uint64_t probe = 0;
  std::vector<MemberFact> facts;
  friend bool operator==(const Nack&, const Nack&) = default;
};

// Facts, sent by themselves.
struct Gossip {
  std::vector<MemberFact> facts;
  // The sender leaves, and these members have failed but may return. At most
  // kAbsentMax count.
  bool are_absent = false;
  static constexpr size_t kAbsentMax = 4;
  friend bool operator==(const Gossip&, const Gossip&) = default;
};

// A cluster that was declared lost, and that the sender's cluster has replaced
// (engine/birth/README.md, B17).
struct Predecessor {
  ClusterId cluster;
  // An id that a member of the sender's cluster had there; may be none.
  NodeId member;

  friend bool operator==(const Predecessor&, const Predecessor&) = default;
};

// The values that a process without a cluster has for the next one: those of a
// log or of a backup (engine/birth/README.md, B15).
struct ValueOffer {
  LogEnd end;  // without a cluster: there is no offer
  // Those that had ended before the log's began. At most Memory::kPastMax.
  std::vector<ClusterId> earlier_clusters;
  bool is_empty = false;    // there are no values, so all were erased
  bool is_ordered = false;  // an operator has chosen these values
  uint64_t source = 0;      // RestoreValues::source
  uint64_t checksum = 0;    // of the values
  FencingToken tokens;      // Memory::tokens_seen of the backup

  bool Supersedes(const LogEnd& other) const {
    return end.Supersedes(other) ||
           (other.index != LogIndex() &&
            std::ranges::count(earlier_clusters, other.cluster) > 0);
  }
  friend bool operator==(const ValueOffer&, const ValueOffer&) = default;
};

// What a process without a cluster knows about the orders to bootstrap one
// (engine/birth/README.md, "Durable clusters").
struct BootstrapClaim {
  // The sender may bootstrap a cluster without other founders.
  bool is_sole_founder = false;
  // `cachalot init` was given to the sender, or to another founder.
  bool is_initialized = false;
  // The sender waits, because a peer has reported this cluster.
  ClusterId earlier_cluster;

  friend bool operator==(const BootstrapClaim&,
                         const BootstrapClaim&) = default;
};

// The whole list of members, on a stream. The only message that is also
// exchanged with strangers: with it a node without a cluster introduces itself
// to a seed, and members of two clusters learn of each other.
struct PushPull {
  bool is_reply = false;
  bool is_join = false;  // the sender wants to become a member
  // Where the tokens of the sender's cluster begin. Of a sender without one: no
  // token that it has heard of is above it.
  FencingToken token_base;
  // The sender's cluster has a leader, or had one until a moment ago.
  bool is_led = false;
  // Of a sender without a cluster that may found one together with others: the
  // names of all founders, sorted.
  std::vector<std::string> founders;
  // With `founders`: the sender has never been in a cluster of this name.
  bool is_first = false;
  // Of a sender without a cluster: this one is over, since the sender left it
  // last, or has heard so.
  ClusterId ended;
  // The sender's last cluster was not left but lost, and may have holders yet.
  bool is_lost = false;
  // Of a sender without a cluster: the one that it looks for, or one in which
  // it has voted before, and what it knows of the votes there. It never votes
  // again under the ids of `votes`.
  ClusterId sought;
  VotingRecord votes;
  // With `founders`, `ended` or `sought`: the quarantine that a successor
  // needs, as far as the sender knows.
  absl::Duration session_ttl_max;
  // The sender was told to found a cluster alone, and is about to.
  bool founds_by_order = false;
  // The sender has been in no cluster, but has heard a member of one.
  bool knows_predecessor = false;
  // With `is_led`: NodeCore::MayBeNewcomer().
  bool is_newcomer = false;
  // With `is_led`: its quarantine is over, so it takes no salvaged values.
  bool has_opened = false;
  // To a member of another cluster: ClusterUse::Stake::kProtected.
  bool is_protected = false;
  std::vector<Predecessor> predecessors;  // at most Memory::kPastMax
  ValueOffer offered;
  BootstrapClaim claim;
  std::vector<MemberFact> members;
  std::string cluster_name;  // the sender's NodeOptions::cluster

  // What `members` say of that process. nullptr: nothing.
  const MemberFact* Find(NodeId id) const {
    const auto found = std::find_if(
        members.begin(), members.end(),
        [id](const MemberFact& member) { return member.id == id; });
    return found == members.end() ? nullptr : &*found;
  }

  friend bool operator==(const PushPull&, const PushPull&) = default;
};

// --- Births -----------------------------------------------------------------

// The sender has met all founders and proposes this birth to them
// (engine/birth/birth.h).
struct BirthInvitation {
  uint64_t attempt = 0;  // rises with each birth that the sender proposes
  ClusterId cluster;
  FencingToken token_base;
  absl::Duration quarantine;
  std::vector<Voter> voters;  // all founders, ordered by id
  // ValueOffer::source of the values that the cluster begins with; zero if the
  // inviter names none.
  uint64_t source = 0;

  friend bool operator==(const BirthInvitation&,
                         const BirthInvitation&) = default;
};

// The sender is bound to this birth.
struct BirthAcceptance {
  ClusterId cluster;

  friend bool operator==(const BirthAcceptance&,
                         const BirthAcceptance&) = default;
};

// --- Clusters that meet -----------------------------------------------------

// Between members: the sender knows of another cluster of our name, which has a
// leader, too.
struct ClusterMet {
  ClusterId cluster;
  Address address;            // where the other member listens
  bool is_protected = false;  // as in PushPull
  bool is_chosen = false;     // to the leader: DissolutionOrdered
  // The sender goes there, because that cluster has replaced this one.
  bool is_successor = false;

  friend bool operator==(const ClusterMet&, const ClusterMet&) = default;
};

// What tells a working cluster from a newcomer (engine/birth/README.md, B10).
struct ClusterUse {
  enum class Stake : uint8_t {
    kRanked,     // OnSplit::kMerge
    kNothing,    // it ends for a protected cluster
    kProtected,  // it does not end
    kAbandoned,  // DissolutionOrdered
    kSuccessor,  // it has replaced the other cluster
  };

  bool is_used = false;  // it has a lock or a value
  // Rises by one when its cluster time doubles.
  uint8_t age = 0;
  Stake stake = Stake::kRanked;

  friend bool operator==(const ClusterUse&, const ClusterUse&) = default;
};

// From the leader of one cluster to that of another: may the guest end for the
// host? Members that have met carry it, and the answer.
struct MergeQuestion {
  ClusterId guest;
  ClusterId host;
  uint64_t number = 0;  // drawn at random; the answer returns it
  uint32_t voters = 0;  // the guest's Merge::Standing::voters
  // The highest number with which the guest has welcomed others.
  uint64_t welcome = 0;
  // The guest's tokens stay below it for as long as this takes.
  FencingToken token_floor;
  ClusterUse use;  // the guest's

  friend bool operator==(const MergeQuestion&, const MergeQuestion&) = default;
};

// The host has committed that the guest may end for it.
struct MergeAnswer {
  ClusterId guest;
  ClusterId host;
  uint64_t number = 0;   // the question's
  uint32_t voters = 0;   // the host's
  uint64_t welcome = 0;  // WelcomeCluster::number
  ClusterUse use;        // the host's, if the question had the guest's

  friend bool operator==(const MergeAnswer&, const MergeAnswer&) = default;
};

// The sender's and receiver's cluster has ended for another one.
struct ClusterEnded {
  ClusterId successor;
  Address address;          // where a member of `successor` listens
  FencingToken last_token;  // none of the cluster's tokens is above it

  friend bool operator==(const ClusterEnded&, const ClusterEnded&) = default;
};

// --- Consensus --------------------------------------------------------------

struct VoteRequest {
  Term term;
  LogIndex last_index;
  Term last_term;
  // Asks only whether the voter would grant a vote (Raft dissertation, 9.6).
  bool is_pre_vote = false;
  bool is_transfer = false;  // the leader asked for this election (3.10)
  friend bool operator==(const VoteRequest&, const VoteRequest&) = default;
};

struct VoteReply {
  Term term;
  bool granted = false;
  bool is_pre_vote = false;
  friend bool operator==(const VoteReply&, const VoteReply&) = default;
};

struct Append {
  Term term;
  LogIndex previous_index;
  Term previous_term;
  LogIndex commit;
  // The highest round that the leader has begun; the answer returns it
  // (ReadIndex, 6.4).
  uint64_t read_round = 0;
  // The receiver has told this leader, in this term, that its log agrees up to
  // here and is saved (engine/consensus/README.md, rule 21).
  LogIndex acknowledged;
  std::vector<Entry> entries;
  friend bool operator==(const Append&, const Append&) = default;
};

struct AppendReply {
  Term term;
  bool accepted = false;
  // Accepted: the last index that is known to match. Rejected: the follower's
  // last index that may still match, and its term (engine/consensus/README.md,
  // rule 13).
  LogIndex index;
  Term hint_term;
  LogIndex rejected;  // Rejected: the previous_index that did not match
  uint64_t read_round = 0;
  friend bool operator==(const AppendReply&, const AppendReply&) = default;
};

// Part of a snapshot: some bytes of its table. Every chunk repeats the rest.
struct SnapshotChunk {
  Term term;  // the leader's
  LogIndex index;
  Term index_term;  // Snapshot::term
  ClusterTime time;
  Configuration configuration;
  uint64_t offset = 0;  // of `bytes` in the table, in bytes
  uint64_t total = 0;   // bytes of the table
  std::string bytes;
  uint64_t read_round = 0;
  friend bool operator==(const SnapshotChunk&, const SnapshotChunk&) = default;
};

struct SnapshotReply {
  Term term;
  LogIndex index;
  uint64_t received = 0;  // bytes of the table; all of them: it is installed
  uint64_t read_round = 0;
  friend bool operator==(const SnapshotReply&, const SnapshotReply&) = default;
};

// Asks the receiver to stand for election now (dissertation, 3.10).
struct TimeoutNow {
  Term term;
  friend bool operator==(const TimeoutNow&, const TimeoutNow&) = default;
};

// From a member that leaves to the leader, repeated until a LeaveReply comes:
// the member asks not to be a voter any more, nor to be made one.
struct LeaveIntent {
  // The sender's slow clock, in nanoseconds; the answer returns it.
  uint64_t asked_at = 0;
  // Membership::HashOfPresent() of the sender.
  uint64_t present = 0;
  // The sender stays after all. `present` is zero.
  bool is_retracted = false;
  // The sender stays if it gets no permission in time.
  bool may_be_retracted = false;
  uint64_t challenge = 0;  // the last one that the sender has received
  friend bool operator==(const LeaveIntent&, const LeaveIntent&) = default;
};

// From the leader of `term`: those who stay have committed a configuration in
// which the receiver does not vote, and in this term it will not be made a
// voter; or all are leaving. Either way it may go.
struct LeaveReply {
  Term term;
  uint64_t asked_at = 0;  // of the intent that this answers
  // If set, this is no permission: the leader is leaving too, and asks for an
  // intent with this number. Only answers an intent that may be retracted.
  uint64_t challenge = 0;
  friend bool operator==(const LeaveReply&, const LeaveReply&) = default;
};

// --- Clients ----------------------------------------------------------------

// What is asked of the leader itself, and not of the table through the log: a
// linearizable read of the table or of the list of members, or an order of an
// administrator. To carry out an order twice is the same as once.
struct Read {
  uint64_t number = 0;  // given by the node that asks; its answer returns it
  std::variant<ListLocksRequest, ListMembersRequest, ListWaitersRequest,
               TransferLeaderRequest, KickRequest, GetRequest, WatchRequest,
               FinalizeUpgradeRequest>
      what;

  bool IsOrder() const {
    return std::holds_alternative<TransferLeaderRequest>(what) ||
           std::holds_alternative<KickRequest>(what) ||
           std::holds_alternative<FinalizeUpgradeRequest>(what);
  }
  bool IsWatch() const { return std::holds_alternative<WatchRequest>(what); }
  friend bool operator==(const Read&, const Read&) = default;
};

struct ReadResult {
  uint64_t number = 0;
  std::vector<LockInfo> locks;
  bool more = false;
  std::vector<MemberInfo> members;
  std::vector<WaiterInfo> waiters;
  std::optional<LockInfo> holder;  // of the lock whose waiters these are
  // Of an order: as in Answer.
  Outcome outcome = Outcome::kOk;
  std::string text;  // at most limits::kReasonBytesMax bytes
  Term term;
  absl::Duration remaining;
  std::string value;  // of GetRequest
  LockEvents news;
  std::vector<int64_t> voter_clocks;  // as in Answer
  friend bool operator==(const ReadResult&, const ReadResult&) = default;
};

// To the leader: the commands and reads of the sender's callers, of one turn.
// An empty one tests the direct path, and is answered at once with empty
// Replies.
struct Forward {
  std::vector<LockCommand> commands;
  std::vector<Read> reads;

  bool empty() const { return commands.empty() && reads.empty(); }
  friend bool operator==(const Forward&, const Forward&) = default;
};

// From the leader: the answers to commands and reads.
struct Replies {
  std::vector<Reply> replies;
  std::vector<ReadResult> reads;

  bool empty() const { return replies.empty() && reads.empty(); }
  friend bool operator==(const Replies&, const Replies&) = default;
};

// The answer to a Forward of which nothing was carried out: the sender does not
// lead, or is busy. Also says that the receiver was kicked.
struct Redirect {
  Term term;
  NodeId leader;    // as far as the sender knows; none: unknown
  Address address;  // the leader's
  // The sender leads but has too much to do: try again later.
  bool busy = false;
  // The sender leads, and the cluster has ended the receiver's membership: it
  // takes nothing from it but what gives locks back.
  bool was_kicked = false;
  friend bool operator==(const Redirect&, const Redirect&) = default;
};

using MembershipMessage =
    std::variant<Ping, PingRequest, Ack, Nack, Gossip, PushPull>;
using ConsensusMessage =
    std::variant<VoteRequest, VoteReply, Append, AppendReply, SnapshotChunk,
                 SnapshotReply, TimeoutNow, LeaveIntent, LeaveReply>;
using ClientMessage = std::variant<Forward, Replies, Redirect>;
using BirthMessage = std::variant<BirthInvitation, BirthAcceptance>;
using MergeMessage =
    std::variant<ClusterMet, MergeQuestion, MergeAnswer, ClusterEnded>;
using Message =
    std::variant<Ping, PingRequest, Ack, Nack, Gossip, PushPull, VoteRequest,
                 VoteReply, Append, AppendReply, SnapshotChunk, SnapshotReply,
                 TimeoutNow, LeaveIntent, LeaveReply, Forward, Replies,
                 Redirect, BirthInvitation, BirthAcceptance, ClusterMet,
                 MergeQuestion, MergeAnswer, ClusterEnded>;

// Whether the message is on the path of every request.
inline bool IsRoutine(const Message& message) {
  return std::holds_alternative<Append>(message) ||
         std::holds_alternative<AppendReply>(message) ||
         std::holds_alternative<Forward>(message) ||
         std::holds_alternative<Replies>(message);
}

// What surrounds every message.
struct Envelope {
  // HashClusterName() of the sender's NodeOptions::cluster.
  uint64_t cluster_name = 0;
  ClusterId cluster;  // none: the sender has no cluster yet
  NodeId from;
  NodeId to;             // none: whoever listens there (PushPull only)
  Address from_address;  // where the sender listens
  // On streams: which process of the sender's id this is, and the latest one of
  // the receiver's id of which the sender has heard (engine/README.md, D5). 0:
  // the first one, or none.
  uint64_t from_process = 0;
  uint64_t to_process = 0;
  // On streams, of processes that keep their logs: what the sender found on its
  // disk at its start, what it has saved by now, and what `to_process` had.
  Promised from_found;
  Promised from_promised;
  Promised to_promised;
  Profile profile;  // the sender's
  // A receiver that lacks one of these features drops the message.
  uint32_t needs = 0;
  // With an Append: the voters that do not answer the leader or save nothing.
  // At most twice limits::kVotersMax.
  std::vector<NodeId> failing;
  // The sender's wall clock plus its Memory::token_lead. None if it has no
  // lead, and in a message that IsRoutine().
  FencingToken token_clock;
  // With an Append: the voters that report a disk problem. At most twice
  // limits::kVotersMax.
  std::vector<NodeId> disk_problems;
  // With some AppendReplies: the sender's wall clock (VoterClocks). Else zero.
  uint64_t wall_clock = 0;
  Message message;

  friend bool operator==(const Envelope&, const Envelope&) = default;
};

}  // namespace cachalot

#endif  // ENGINE_WIRE_MESSAGE_H_
