#ifndef ENGINE_TYPES_OBSERVER_H_
#define ENGINE_TYPES_OBSERVER_H_

#include <concepts>
#include <cstdint>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/awaited_order.h"
#include "engine/types/ids.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "engine/types/survival.h"

namespace cachalot {

// --- What an operator asks about, as facts -----------------------------------

// A follower or a learner has not heard its leader for too long and no longer
// follows it.
struct LeaderLost {
  NodeId leader;
  Term term;              // the leader's
  absl::Duration silent;  // since it was last heard
};

// This node asks for votes.
struct ElectionStarted {
  enum class Reason : uint8_t {
    kNoLeader,  // and a majority would vote for it
    kFounding,  // of a cluster
    kHandover,  // its leader asked it to take over
  };
  Term term;
  Reason reason = Reason::kNoLeader;
};

struct LeadershipWon {
  Term term;
};

struct LeadershipLost {
  enum class Reason : uint8_t {
    kNoQuorum,    // too few followers answered within the election time-out
    kHigherTerm,  // another node stands for election, or leads
    kNoVoter,     // this node is no voter any more
    kHandedOver,  // this node asked another voter to take over
    kDiskHangs,   // nothing that this node orders to save is done
  };
  Term term;
  Reason reason = Reason::kHigherTerm;
  NodeId by;  // kHigherTerm: who was met; kNoVoter, kHandedOver: the heir
};

// This leader asks a better placed voter to take over.
struct LeaderYields {
  NodeId successor;
  bool is_for_zone = false;  // else for its shorter round trips
  // To a quorum.
  absl::Duration own_round_trip;
  absl::Duration successor_round_trip;
};

// Another node leads.
struct LeaderFollowed {
  NodeId leader;
  Term term;
};

// This node's log has another list of voters at its end. While `outgoing` is
// not empty a change is under way, and needs a majority of both.
struct VotersChanged {
  std::vector<NodeId> voters;
  std::vector<NodeId> outgoing;
};

struct MemberChanged {
  NodeId id;
  std::string name;  // any bytes
  Address address;
  MemberState state = MemberState::kAlive;
  MemberState was = MemberState::kAlive;
  bool is_new = false;  // `was` means nothing
  NodeId reported_by;   // this node, that member, or a third
};

// A message of our cluster was taken in.
struct MemberHeard {
  NodeId id;
  Address source;   // where it came from
  Address address;  // where its sender says that it listens
  bool on_stream = false;
};

// A member is asked by datagram whether it is there.
struct ProbeStarted {
  NodeId target;
  Address address;
};
// It answered by itself, in time.
struct ProbeAnswered {
  NodeId target;
  bool on_stream =
      false;  // the datagram, or the answer to it, was late or lost
};

// A member called this node suspect, failed or left. This node denies it.
struct SelfAccused {
  NodeId by;
};

// A member was refused, since this node could not reach it at its address: a
// loopback address that another machine reported, or a wildcard.
struct AddressRefused {
  NodeId id;
  std::string name;  // any bytes; empty if it is not known
  Address address;
  NodeId reported_by;  // that member, or another
  Address source;      // where the message came from
};

// This node hears nobody, and so cannot tell who is gone.
struct Isolated {
  absl::Duration silent;
};
struct IsolationEnded {
  NodeId heard;
};

// No majority of the voters answers any more, and none has for longer than
// elections take: `outage` says which.
struct MajorityLost {
  Outage outage;
};
// A majority answers again, or a leader is known.
struct MajorityBack {
  absl::Duration lost;  // since MajorityLost was observed
};

// The driver stepped this node long after its deadline.
struct Stalled {
  absl::Duration late;  // after the deadline
};

struct ClusterFounded {
  ClusterId cluster;
  FencingToken token_base;
  // For so long nothing is granted: holders of an earlier cluster may still
  // believe in their locks.
  absl::Duration quarantine;
  std::vector<NodeId> voters;
};
// Another founder has another list of founders. Both wait for each other's list
// to be the same.
struct FoundersDiffer {
  NodeId id;
  std::string name;  // any bytes
  Address address;
  std::vector<std::string> theirs;  // any bytes
  std::vector<std::string> ours;
};
struct ClusterJoined {
  ClusterId cluster;
  FencingToken token_base;
};
// A process at `address` belongs to a cluster of another name. Nothing is taken
// from it.
struct OtherNameMet {
  Address address;
  std::string theirs;  // empty: it did not say; not escaped
  std::string ours;
};
// This node gave its cluster up and looks for another, under another id.
struct ClusterDissolved {
  enum class Reason : uint8_t {
    kNobodyLeads,     // in the time in which a leader must have shown up
    kOtherHasLeader,  // and this one has had none for long
    kAgreed,          // this one has ended for the other, by its own log
    kVotersLost,      // so many that no majority will ever be left
    kOrdered,         // an administrator says so (RecoveryOrdered)
    kRecovers,        // most founders are there, and no majority is
    kOldState,        // a later process has promised more under this node's id
    kAbandoned,       // DissolutionOrdered, without a leader
    kReplaced,        // it was declared lost, and `other` is its successor
  };
  ClusterId cluster;
  Reason reason = Reason::kNobodyLeads;
  ClusterId other;  // none: it ends for no other
};
// The cluster that this node remembered, and looked for, has ended: it may
// found another.
struct SearchEnded {
  ClusterId cluster;
  bool is_lost = false;  // else its last member has left it
};

// This node has waited for an order for some seconds. Observed once for each
// wait, and with Kind::kNone when a wait that was observed has ended.
struct OrderAwaited {
  AwaitedOrder order;
};

// A second cluster of our name was met that grants locks, too. Observed when it
// is found, and again each ten minutes, by those who have met it and by the
// leader; until SplitOver or ClusterDissolved.
struct SplitFound {
  ClusterId ours;
  ClusterId other;
  Address address;  // where a member of `other` listens
  // One of the two ends for the other by itself.
  bool merges = false;
};
// Nobody of that cluster has been met for half a minute.
struct SplitOver {
  ClusterId other;
};

// The process at `address` and this node have disagreed for seconds about which
// process has a member's id. One of them runs from a copied directory.
struct DuplicateFound {
  NodeId id;
  Address address;
};

struct SessionOpened {
  SessionId session;
};
// The cluster opens no session yet.
struct QuarantineMet {
  absl::Duration remaining;
};
// This node no longer keeps the values of an earlier cluster. `skipped`: their
// locks were in use, or the cluster has its values from another source.
struct ValuesRestored {
  uint64_t written = 0;
  uint64_t skipped = 0;
};
// An administrator has ended the membership of this node, for good.
struct Kicked {};

// All locks of this node are lost with it.
struct SessionLost {
  SessionId session;
  LossReason reason = LossReason::kNone;
};

// This node leads and has proposed that these expire. What is renewed before
// the entry is applied does not expire.
struct ExpiryProposed {
  std::vector<SessionId> sessions;
  uint64_t locks = 0;  // whose own leases ended
};

using Observation =
    std::variant<LeaderLost, ElectionStarted, LeadershipWon, LeadershipLost,
                 LeaderFollowed, VotersChanged, MemberChanged, MemberHeard,
                 ProbeStarted, ProbeAnswered, SelfAccused, AddressRefused,
                 Isolated, IsolationEnded, MajorityLost, MajorityBack, Stalled,
                 ClusterFounded, ClusterJoined, ClusterDissolved, OtherNameMet,
                 SessionOpened, SessionLost, ExpiryProposed, FoundersDiffer,
                 QuarantineMet, SearchEnded, Kicked, SplitFound, SplitOver,
                 DuplicateFound, ValuesRestored, LeaderYields, OrderAwaited>;

// Watches a node. It returns nothing that the node reads, so it cannot change a
// run. Called during a step: it must not call the node.
class Observer {
 public:
  virtual ~Observer() = default;

  // Whether Note() is to be called. It does not change.
  virtual bool WantsNotes() const { return true; }
  // One decision and its reason, in the words of the glossary in
  // engine/README.md: "heard no leader for 250ms -> candidate in term 2". Names
  // in it are not escaped.
  virtual void Note(absl::string_view decision) = 0;

  virtual void Observe(const Observation& /*observation*/) {}
};

// A function that makes text or an observation. It is called only if there is
// an observer, so a run without one does not pay for it.
template <typename Make, typename Made>
concept MakerOf = std::invocable<const Make&> &&
    std::convertible_to<std::invoke_result_t<const Make&>, Made>;

template <typename Make>
requires MakerOf<Make, absl::string_view>
void NoteTo(Observer* observer, const Make& make) {
  if (observer != nullptr && observer->WantsNotes()) observer->Note(make());
}

template <typename Make>
requires MakerOf<Make, Observation>
void ObserveTo(Observer* observer, const Make& make) {
  if (observer != nullptr) observer->Observe(make());
}

}  // namespace cachalot

#endif  // ENGINE_TYPES_OBSERVER_H_
