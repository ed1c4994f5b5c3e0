#ifndef TOOLS_CLI_COMMANDS_DISSOLVE_COMMAND_H_
#define TOOLS_CLI_COMMANDS_DISSOLVE_COMMAND_H_

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/commands/admin_commands.h"

namespace cachalot::tools {

// Ends the agent's cluster in favour of another, which `member` may name, and
// waits until the agent has left it. Without `yes` it only says what would be
// lost.
ExitCode Dissolve(const ClientOptions& options,
                  const AdminArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_DISSOLVE_COMMAND_H_
