#ifndef ENGINE_AGENT_LAPSED_GRANTS_H_
#define ENGINE_AGENT_LAPSED_GRANTS_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "absl/container/btree_set.h"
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
// their custody (README.md, A9).
class LapsedGrants {
 public:
  // REQUIRES: no grant has its token.
  LapsedGrant& Add(LapsedGrant&& grant);
  void Remove(LapsedGrant& grant);
  // Null if there is none.
  LapsedGrant* Find(FencingToken token);
  LapsedGrant* FindDue(FastInstant now);

  void Await(LapsedGrant& grant, RequestId request);
  void Schedule(LapsedGrant& grant, FastInstant at);
  // Those of this connection that await no answer.
  void ScheduleAll(ConnectionId bound_to, FastInstant at);
  // The first that is due after `now`.
  FastInstant NextDue(FastInstant now) const;

  const std::map<FencingToken, LapsedGrant>& all() const { return grants_; }
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  std::map<FencingToken, LapsedGrant> grants_;
  absl::btree_set<std::pair<ConnectionId, FencingToken>> by_connection_;
  absl::btree_set<std::pair<FastInstant, FencingToken>> timers_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_LAPSED_GRANTS_H_
