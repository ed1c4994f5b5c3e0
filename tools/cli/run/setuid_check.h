#ifndef TOOLS_CLI_RUN_SETUID_CHECK_H_
#define TOOLS_CLI_RUN_SETUID_CHECK_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace cachalot::tools {

// Whether a watchdog of this process could end `programs`, which are files. It
// may not signal one that is setuid to another user, such as sudo, unless it
// has CAP_KILL or the job gets a cgroup.
//
// Errors: InvalidArgument, whose message ends with `safe_way`.
absl::Status CheckCanEnd(const std::vector<std::string>& programs,
                         absl::string_view safe_way);

// The same for the programs that `command` names, if this process starts it.
// `invocation` is the command line of `cachalot` up to its options, such as
// "run backup".
absl::Status CheckCanEndCommand(const std::vector<std::string>& command,
                                absl::string_view invocation);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_SETUID_CHECK_H_
