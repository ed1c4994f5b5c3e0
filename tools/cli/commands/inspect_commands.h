#ifndef TOOLS_CLI_COMMANDS_INSPECT_COMMANDS_H_
#define TOOLS_CLI_COMMANDS_INSPECT_COMMANDS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "engine/types/lock_event.h"
#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// The commands that look at a lock without holding it.

struct InspectArguments {
  std::string key;
  bool local = false;   // why, value: this agent's copy
  bool prefix = false;  // watch: `key` is one
  uint64_t count = 0;   // watch: ends after so many events; 0: never
  // why: from this directory of an agent's --record, as it was then.
  std::string record;
  absl::Time at = absl::InfiniteFuture();
};

// `why`: holders, queue and last events of the lock, and of the locks for which
// its holders and waiters wait.
ExitCode Explain(const ClientOptions& options,
                 const InspectArguments& arguments);
// `value`: its bytes as they are; at a terminal escaped, and with a newline.
ExitCode ShowValue(const ClientOptions& options,
                   const InspectArguments& arguments);
// `watch`: a line for each event.
ExitCode Watch(const ClientOptions& options, const InspectArguments& arguments);

// Gives `take` each answer of a watch, the first with LockEvents::missed, until
// it says how the program ends. Goes on while there is no leader, and says so
// once on stderr.
ExitCode Follow(
    const ClientOptions& options, const InspectArguments& arguments,
    absl::FunctionRef<std::optional<ExitCode>(const LockEvents&)> take);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_INSPECT_COMMANDS_H_
