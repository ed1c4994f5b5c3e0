#ifndef TOOLS_CLI_COMMANDS_UPGRADE_COMMAND_H_
#define TOOLS_CLI_COMMANDS_UPGRADE_COMMAND_H_

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/commands/admin_commands.h"

namespace cachalot::tools {

// `cachalot upgrade`, with "status", "hold", "resume" or "finalize" as
// AdminArguments::what. A hold works through agents of any release.
ExitCode ManageUpgrade(const ClientOptions& options,
                       const AdminArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_UPGRADE_COMMAND_H_
