#ifndef ENGINE_LIFECYCLE_DEPARTURE_H_
#define ENGINE_LIFECYCLE_DEPARTURE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/btree_set.h"
#include "engine/core/leader_duties.h"
#include "engine/core/node_core.h"
#include "engine/core/quorum_monitor.h"
#include "engine/lifecycle/vote_need.h"
#include "engine/requests/request_router.h"
#include "engine/types/action.h"
#include "engine/types/event.h"
#include "engine/types/limits.h"
#include "engine/wire/message.h"

namespace cachalot {

// How a node leaves its cluster, or pauses to come back with its log. See
// "Leaving" in engine/README.md.
class Departure {
 public:
  explicit Departure(SlowInstant now) : next_leave_intent_(now) {}

  // Enters Phase::kLeaving and closes the session. False if that was done
  // before, or is postponed because the node `is_bound` to a bootstrap that
  // counts on its vote. The timeout runs from the first call.
  bool Begin(NodeCore& core, const LeaveRequested& event,
             bool is_bound = false);
  // Whether Begin() has to be repeated.
  bool IsPostponed(const NodeCore& core) const {
    return leave_by_ != SlowInstant::Never() &&
           (core.phase == Phase::kSeeking || core.phase == Phase::kMember);
  }
  enum class Verdict : uint8_t { kWait, kGo, kStay };
  // kGo once nobody needs this node any more. Until then it asks the leader for
  // permission, or hands over the leadership. When the time is up, kStay if its
  // vote may be needed and it was not forced.
  Verdict Decide(NodeCore& core, const Memory& memory,
                 const QuorumMonitor& monitor, const RequestRouter& router,
                 LeaderDuties& duties);
  // Returns to Phase::kMember.
  LeaveRefused Stay(NodeCore& core, const Memory& memory,
                    const RequestRouter& router);
  // Passes another member's intent on to the leader's duties.
  void TakeIntent(NodeCore& core, LeaderDuties& duties, NodeId from,
                  LeaveIntent intent) const;
  // LeaveReply::challenge, which the next intent returns at once.
  void TakeChallenge(SlowInstant now, uint64_t challenge);
  // Why a departure would be refused, if that is evident now; else empty.
  std::string FindObstacle(const NodeCore& core, const Memory& memory) const;
  // The node has entered Phase::kLeft. It says goodbye now, or after the last
  // order to save.
  void Part(NodeCore& core, Actions& actions, bool is_to_be_saved);
  // Nobody believes any more that an id is back which has said goodbye. So it
  // is said once the disk knows that this node has left; and who may come back
  // under its id, because the disk does not answer, says nothing.
  void FinishLeaving(NodeCore& core, Actions& actions, const Event& event);
  void StopWaiting(SlowInstant now) { leave_by_ = now; }
  SlowInstant NextDeadline(const NodeCore& core) const;

  // Heard from the leader, or read in the log. The driver has this node leave.
  void NoteKicked(const NodeCore& core);
  void NoteArrival(SlowInstant now) { last_arrival_ = now; }
  // A process may have started there since the last refusal.
  void NoteListening(const Address& address);
  void NoteDeserted(const Address& address);
  // A departure that has begun continues under the next id.
  void StartOver() { was_kicked_ = has_handed_over_ = false; }

  bool comes_back() const { return comes_back_; }
  bool was_kicked() const { return was_kicked_; }
  SlowInstant last_arrival() const { return last_arrival_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void SayGoodbye(NodeCore& core, Actions& actions);
  bool MayPause(NodeCore& core, const QuorumMonitor& monitor);
  bool MayLeave(NodeCore& core, const VoteNeed& need,
                const QuorumMonitor& monitor);
  bool EndWithLastVote(NodeCore& core);
  bool MayComeBack(const NodeCore& core, const MemberFact& fact) const;
  void AskToLeave(NodeCore& core, const VoteNeed& need,
                  const RequestRouter& router, LeaderDuties& duties);

  // When the node stops waiting; never if it was not asked to.
  SlowInstant leave_by_ = SlowInstant::Never();
  // Its next process goes on as this member (LeaveRequested::comes_back).
  bool comes_back_ = false;
  bool is_forced_ = false;  // LeaveRequested::is_forced
  // The cluster has ended this node's membership. StartOver() clears it, with
  // the id.
  bool was_kicked_ = false;
  // As leader it has asked another voter to lead, once.
  bool has_handed_over_ = false;
  // Set once it has left, while it waits until that is saved.
  struct Parting {
    SaveId save;
    SlowInstant until;  // it waits no longer
  };
  std::optional<Parting> parting_;
  // When the leader is next asked for permission, and which one was asked last.
  SlowInstant next_leave_intent_;
  NodeId leave_asked_of_;
  uint64_t challenge_ = 0;  // the last one received
  // When a member was last heard of that was not there before.
  SlowInstant last_arrival_;
  // Members' addresses that have refused a stream, and have shown no sign of a
  // process since. At most limits::kMembersMax.
  absl::btree_set<Address> deserted_;
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_DEPARTURE_H_
