#include "tools/agent/monitor_child.h"

#include <filesystem>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace cachalot::tools {

MonitorChild::MonitorChild(const MonitorArguments& arguments,
                           const std::string& socket)
    // The file may be replaced by an upgrade while this process lives.
    : command_{"/proc/self/exe", "monitor",
               "--http",         arguments.http,
               "--agent",        std::filesystem::path(".") / socket} {
  if (arguments.has_page()) command_.push_back("--page");
}

absl::Status MonitorChild::Start() {
  absl::StatusOr<ChildProcess> process = ChildProcess::Start(command_);
  if (!process.ok()) return process.status();
  const std::string said =
      process->ReadLine(absl::Now() + absl::Seconds(10))
          .value_or("the HTTP server process did not report that it started");
  if (!absl::StartsWith(said, kMonitorListens)) {
    return absl::UnavailableError(
        absl::StrCat("--http: ", absl::StripPrefix(said, "cachalot: ")));
  }
  process_ = *std::move(process);
  return absl::OkStatus();
}

void MonitorChild::KeepAlive(Logger& log) {
  if (process_.has_value()) {
    // Or its output would fill the pipe.
    while (process_->ReadLine(absl::Now()).has_value()) continue;
    const std::optional<ExitStatus> end = process_->Wait(absl::Now());
    if (!end.has_value()) return;
    process_.reset();
    LogTo(&log, LogEvent::kMonitorEnded, [&] {
      return WithReason("restarting the --http server process: ",
                        absl::StrCat("it exited with code ", end->value));
    });
  }
  Start().IgnoreError();
}

}  // namespace cachalot::tools
