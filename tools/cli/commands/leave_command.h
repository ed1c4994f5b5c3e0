#ifndef TOOLS_CLI_COMMANDS_LEAVE_COMMAND_H_
#define TOOLS_CLI_COMMANDS_LEAVE_COMMAND_H_

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/commands/admin_commands.h"

namespace cachalot::tools {

// Makes the agent leave its cluster. If that may end a cluster that has stored
// values, it first says what would be lost. With `dry_run` it does no more.
//
// It never asks for a confirmation, because scripts end clusters with a plain
// `leave`, also at terminals. At a terminal it waits instead, unless `yes`, so
// that a person can interrupt it.
ExitCode Leave(const ClientOptions& options, const AdminArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_LEAVE_COMMAND_H_
