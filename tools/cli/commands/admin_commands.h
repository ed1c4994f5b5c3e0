#ifndef TOOLS_CLI_COMMANDS_ADMIN_COMMANDS_H_
#define TOOLS_CLI_COMMANDS_ADMIN_COMMANDS_H_

#include <string>

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// What an operator does to a running cluster. Each prints on stdout what has
// become of it, in words or as one line of JSON, and what went wrong on stderr.

struct AdminArguments {
  std::string member;    // a name or an id
  bool force = false;    // stop, leave: even if the quorum is lost
  bool yes = false;      // recover, end-quarantine, upgrade finalize: does it
  bool dry_run = false;  // leave: only says what would be lost
  std::string token;     // raise-tokens, as typed
  std::string what = "status";  // upgrade
};

// Has `member` lead, or the best of the other voters if it is empty.
ExitCode TransferLeader(const ClientOptions& options,
                        const AdminArguments& arguments);
ExitCode Kick(const ClientOptions& options, const AdminArguments& arguments);
// Ends the agent without leaving, and waits until its process is gone.
ExitCode Stop(const ClientOptions& options, const AdminArguments& arguments);
// Has the agent found another cluster, since the majority of its own is gone
// for good; without `yes` it only says what would become of whom.
ExitCode Recover(const ClientOptions& options, const AdminArguments& arguments);

ExitCode RaiseTokens(const ClientOptions& options,
                     const AdminArguments& arguments);
// Without `yes` it only says how much of the quarantine is left.
ExitCode EndQuarantine(const ClientOptions& options,
                       const AdminArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_ADMIN_COMMANDS_H_
