#ifndef ENGINE_NODE_NODE_H_
#define ENGINE_NODE_NODE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/birth/loss_proof.h"
#include "engine/birth/merge.h"
#include "engine/birth/witness.h"
#include "engine/client/client.h"
#include "engine/consensus/consensus.h"
#include "engine/core/admission.h"
#include "engine/core/leader_duties.h"
#include "engine/core/leader_placement.h"
#include "engine/core/node_core.h"
#include "engine/core/quorum_monitor.h"
#include "engine/core/sender.h"
#include "engine/core/steady_state.h"
#include "engine/core/upgrade.h"
#include "engine/core/voter_health.h"
#include "engine/core/voter_survey.h"
#include "engine/lifecycle/bootstrap.h"
#include "engine/lifecycle/clone_guard.h"
#include "engine/lifecycle/departure.h"
#include "engine/lifecycle/loss_recovery.h"
#include "engine/lifecycle/metadata.h"
#include "engine/lifecycle/return_check.h"
#include "engine/lifecycle/split_resolver.h"
#include "engine/lifecycle/value_restore.h"
#include "engine/lifecycle/wait_report.h"
#include "engine/locks/lock_table.h"
#include "engine/membership/membership.h"
#include "engine/requests/admin_requests.h"
#include "engine/requests/read_queue.h"
#include "engine/requests/request_router.h"
#include "engine/requests/roll_call.h"
#include "engine/requests/table_orders.h"
#include "engine/types/action.h"
#include "engine/types/diagnosis.h"
#include "engine/types/event.h"
#include "engine/types/memory.h"
#include "engine/types/options.h"
#include "engine/types/origin.h"
#include "engine/types/survival.h"
#include "engine/wire/parcel.h"

namespace cachalot {

// One member of the cluster: a function of its options and its events.
//
// No clock, no thread, no socket, no randomness but the seed. A driver hands in
// each event with the time at which it was learnt and carries out the actions
// that come back, in their order. The same list of (now, event) gives the same
// list of actions, in every build.
//
// Not thread-safe. A value: a copy is independent of the original.
class Node {
 public:
  // `saved` is what a driver with a disk kept of this node's SaveState orders;
  // without it the node draws a new identity. `restore` is the last
  // StateChange::restore that was saved, or the backup that an administrator
  // has restored. A driver with a disk calls PrepareStart() first.
  //
  // Errors: InvalidArgument (an option or a part of `saved` breaks a rule).
  static absl::StatusOr<Node> Create(
      NodeOptions options, const Now& now,
      std::optional<SavedState> saved = std::nullopt,
      Boxed<Backup> restore = {});

  // Defined in one place: generated in each file that needs them, they take the
  // compiler seconds.
  Node(const Node& other);
  Node& operator=(const Node& other);
  Node(Node&& other) noexcept;
  Node& operator=(Node&& other) noexcept;
  ~Node();

  // The only function that changes the node. Fires the timers that are due at
  // `now`, then handles `event`, and returns what the driver is to do.
  //
  // `now` must have been read after the event's bytes were received: an older
  // reading would let cluster time run fast (engine/client/README.md, lemma 1).
  // REQUIRES: neither part of `now` is earlier than in the call before.
  //
  // A driver may pass the result of an earlier step as `spare`, whose memory is
  // then used again.
  [[nodiscard]] Actions Step(const Now& now, const Event& event,
                             Actions spare = {});

  // When to call Step() with TimeAdvanced if no other event comes first. Later
  // than the last `now`.
  Deadline NextDeadline() const { return deadline_; }

  // If not, the driver hands in WallClockRead before other events.
  bool KnowsWallClock(const Now& now, int64_t nanoseconds) const;
  // If this differs from what the driver finds, it hands in DiskChecked.
  bool has_disk_problem() const { return core_.profile.has_disk_problem; }

  // --- For watching only ----------------------------------------------------

