#ifndef TOOLS_CLI_COMMANDS_INIT_COMMAND_H_
#define TOOLS_CLI_COMMANDS_INIT_COMMAND_H_

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// `cachalot init`: allows the first bootstrap, and waits for the cluster for up
// to ClientOptions::timeout. It succeeds if the cluster already exists.
ExitCode Init(const ClientOptions& options);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_INIT_COMMAND_H_
