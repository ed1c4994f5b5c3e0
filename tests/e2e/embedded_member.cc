// A service with a member in its own event loop. In faults_test.cc it takes the
// place of one agent.

#include <poll.h>
#include <signal.h>

#include <array>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "io/api/embedded_coordinator.h"
#include "tools/base/exit_codes.h"
#include "tools/base/interrupt.h"

namespace cachalot::tools {
namespace {

// Of the flags that AgentCluster gives an agent with certificates and a record.
CoordinatorOptions ToOptions(const std::vector<std::string>& words) {
  std::map<std::string, std::vector<std::string>> flags;
  std::string flag;
  for (const std::string& word : words) {
    if (absl::StartsWith(word, "--")) {
      flag = word;
    } else {
      flags[flag].push_back(word);
    }
  }
  const auto one = [&flags](const char* name) { return flags.at(name).at(0); };
  CoordinatorOptions options = {
      .bind = one("--bind"),
      .seeds = flags.at("--join"),
      .founders = absl::StrSplit(one("--founders"), ','),
      .certificates = {one("--cert"), one("--key"), one("--ca"), one("--crl")},
      .data_dir = one("--data-dir"),
      .local_socket = one("--socket"),
      .clients = one("--clients"),
      .record_dir = one("--record"),
      .await_init = false};
  CHECK(absl::ParseDuration(one("--session-ttl"), &options.lease.session_ttl));
  options.log = [](const LogRecord& record) {
    std::cerr << ToLine(record, absl::UTCTimeZone()) + "\n";
  };
  return options;
}

ExitCode Serve(const std::vector<std::string>& words) {
  signal(SIGXFSZ, SIG_IGN);
  CatchInterrupts(HangUp::kInterruptsAtTerminal);
  std::optional<absl::Status> end;
  const auto created = EmbeddedCoordinator::Create(ToOptions(words));
  if (!created.ok()) return Fail("embedded_member", created.status());
  EmbeddedCoordinator& member = **created;
  std::array<pollfd, 3> fds = {
      {{member.fd(), POLLIN}, {HangUpFd(), POLLIN}, {InterruptFd(), POLLIN}}};
  while (!end.has_value()) {
    poll(fds.data(), fds.size(), -1);
    if (fds[1].revents != 0 && TakeHangUp()) CHECK(member.ReloadKeys().ok());
    if (fds[2].revents != 0) {
      fds[2].fd = -1;
      member.ShutdownAsync(
          [&end](const absl::Status& status) { end = status; });
    }
    member.Process();
  }
  return ExitCodeOf(*end);
}

}  // namespace
}  // namespace cachalot::tools

int main(int argc, char** argv) {
  return static_cast<int>(cachalot::tools::Serve({argv, argv + argc}));
}