  NodeId id() const { return core_.id(); }
  // Of the last step.
  const Now& now() const { return core_.now; }
  // What it remembers of clusters, whether a driver keeps it or not.
  const Memory& memory() const { return metadata_.memory(); }
  // The cluster is none until the node has founded or joined one.
  const Identity& identity() const { return core_.identity; }
  const NodeOptions& options() const { return core_.options; }
  const NodeStats& stats() const { return core_.stats; }
  // Asked to leave, and not gone yet.
  bool is_leaving() const { return core_.phase == Phase::kLeaving; }
  bool has_left() const { return core_.phase == Phase::kLeft; }

  const Membership& membership() const { return core_.membership; }
  const Consensus& consensus() const { return core_.consensus; }
  // As of consensus().applied().
  const LockTable& table() const { return core_.table(); }
  const Client& client() const { return core_.client; }

  // Members with their roles as this node knows them, ordered by id. Local: it
  // may lag behind the cluster.
  std::vector<MemberInfo> Members() const { return core_.Members(); }
  // Whether `address` is of this machine, as far as the options say. Its port
  // is ignored.
  bool IsOfThisMachine(const Address& address) const {
    return core_.IsOfThisMachine(address);
  }
  // Who leads, as far as this node knows: the leader that it follows or, if it
  // does not receive the log, the node that answers its requests. None:
  // unknown.
  NodeId leader() const { return core_.leader(); }
  // Whether this node keeps a copy of the table: voters and learners do. Other
  // members ask the leader for everything.
  bool has_table_copy() const;
  // Locks as this node's copy of the table has them. Local: it may lag.
  // kUnavailable if it has none.
  Answer LocalLocks(const ListLocksRequest& request, const Now& now) const;
  Answer LocalLock(const GetRequest& request, const Now& now) const;
  // How full the limits are, as far as this node knows.
  std::vector<LimitUse> ListLimits() const;
  // How many deaths the cluster survives. Local: it may lag behind the cluster.
  Survival FindSurvival() const { return cachalot::FindSurvival(core_); }
  UpgradeStatus FindUpgrade() const {
    return FindUpgradeStatus(core_, has_table_copy());
  }
  // What may keep the cluster from answering this node.
  Diagnosis Diagnose() const;
  // Why this node knows no leader.
  Outage FindOutage() const { return monitor_.FindOutage(core_); }
  // Of a node that looks for the cluster that it remembers: how far it is
  // proven that this one is lost (engine/birth/README.md, B8).
  LossProof::Standing FindLoss() const {
    return bootstrap_.loss_proof().Find(memory().votes);
  }
  // No session of this node, and of the cluster that it is in or remembers, is
  // longer, as far as it knows: so long it quarantines a cluster that it
  // founds.
  absl::Duration FindSessionTtlMax() const {
    return metadata_.FindSessionTtlMax(core_);
  }
  // The order without which this node does not go on, if there is one.
  AwaitedOrder FindAwaitedOrder() const;
  // The bootstrap in which this node takes part, if it has no cluster.
  const Birth& birth() const { return bootstrap_.birth(); }
  // What RecoveryOrdered would do.
  Recovery FindRecovery() const {
    return recovery_.FindRecovery(core_, metadata_, monitor_, bootstrap_);
  }
  // The two parts of a Backup. The values are local, and may lag behind the
  // cluster; collecting them copies the table.
  Memory MemoryForBackup() const { return metadata_.ForBackup(core_); }
  KeptValues CollectValues() const { return restore_.Collect(core_); }
  // When this process last heard a leader of its cluster, if it ever did.
  std::optional<SlowInstant> last_led() const { return monitor_.last_led(); }
  // It has values of an earlier cluster that its cluster has not committed.
  bool has_pending_values() const { return restore_.has_values(); }
  // And it offers them to that cluster.
  bool is_restoring() const { return restore_.Offers(core_); }
  // Its cluster may still receive values that CollectValues() lacks.
  bool AwaitsValues() const;
  // Why LeaveRequested would be refused, if that is evident now; else empty.
  std::string FindLeaveObstacle() const {
    return departure_.FindObstacle(core_, memory());
  }
  // Other clusters of our name that grant locks, as far as this node has met
  // them.
  const absl::btree_map<ClusterId, Merge::Contact>& other_clusters() const {
    return resolver_.merge().contacts();
  }
  // The clusters that a DissolutionOrdered can name, each with an address.
  std::vector<std::pair<ClusterId, Address>> ListDissolutionTargets() const;

