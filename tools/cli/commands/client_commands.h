#ifndef TOOLS_CLI_COMMANDS_CLIENT_COMMANDS_H_
#define TOOLS_CLI_COMMANDS_CLIENT_COMMANDS_H_

#include <string>

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// The commands that ask a running agent about the cluster. Each prints its
// answer on stdout, in words or as one line of JSON, and what went wrong on
// stderr.

struct ListArguments {
  std::string prefix;
  std::string waiters;  // locks: the queue of this key instead, if not empty
  bool local = false;   // what the agent knows, without asking the leader
  bool all = false;     // members: also those who failed or left
  std::string holder;   // these two: see LockFilter
  bool unheld = false;
};

ExitCode ListLocks(const ClientOptions& options,
                   const ListArguments& arguments);
ExitCode ListMembers(const ClientOptions& options,
                     const ListArguments& arguments);
// With a `wait`, it fails unless the agent is ready within that time.
ExitCode ShowStatus(const ClientOptions& options, absl::Duration wait);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_CLIENT_COMMANDS_H_
