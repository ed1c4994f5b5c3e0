#ifndef TOOLS_CLI_COMMANDS_MONITOR_COMMAND_H_
#define TOOLS_CLI_COMMANDS_MONITOR_COMMAND_H_

#include <string>

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// With this it begins its first line, once it listens.
inline constexpr char kMonitorListens[] = "answers at port ";

struct MonitorArguments {
  std::string http;  // HOST:PORT
  bool page = false;
  bool no_page = false;  // overrides `page`

  bool has_page() const { return page && !no_page; }
};

// Answers monitors and orchestrators over HTTP about the agent that `options`
// name, until Ctrl+C or SIGTERM: /metrics, /healthz, /readyz and the page. A
// process of its own, so that whoever asks can do the agent no harm.
ExitCode Monitor(const ClientOptions& options,
                 const MonitorArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_MONITOR_COMMAND_H_
