#ifndef ENGINE_AGENT_RECOUNT_H_
#define ENGINE_AGENT_RECOUNT_H_

#include "engine/agent/agent_core.h"
#include "engine/agent/grant_keeper.h"

namespace cachalot {

// Recounts what the shares and the connections say of the grants and calls, and
// fails a CHECK if they are wrong. Slow.
void CheckCounts(const AgentCore& core, const GrantKeeper& keeper);

}  // namespace cachalot

#endif  // ENGINE_AGENT_RECOUNT_H_
