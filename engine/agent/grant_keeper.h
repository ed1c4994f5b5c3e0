#ifndef ENGINE_AGENT_GRANT_KEEPER_H_
#define ENGINE_AGENT_GRANT_KEEPER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/agent/agent_core.h"
#include "engine/agent/lapsed_grants.h"
#include "engine/agent/member_leave.h"
#include "engine/agent/shared_leases.h"

namespace cachalot {

// The life of a grant at an agent: its arrival, its revocation and its end.
// Only this class adds a grant to the CustodyTable or takes one out. So it is
// the one place that keeps the shares, the shared leases, the lapsed grants and
// a pending leave in step with that table, and that tells a holder of a loss.
class GrantKeeper {
 public:
  SharedLeases& leases() { return leases_; }
  const SharedLeases& leases() const { return leases_; }
  LapsedGrants& lapsed() { return lapsed_; }
  const LapsedGrants& lapsed() const { return lapsed_; }
  MemberLeave& leave() { return leave_; }
  const MemberLeave& leave() const { return leave_; }
  size_t anchor_count() const { return anchors_; }
  // The locks that have expired or were revoked.
  int64_t locks_lost() const { return locks_lost_; }

  // --- Arrivals. The caller must finish with TellOfLeaving(). ----------------

  // The node has granted an acquire or a move. `granted` has what the call has
  // asked for. The result is unclaimed.
  Custody& AddGranted(AgentCore& core, const NodeCall& call, Custody&& granted,
                      Answer& answer);
  // The client on this connection learns of its new grant.
  static void Claim(AgentCore& core, Custody& custody, ConnectionId id);
  // Revokes the grant if it stands in the way of a pending leave.
  void TellOfLeaving(AgentCore& core, Custody& custody);
  // Revokes the grants of clients that have not moved away from a pending
  // leave.
  void RevokeFromStayers(AgentCore& core);

  // --- What the node reports -------------------------------------------------

  void OnNotice(AgentCore& core, const NotifyHolder& notice);
  void Learn(AgentCore& core, const std::optional<GrantNews>& news);
  // The node has a new id, so it may be in another cluster.
  void OnStartOver(AgentCore& core);
  void OnAnswer(AgentCore& core, RequestId request,
                const ListAttachedCall& list, Answer&& answer);
  void OnAnswer(AgentCore& core, RequestId request, const NodeCall& call,
                ReclaimCall& reclaim, const Answer& answer);

  // --- Ends ------------------------------------------------------------------

  // Forgets the grant, and tells its holder unless that is at `except`. Without
  // a reason, the grant may last elsewhere.
  Custody Drop(AgentCore& core, FencingToken token, LossReason reason,
               const std::string& text, ConnectionId except = ConnectionId());
  // Releases a grant that its holder does not release.
  void GiveBack(AgentCore& core, FencingToken token);
  // Handles the shared leases that have ended, and the grants that only this
  // agent times.
  void SettleLeases(AgentCore& core);

  void CheckInvariants(const AgentCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  Custody& Add(AgentCore& core, Custody&& added, ConnectionId named_by);
  // What the node, or the grant's shared lease, says of it. May end the grant.
  void Learn(AgentCore& core, Custody& custody, const NotifyHolder& notice);
  void LearnOfChange(AgentCore& core, Custody& custody,
                     const NotifyHolder& notice);
  void LearnOfEnd(AgentCore& core, Custody& custody,
                  const NotifyHolder& notice);
  void Revoke(AgentCore& core, Custody& custody, LossReason reason,
              const std::string& text);

  SharedLeases leases_;
  LapsedGrants lapsed_;
  MemberLeave leave_;
  size_t anchors_ = 0;  // among the grants
  int64_t locks_lost_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_GRANT_KEEPER_H_
