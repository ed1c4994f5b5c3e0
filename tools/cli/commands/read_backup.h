#ifndef TOOLS_CLI_COMMANDS_READ_BACKUP_H_
#define TOOLS_CLI_COMMANDS_READ_BACKUP_H_

#include "absl/status/statusor.h"
#include "engine/types/backup.h"
#include "io/telemetry/agent_status.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

struct TakenBackup {
  Backup backup;
  bool is_current = false;  // otherwise from one member's copy of the log
};

// Reads a backup through the agent whose status is `agent`: the values of the
// leader or, without a quorum, the agent's own. Warns on stderr if they may be
// old. InvalidArgument if the caller may not read them all.
absl::StatusOr<TakenBackup> ReadBackup(const ClientOptions& options,
                                       const AgentStatus& agent,
                                       bool with_values);

// The values in the agent's own copy of the log. InvalidArgument if the caller
// may not read them all.
absl::StatusOr<KeptValues> ReadOwnValues(LocalClient& client,
                                         const ClientOptions& options,
                                         const AgentStatus& agent);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_READ_BACKUP_H_
