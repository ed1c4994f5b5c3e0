#ifndef TOOLS_CLI_CLIENT_NAMED_AGENT_H_
#define TOOLS_CLI_CLIENT_NAMED_AGENT_H_

#include <cstddef>

#include "io/local/agents.h"

namespace cachalot::tools {

// The agent that `leave` or `stop` is for: the first of the list. As in the
// container image, a second socket stands in for one that this user could not
// have created.
size_t FindNamedAgent(const Agents& agents);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_NAMED_AGENT_H_
