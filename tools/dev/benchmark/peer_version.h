#ifndef TOOLS_DEV_BENCHMARK_PEER_VERSION_H_
#define TOOLS_DEV_BENCHMARK_PEER_VERSION_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace cachalot::tools {

// The first version, such as 3.6.1, that `command` prints. Its program is
// looked for in $PATH.
// Errors: NotFound (it fails, or prints no version).
absl::StatusOr<std::string> AskVersion(const std::vector<std::string>& command);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_PEER_VERSION_H_
