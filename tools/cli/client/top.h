#ifndef TOOLS_CLI_CLIENT_TOP_H_
#define TOOLS_CLI_CLIENT_TOP_H_

#include <string>

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// `top`: shows the Overview each second until Ctrl+C, or once if the output is
// no terminal. What is wrong comes first.
ExitCode ShowTop(const ClientOptions& options, const std::string& prefix);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_TOP_H_