  // CHECKs what must hold between steps; too slow for production.
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  Node(NodeOptions options, const Now& now, Identity identity);

  // In node.cc.
  static NodeId DrawId(const NodeOptions& options, Random& random);
  void Restore(const SavedState& saved, LockTable table);
  void RestoreWitness(const SavedState& saved);
  Actions StepAfterLeaving(const Now& now, const Event& event);
  void FireTimers(const Now& now);
  void EndTurn();
  void NoteStall(absl::Duration lateness);
  Deadline FindDeadline() const;
  FastInstant FindFastDeadline() const;
  void SettleRequests();
  void Settle();
  void FireBirth();
  void ScheduleFlush();
  void ApplyCommitted();
  void FireLeave();
  void AskWitnesses();
  void AnnounceSessionEnd();
  void DrainClient();
  void TakeRead(NodeId from, Read&& read);
  void Announce();
  void Flush();

  // In node_events.cc.
  void Handle(const TurnEnded&);
  void Handle(const TimeAdvanced&);
  void Handle(const DatagramReceived& event);
  void Handle(const FrameReceived& event);
  void Handle(const LinkChanged& event);
  void Handle(const SeedsResolved& event);
  void Handle(const StateSaved& event);
  void Handle(const RequestSubmitted& event);
  void Handle(const RequestWithdrawn& event);
  void Handle(const LeaveRequested& event);
  void Handle(const InitOrdered&);
  void Handle(const RecoveryOrdered&);
  void Handle(const DissolutionOrdered& event);
  void Handle(const WallClockRead& event);
  void Handle(const DiskChecked& event);
  void Receive(absl::string_view bytes, const Speaker& speaker, Origin origin);
  void ReceiveParcel(const Parcel& parcel, const FrameReceived& frame);
  void CountUndecodable(const absl::Status& error);
  void HearProfile(const Envelope& envelope, const Origin& origin);
  bool Admit(const Envelope& envelope, const Speaker& speaker, Origin& origin);
  void HearOtherCluster(const Envelope& envelope, const Origin& origin);
  void Dispatch(Envelope&& envelope, const Origin& origin);
  bool IsOfLatestProcess(const Envelope& envelope, const Origin& origin);
  void GiveUpOldId(const Origin& origin);
  void NoteFormerVoter(NodeId from, const PushPull& list);
  void GoOver();
  void JoinSuccessor(ClusterId successor, const Address& address);
  void StartOver(ClusterDissolved::Reason reason, ClusterId other,
                 const Address& hint);

  // In node_views.cc.
  Answer RefuseLocalRead() const;

  NodeCore core_;
  LeaderDuties duties_;
  VoterSurvey survey_;
  LeaderPlacement placement_;
  QuorumMonitor monitor_;
  ReadQueue read_queue_;
  AdminRequests admin_;
  RequestRouter router_;
  Sender sender_;
  Admission admission_;
  SplitResolver resolver_;
  ReturnCheck return_check_;
  Metadata metadata_;
  Departure departure_;
  Bootstrap bootstrap_;
  LossRecovery recovery_;
  ValueRestore restore_;
  WaitReport wait_report_;
  TableOrders orders_;
  RollCall roll_call_;
  SteadyState steady_;

  // Whether this process, or another one, has an old copy of a directory (D5).
  Witness witness_;
  CloneGuard clones_;
  // What NextDeadline() returns. Step() computes it once for each step, since
  // drivers ask for it more often.
  Deadline deadline_;

  // When what the turn has gathered is sent at the latest.
  SlowInstant flush_by_ = SlowInstant::Never();

  // Settle() has nothing to do until the next event or deadline.
  bool is_settled_ = false;

  // A step that is late before then does not count as another stall.
  SlowInstant stall_remembered_until_;

  // The last of each that was ordered: ordered again only if it changes.
  AnnounceStanding standing_;
  AnnounceSession session_announced_;
  // Of the current step; empty between steps.
  Actions actions_;
};

}  // namespace cachalot

#endif  // ENGINE_NODE_NODE_H_
