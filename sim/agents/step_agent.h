#ifndef SIM_AGENTS_STEP_AGENT_H_
#define SIM_AGENTS_STEP_AGENT_H_

#include <functional>

#include "engine/agent/agent_event.h"
#include "engine/types/instant.h"

namespace cachalot::sim {

// Gives an event to the Custodian of a process. Its Agent carries out the
// actions later.
using StepAgent = std::function<void(const Now&, AgentEvent&&)>;

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_STEP_AGENT_H_
