#ifndef ENGINE_LIFECYCLE_SPLIT_RESOLVER_H_
#define ENGINE_LIFECYCLE_SPLIT_RESOLVER_H_

#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "engine/birth/merge.h"
#include "engine/core/admission.h"
#include "engine/core/node_core.h"
#include "engine/core/quorum_monitor.h"
#include "engine/requests/request_router.h"
#include "engine/types/origin.h"

namespace cachalot {

// What becomes of two clusters of one name that meet
// (engine/birth/README.md, B10 to B12). The members that have met carry what
// the leaders say to each other; Merge decides; the logs make it final.
class SplitResolver {
 public:
  // A cluster with a leader that this node, which has none, refuses to join.
  struct Newcomer {
    ClusterId cluster;  // none if there is no such cluster
    Address address;
    SlowInstant met;
  };

  explicit SplitResolver(std::vector<ClusterId> ends_seen = {})
      : ends_seen_(std::move(ends_seen)) {}

  // A member of another cluster has introduced itself. True if this node is to
  // give up its own cluster for that one.
  bool MeetOtherCluster(NodeCore& core, const QuorumMonitor& monitor,
                        Admission& admission, const Envelope& envelope,
                        const PushPull& message, const Origin& origin);
  // Takes in what the leader of another cluster says, from a member of that.
  // False if the message is something else.
  bool TakeFromOtherLeader(NodeCore& core, RequestRouter& router,
                           const Envelope& envelope, const Origin& origin);
  // From a member of this node's cluster.
  void OnMergeMessage(NodeCore& core, RequestRouter& router, NodeId from,
                      const Origin& origin, const MergeMessage& message);
  // DissolutionOrdered, at a member that knows a leader.
  void OrderDissolution(NodeCore& core, ClusterId into);
  void NoteMemberAt(const Address& address) { merge_.NoteMemberAt(address); }
  // To be called after entries were applied. True if this node's cluster has
  // ended (NodeCore::ended) and it is time to go to the successor.
  bool SettleMerge(NodeCore& core);
  SlowInstant NextDeadline(const NodeCore& core) const;

  void RememberEnd(ClusterId cluster);
  bool HasSeenEnd(ClusterId cluster) const;
  const std::vector<ClusterId>& ends_seen() const { return ends_seen_; }
  const Merge& merge() const { return merge_; }
  Newcomer FindNewcomer(const NodeCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  using Stake = ClusterUse::Stake;

  // The last DissolutionOrdered that has reached this node as the leader.
  struct Order {
    ClusterId into;
    SlowInstant until;
  };

  // This node's cluster has ended for another one (B12).
  struct Farewell {
    // When this node starts over. A leader waits until all members know, so
    // that no minority is left behind.
    SlowInstant until;
    // Of a leader: the members that have not said that they know, and when they
    // are told again. At most limits::kMembersMax.
    absl::btree_set<NodeId> untold;
    SlowInstant next_telling = SlowInstant::Never();
  };

  void MeetLedCluster(NodeCore& core, const Envelope& envelope,
                      const PushPull& message, const Origin& origin);
  void NoteContact(NodeCore& core, ClusterId cluster, Merge::Contact contact);
  void VisitOtherClusters(NodeCore& core);
  Merge::Standing StandingBeside(const NodeCore& core, ClusterId other) const;
  void OnClusterMet(NodeCore& core, NodeId from, const ClusterMet& met);
  template <typename Words>
  void Carry(NodeCore& core, RequestRouter& router, NodeId from,
             const Words& words);
  void SendAcross(NodeCore& core, ClusterId cluster, Message message);
  void AskToMerge(NodeCore& core, ClusterId host);
  void Decide(NodeCore& core, RequestRouter& router,
              const MergeQuestion& question);
  void Decide(NodeCore& core, RequestRouter& router, const MergeAnswer& answer);
  bool BeginFarewell(NodeCore& core, const EndCluster& end);
  void TellMembers(NodeCore& core);
  bool FireFarewell(NodeCore& core);
  void OnClusterEnded(NodeCore& core, NodeId from, const Origin& origin,
                      const ClusterEnded& ended);

  // What it knows of other clusters of its name, and agrees on with them.
  Merge merge_;
  // Used while NodeCore::ended is set.
  Farewell farewell_;
  // The clusters that this process has seen end, the last one last. At most
  // kEndsSeenMax. It joins none of them: there may be members that do not know
  // yet.
  std::vector<ClusterId> ends_seen_;
  Newcomer newcomer_;  // the last one
  Order order_;
  SlowInstant next_visit_ = SlowInstant::Never();
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_SPLIT_RESOLVER_H_
