#ifndef TOOLS_CLI_REPLAY_DESCRIBE_CUSTODIAN_H_
#define TOOLS_CLI_REPLAY_DESCRIBE_CUSTODIAN_H_

#include <string>
#include <vector>

#include "engine/agent/agent_action.h"
#include "engine/agent/agent_event.h"

namespace cachalot::tools {

// One line of a trace. Empty for an event that the node's own lines show.
std::string DescribeAgentEvent(const AgentEvent& event);
// One line for each reply to a client.
std::vector<std::string> DescribeReplies(const AgentActions& actions);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_REPLAY_DESCRIBE_CUSTODIAN_H_
