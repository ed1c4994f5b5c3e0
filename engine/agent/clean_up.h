#ifndef ENGINE_AGENT_CLEAN_UP_H_
#define ENGINE_AGENT_CLEAN_UP_H_

#include "engine/agent/agent_core.h"
#include "engine/agent/grant_keeper.h"

namespace cachalot {

// Releases the grants that their holders will not release: those of a client
// that has gone, and those that are unclaimed or revoked (README.md, A1 and
// A3). The timers are in the tables, so this is a view that lasts for one step.
// It releases no grant before its last promise, unless the holder is proven
// dead.
class CleanUp {
 public:
  CleanUp(AgentCore& core, GrantKeeper& keeper)
      : core_(core), keeper_(keeper) {}

  // The program on this connection is no longer known to be there.
  void Begin(ClientConnection& client);
  // These two do as much as one turn allows.
  void ReleaseDueGrants();
  void SweepDueClients();

 private:
  void Sweep(ClientConnection& client);
  // When a sweep may release the grant; Never() if it need not.
  SlowInstant PrepareRelease(Custody& custody);

  AgentCore& core_;
  GrantKeeper& keeper_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_CLEAN_UP_H_
