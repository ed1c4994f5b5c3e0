#ifndef ENGINE_AGENT_MEMBER_LEAVE_H_
#define ENGINE_AGENT_MEMBER_LEAVE_H_

#include <optional>
#include <vector>

#include "absl/container/btree_set.h"
#include "engine/agent/agent_core.h"
#include "engine/agent/agent_event.h"

namespace cachalot {

// Asks the node to leave, once the member's holders have released their locks
// or their promises have ended (README.md, A1). Between steps:
//
// - A pending leave has at least one order, and the node has been told either
//   none of them or all.
// - Each grant that the member waits for is in the CustodyTable.
class MemberLeave {
 public:
  bool has_begun() const { return pending_.has_value(); }
  // No promise that is made from now on may last longer.
  FastInstant deadline() const {
    return has_begun() ? pending_->by : FastInstant::Never();
  }

  // Whether the leave has begun, and the node has not been told yet.
  bool awaits_holders() const { return has_begun() && !pending_->is_requested; }

  // Returns true for the first order. The caller must then pass each grant to
  // Await().
  bool AddOrder(AgentCore& core, const LeaveBegun& order);
  // The node has refused to leave. The member stays, unless it has an order
  // that cannot be refused.
  void OnRefused(AgentCore& core);

  // Waits for this grant, if it stands in the way. Returns the reason with
  // which the caller must then revoke it.
  std::optional<LossReason> Await(const Custody& custody);
  // Once, when the clients' time to move has ended: waits for the grants of
  // those that still use this agent. The caller must revoke them.
  std::vector<FencingToken> AwaitStayers(const AgentCore& core);
  void StopAwaiting(FencingToken token) {
    if (has_begun()) pending_->awaited.erase(token);
  }

  // After the deadline, revokes the portable grants that remain.
  void OnTime(AgentCore& core);
  void OnAnswer(const RevokeOwnCall& call, Outcome outcome);
  // At the end of a turn.
  void RequestIfDue(AgentCore& core);
  Deadline NextDeadline(const AgentCore& core, const Now& last_turn) const;

  void CheckInvariants(const CustodyTable& grants) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Pending {
    LeaveTerms terms;
    std::vector<LeaveRequested> orders;
    bool is_requested = false;  // the node has been told
    // Until then, it waits for its clients to move. Never(): it does not.
    FastInstant moves_until = FastInstant::Never();
    FastInstant by;
    absl::btree_set<FencingToken> awaited;  // it leaves when these have ended
    bool has_revoked = false;               // `by` has passed
    // Of `awaited` from then on: those whose revocation is yet to be sent.
    absl::btree_set<FencingToken> unrevoked;
  };

  void Request(AgentCore& core);
  bool awaits_moves() const {
    return pending_->moves_until != FastInstant::Never();
  }
  bool IsDue(const AgentCore& core) const;
  bool HasDuties(const AgentCore& core) const;

  std::optional<Pending> pending_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_MEMBER_LEAVE_H_
