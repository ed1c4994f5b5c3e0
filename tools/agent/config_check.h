#ifndef TOOLS_AGENT_CONFIG_CHECK_H_
#define TOOLS_AGENT_CONFIG_CHECK_H_

#include "tools/agent/agent_options.h"
#include "tools/base/exit_codes.h"

namespace cachalot::tools {

// `cachalot agent --check-config`: prints what would prevent a start with these
// options, and what deserves a warning. It writes no file and contacts no
// member, so it may run beside the agent. For the configuration of the
// installed service, root becomes the service's user.
ExitCode CheckConfig(AgentOptions options);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_CONFIG_CHECK_H_
