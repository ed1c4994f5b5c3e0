#ifndef TOOLS_CLI_RUN_RUN_COMMAND_H_
#define TOOLS_CLI_RUN_RUN_COMMAND_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/commands/lock_commands.h"
#include "tools/cli/run/watchdog.h"

namespace cachalot::tools {

// `cachalot run KEY -- COMMAND`: runs a command while it holds a lock.
struct RunArguments {
  LockArguments lock = {/*default_ttl=*/absl::Seconds(15),
                        /*default_wait=*/absl::Seconds(30)};
  OnLost on_lost = OnLost::kTerminate;
  Leftovers leftovers = Leftovers::kWait;
  absl::Duration grace = absl::Seconds(5);
  absl::Duration time_limit;  // zero: none
  std::vector<std::string> command;
  // Runs in the command's process and place, with the grant, and returns its
  // exit code. Null: `command` does.
  std::function<int(const Answer& grant)> body;
};

// The command's exit code, or one of RunExitCodesHelp().
//
// The command runs in a process group of its own, and gets the terminal if we
// have it, the signals that we get, and the signal dispositions that we were
// started with. It dies with this process. A Watchdog holds the lock until the
// last descendant of the command has ended, and ends them all before belief in
// the lock ends.
int Run(const ClientOptions& options, const RunArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_RUN_COMMAND_H_
