#ifndef ENGINE_AGENT_MEMBER_LEAVE_H_
#define ENGINE_AGENT_MEMBER_LEAVE_H_

#include <optional>

#include "absl/container/btree_set.h"
#include "engine/agent/agent_core.h"
#include "engine/agent/agent_event.h"

namespace cachalot {

// When a member may leave: once its holders have released their locks, or
// their promises have ended (README.md, A1). Between steps, each grant that the
// member waits for is in the CustodyTable.
class MemberLeave {
 public:
  bool has_begun() const { return pending_.has_value(); }
  // No promise that is made from now on may last longer.
  FastInstant deadline() const {
    return has_begun() ? pending_->by : FastInstant::Never();
  }

  // REQUIRES: !has_begun().
  void Begin(const AgentCore& core, const LeaveTerms& terms);
  // The node has refused to leave.
  void Cancel() { pending_.reset(); }

  // Waits for this grant, if it stands in the way. Returns the reason with
  // which the caller must then revoke it.
  std::optional<LossReason> Await(const Custody& custody);
  void StopAwaiting(FencingToken token) {
    if (has_begun()) pending_->awaited.erase(token);
  }

  // After the deadline, revokes the portable grants that remain.
  void OnTime(AgentCore& core);
  void OnAnswer(const RevokeOwnCall& call, Outcome outcome);
  bool IsDue(const AgentCore& core, const Now& now) const;
  // The first time after `last_turn` at which anything changes.
  Deadline NextDeadline(const AgentCore& core, const Now& last_turn) const;

  void CheckInvariants(const CustodyTable& grants) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Pending {
    LeaveTerms terms;
    FastInstant by;
    absl::btree_set<FencingToken> awaited;  // it leaves when these have ended
    bool has_revoked = false;               // `by` has passed
    // Of `awaited` from then on: those whose revocation is yet to be sent.
    absl::btree_set<FencingToken> unrevoked;
  };

  bool HasDuties(const AgentCore& core) const;

  std::optional<Pending> pending_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_MEMBER_LEAVE_H_
