#ifndef TOOLS_CLI_RUN_RECIPE_COMMANDS_H_
#define TOOLS_CLI_RUN_RECIPE_COMMANDS_H_

#include <string>

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/run/run_command.h"

namespace cachalot::tools {

// `elect`: `run` with the lock and value of io/recipes/election.h, so that
// commands and embedded members take part side by side. The key in `run` is the
// name of the election.

// Waits to lead, proclaims `value` unless it is empty, and leads for as long as
// the command runs. Ends as `run` does.
int Elect(const ClientOptions& options, RunArguments run,
          const std::string& value);
// Prints who leads, now and after each change.
ExitCode ObserveElection(const ClientOptions& options, const std::string& name);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_RECIPE_COMMANDS_H_
