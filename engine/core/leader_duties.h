#ifndef ENGINE_CORE_LEADER_DUTIES_H_
#define ENGINE_CORE_LEADER_DUTIES_H_

#include <vector>

#include "absl/time/time.h"
#include "engine/core/node_core.h"

namespace cachalot {

// What a leader does besides replicating the log: it proposes expiries and
// chooses the voters. On any other node these calls do nothing.
class LeaderDuties {
 public:
  explicit LeaderDuties(SlowInstant now)
      : expiry_not_before_(now),
        next_voter_review_(now),
        review_not_before_(now) {}

  // Conditional, so nothing depends on when or how often this is done: what was
  // renewed in the meantime does not expire (engine/client/README.md, lemma 2).
  void ProposeExpiry(NodeCore& core);
  // Chooses the learners and, if the present voters should change, begins one
  // joint change (engine/membership/README.md, R10; D3 of engine/README.md).
  void ReviewVoters(NodeCore& core);
  // The members or the configuration have changed.
  void ReviewNow(SlowInstant now) { next_voter_review_ = now; }
  // `from` may be this node. A node that does not lead redirects the sender.
  void OnLeaveIntent(NodeCore& core, NodeId from, const LeaveIntent& intent);
  // Postpones both duties, because messages may be waiting to be read.
  void NoteStall(const NodeCore& core, absl::Duration lateness);
  SlowInstant NextDeadline(const NodeCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  SlowInstant FindExpiry(const NodeCore& core) const;
  void NoteMovedVoters(NodeCore& core);

  // The last entry that proposed expiries, and its term: the next one waits
  // until it is applied. In a later term it may be lost.
  LogIndex expiry_proposed_;
  Term expiry_term_;
  // After a stall: no expiry is proposed before then (rule 20).
  SlowInstant expiry_not_before_;
  // When the next one is to be proposed, as ProposeExpiry() found in this step.
  SlowInstant next_expiry_ = SlowInstant::Never();
  // When ReviewVoters() next runs; brought forward by changes of members.
  SlowInstant next_voter_review_;
  // After a pause the voters seem silent until they are heard.
  SlowInstant review_not_before_;
  // When a voter last began to leave. Its vote goes only to members that have
  // answered since: one that failed just before would block the change.
  SlowInstant last_departure_;
};

}  // namespace cachalot

#endif  // ENGINE_CORE_LEADER_DUTIES_H_
