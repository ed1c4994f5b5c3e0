#ifndef ENGINE_LIFECYCLE_MANDATE_H_
#define ENGINE_LIFECYCLE_MANDATE_H_

#include <string>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "engine/birth/decision.h"
#include "engine/birth/source_choice.h"
#include "engine/core/node_core.h"
#include "engine/types/address.h"
#include "engine/types/awaited_order.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"
#include "engine/wire/message.h"

namespace cachalot {

// Whether a process without a cluster may bootstrap one, and with which values.
// It gathers the orders and the claims of peers, which are the inputs of
// Decide() (engine/birth/README.md, "Durable clusters").
class Mandate {
 public:
  // The order that `list` reports for its cluster PushPull::ended, if that
  // order binds this node too.
  static Situation::Order FindReportedOrder(const NodeCore& core,
                                            const PushPull& list);

  void Initialize() { is_initialized_ = true; }
  // The peer at `address` is a member of `cluster`, or remembers it.
  void HearOfCluster(const Memory& memory, ClusterId cluster,
                     const Address& address);
  // Another process without a cluster has introduced itself.
  void Meet(const NodeCore& core, const Memory& memory, const MemberFact& peer,
            const PushPull& list);
  void Forget(NodeId peer);
  // The node has taken part in a cluster, so its metadata knows better.
  void ForgetEvidence();
  // The node has entered a cluster.
  void ForgetPeers();

  // Without a data directory, always one of the two bootstraps.
  Decision Decide(const NodeCore& core, const Memory& memory,
                  bool is_recovering) const;
  // Of sole founders that have met, all but one must wait (B19).
  bool HasRival() const { return !rivals_.empty(); }
  SourceChoice ChooseSource(const NodeCore& core) const;
  // Everything but BootstrapClaim::is_sole_founder.
  BootstrapClaim MakeClaim(const NodeCore& core, const Memory& memory) const;
  AwaitedOrder FindAwaitedOrder(const NodeCore& core,
                                const Memory& memory) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Sighting {
    ClusterId cluster;
    Address address;
  };
  // Another founder, as it introduced itself last.
  struct Founder {
    NodeId id;
    Situation::Order order = Situation::Order::kNone;
    Sighting sighting;
    ValueOffer offer;
  };

  bool IsSettled(const Memory& memory, ClusterId cluster) const;
  Sighting FindSighting(const Memory& memory) const;
  Situation::Order FindOrder(const Memory& memory) const;

  bool is_initialized_ = false;
  // It outlasts the peer: a cluster does not end because nobody is heard.
  Sighting sighting_;
  // The last cluster that a peer has reported as ended by `leave`.
  ClusterId left_;
  absl::btree_map<std::string, Founder> founders_;
  // Other sole founders that go first. All are in the list of members.
  absl::btree_set<NodeId> rivals_;
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_MANDATE_H_
