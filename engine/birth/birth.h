#ifndef ENGINE_BIRTH_BIRTH_H_
#define ENGINE_BIRTH_BIRTH_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/observer.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"
#include "engine/wire/outbox.h"

namespace cachalot {

// How named founders agree on one birth. Each of them is a node without a
// cluster that was given the same list of names.
//
// The founder whose name is the first of the list invites the others, once it
// has met all of them. Each binds itself to the invitation, for some time, and
// accepts no other. When all have accepted, the cluster is born: its voters are
// exactly the founders. So a birth needs every founder at a moment when it is
// in no cluster and bound to no other birth (B1 to B5 of README.md in this
// folder).
//
// Not thread-safe. A value: a copy is independent of the original. No message
// makes a CHECK fail.
class Birth {
 public:
  // This node, as a founder.
  struct Self {
    NodeId id;
    std::string name;
    Address address;
    // This node knows that it has never been in a cluster of this name.
    bool is_first = false;
    // This node knows that a cluster was lost, which may have holders yet.
    bool knows_loss = false;
    // No session of the cluster that this node remembers was longer, and its
    // own is not.
    absl::Duration session_ttl_max;
    // The tokens of the new cluster are above both.
    FencingToken tokens_seen;
    FencingToken token_base;
    // Most founders may begin without the others (B14).
    bool may_begin_with_most = false;
    bool knows_predecessor = false;  // as in PushPull
  };

  // What the founders have agreed on.
  struct Founding {
    ClusterId cluster;
    FencingToken token_base;
    absl::Duration quarantine;
    std::vector<Voter> voters;  // ordered by id
    // Only of the inviter's own birth: the longest of all founders'. The others
    // read it in the log.
    absl::Duration session_ttl_max;
    uint64_t source = 0;  // as in BirthInvitation

    friend bool operator==(const Founding&, const Founding&) = default;
  };

  // A guest that hears nothing of an invitation for so long is free again.
  static constexpr absl::Duration Patience() { return absl::Seconds(3); }

  // Takes part in no birth.
  Birth() = default;
  // `founders`: sorted, each name once; this node takes part if its own is
  // among them. Nobody is invited before `not_before`. `observer` is not owned,
  // may be null, and outlives every copy.
  Birth(std::vector<std::string> founders, Self self, SlowInstant not_before,
        Random random, Observer* observer);

  // Another founder is here, and knows of a cluster that was lost.
  bool hears_of_loss() const;
  bool takes_part() const { return takes_part_; }

  // A node without a cluster, alive, has introduced itself on a stream.
  void Meet(NodeId id, const Address& address, absl::string_view name,
            const PushPull& introduction);
  // Whether a member of this id and name is another founder, as far as its name
  // says, and has not been met.
  bool MissesFounder(NodeId id, absl::string_view name) const;
  // This node has heard a member of a cluster whose locks may stay valid for
  // `quarantine`.
  void NotePredecessor(absl::Duration quarantine);
  // It is gone.
  void Forget(NodeId id);
  // The founders that have been met suffice from now on, if they are most. The
  // others have their places among the voters, under ids that nobody has: so a
  // majority of all founders is needed to commit anything.
  // REQUIRES: Self::may_begin_with_most.
  void BeginWithMost();
  // Whether this node may invite and accept, as it may at first, and the source
  // of values that it names (B15).
  void Permit(bool is_permitted, uint64_t source);
  // Somebody else is about to found a cluster: nobody is invited before
  // `until`.
  void Defer(SlowInstant until);
  void Receive(SlowInstant now, NodeId from, const BirthInvitation& invitation,
               Outbox& out);
  void Receive(NodeId from, const BirthAcceptance& acceptance);
  void FireTimers(SlowInstant now, Outbox& out);
  // Later than the last `now` of FireTimers().
  SlowInstant NextDeadline() const;

  // All whom this node has invited have accepted: returned once.
  std::optional<Founding> TakeFounding();
  // The birth to which this node has agreed, as a guest or as the inviter.
  // None: to none.
  ClusterId agreed_to() const;
  // The source of values of that birth. REQUIRES: there is one.
  uint64_t agreed_source() const;
  // This node has accepted an invitation, and the inviter may found with it.
  bool is_bound() const { return binding_.has_value(); }
  // The birth to which this node is bound as a guest, if it has this id.
  const Founding* FindBinding(ClusterId cluster) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // Another founder, as it introduced itself last.
  struct Candidate {
    NodeId id;
    Address address;
    bool is_first = false;
    bool knows_loss = false;
    absl::Duration session_ttl_max;
    FencingToken tokens_seen;
    bool knows_predecessor = false;
  };
  // What this node has invited the others to.
  struct Invitation {
    Founding founding;
    absl::btree_set<NodeId> accepted;
    SlowInstant next_send;  // to those who have not
  };
  struct Binding {
    NodeId inviter;
    uint64_t attempt = 0;
    Founding founding;
    SlowInstant until;
  };

  bool KnowsPredecessor() const;
  bool Invites() const;
  void Invite(SlowInstant now);
  Voter PlaceOf(const std::string& absent);
  void SendInvitation(SlowInstant now, Outbox& out);

  std::vector<std::string> founders_;
  Self self_;
  bool takes_part_ = false;
  bool begins_with_most_ = false;
  bool is_permitted_ = true;
  uint64_t source_ = 0;
  SlowInstant not_before_;
  Random random_ = Random(0);     // for the ids of clusters
  Observer* observer_ = nullptr;  // not owned; may be null

  // By name; never this node.
  absl::btree_map<std::string, Candidate> candidates_;
  // The ids of those in whose place nobody votes, by name.
  absl::btree_map<std::string, NodeId> absent_;
  // Whose other lists were told of. At most kOtherListsMax.
  absl::btree_set<Address> other_lists_;
  // The number of the last invitation. Rises by one.
  uint64_t attempt_ = 0;
  std::optional<Invitation> invitation_;
  std::optional<Binding> binding_;
};

}  // namespace cachalot

#endif  // ENGINE_BIRTH_BIRTH_H_
