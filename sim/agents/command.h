#ifndef SIM_AGENTS_COMMAND_H_
#define SIM_AGENTS_COMMAND_H_

#include "engine/agent/protocol.h"
#include "sim/agents/client_world.h"
#include "sim/clients/simulation.h"
#include "sim/world/host.h"

namespace cachalot::sim {

// Sends one request to the agent at `host` on a new connection, as a command in
// a shell script does, and waits for the reply. All commands have one secret,
// so their locks are portable and belong to one holder. The outcome is kUnknown
// if the connection ends first.
AgentReply RunCommand(Simulation& simulation, ClientWorld& clients, HostId host,
                      LocalRequest request);

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_COMMAND_H_
