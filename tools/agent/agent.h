#ifndef TOOLS_AGENT_AGENT_H_
#define TOOLS_AGENT_AGENT_H_

#include <functional>

#include "absl/status/statusor.h"
#include "tools/agent/agent_options.h"
#include "tools/base/exit_codes.h"

namespace cachalot::tools {

// The options, with what the configuration file has now.
using RereadOptions = std::function<absl::StatusOr<AgentOptions>()>;

// Runs until Ctrl+C, SIGTERM or `cachalot leave`, then leaves the cluster;
// after a signal it keeps its place if it has a data directory. A second signal
// ends it at once, as `cachalot stop` does. One that is kicked says so and
// ends. SIGHUP ends it only at a terminal; else it reads its files again, and
// calls `reread`. Signals that were ignored when it was started stay ignored.
// Writes a line to standard output for whatever an operator asks about
// (tools/docs/log-events.md); whoever reads it, or does not, cannot stop the
// agent.
ExitCode RunAgent(AgentOptions options, const RereadOptions& reread);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_AGENT_H_
