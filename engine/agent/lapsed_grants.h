#ifndef ENGINE_AGENT_LAPSED_GRANTS_H_
#define ENGINE_AGENT_LAPSED_GRANTS_H_

#include <map>
#include <string>
#include <utility>

#include "absl/container/btree_set.h"
#include "engine/agent/agent_core.h"
#include "engine/agent/grant_terms.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"

namespace cachalot {

// A portable grant that was bound to a connection when the node lost it. The
// lock table may still have it, and no other agent knows of the binding.
struct LapsedGrant {
  std::string key;
  FencingToken token;
  GrantTerms terms;
  ConnectionId bound_to;
  // Either a request about it is open, or it is looked up at `due`.
  RequestId request;
  FastInstant due = FastInstant::Never();
};

// The grants that an agent may yet have to release, although it no longer has
// their custody (README.md, A9). Between steps, each of them:
//
// - pins its connection,
// - has a token that is not in the CustodyTable, and
// - either awaits the answer to one call, or is scheduled.
class LapsedGrants {
 public:
  // Null if the agent owes no release for `custody`. Otherwise the caller must
  // pass the result to Schedule() or Await().
  LapsedGrant* Keep(AgentCore& core, const Custody& custody);
  void Await(LapsedGrant& grant, RequestId request);
  void Schedule(LapsedGrant& grant, FastInstant at);
  // Those of this connection that await no answer.
  void ScheduleAll(ConnectionId bound_to, FastInstant at);
  // The agent has the custody of this grant again.
  void Forget(AgentCore& core, FencingToken token);

  // Begins a FindLapsedCall for each grant that is due.
  void LookUp(AgentCore& core);
  // Takes the answer to a read or a release of the grant with this token.
  void OnAnswer(AgentCore& core, RequestId request, FencingToken token,
                const Answer& answer);
  void OnReclaimFailed(AgentCore& core, RequestId request, FencingToken token,
                       Outcome outcome);
  // The first that is due after `now`.
  FastInstant NextDue(FastInstant now) const;

  const std::map<FencingToken, LapsedGrant>& all() const { return grants_; }
  void CheckInvariants(const AgentCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // Null unless the grant awaits the answer to `request`.
  LapsedGrant* FindAwaiting(FencingToken token, RequestId request);
  void Ask(AgentCore& core, LapsedGrant& grant, CallPurpose&& purpose,
           Request&& body);

  std::map<FencingToken, LapsedGrant> grants_;
  absl::btree_set<std::pair<ConnectionId, FencingToken>> by_connection_;
  absl::btree_set<std::pair<FastInstant, FencingToken>> timers_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_LAPSED_GRANTS_H_
