#ifndef TOOLS_AGENT_MONITOR_CHILD_H_
#define TOOLS_AGENT_MONITOR_CHILD_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "io/telemetry/log.h"
#include "tools/base/child_process.h"
#include "tools/cli/commands/monitor_command.h"

namespace cachalot::tools {

// `cachalot monitor` as a child of the agent, for its --http: whoever reaches
// that port can take neither the member's memory nor its descriptors. It ends
// with the thread that has started it.
class MonitorChild {
 public:
  MonitorChild(const MonitorArguments& arguments, const std::string& socket);

  // Waits until it listens. Errors: Unavailable, with what it has said.
  absl::Status Start();
  // Starts it again if it has ended. To be called each second.
  void KeepAlive(Logger& log);

 private:
  std::vector<std::string> command_;
  std::optional<ChildProcess> process_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_CHILD_H_
