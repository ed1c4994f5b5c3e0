#ifndef TOOLS_CLI_CLIENT_OVERVIEW_H_
#define TOOLS_CLI_CLIENT_OVERVIEW_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/api/lock_query.h"
#include "io/telemetry/agent_status.h"
#include "tools/agent/monitor/stuck_locks.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// The cluster at a glance, as one agent has it: for the web page and `top`. It
// has no values of locks.
struct Overview {
  static constexpr size_t kLocksMax = 100;
  static constexpr size_t kEventsMax = 40;

  std::optional<AgentStatus> status;  // unset: the agent does not answer
  std::vector<std::string> problems;  // the agent's, and why a part is missing
  std::vector<MemberInfo> members;
  LongestWaits waits;
  std::vector<LockInfo> locks;  // those of `waits` first
  bool has_more_locks = false;
  std::vector<LockEvent> events;   // the latest first; of many, a sample
  std::optional<LockState> story;  // of one lock
};

class OverviewReader {
 public:
  explicit OverviewReader(ClientOptions options)
      : options_(std::move(options)) {}

  // Of the locks that begin with `prefix`, and with the story of `key`, if that
  // is not empty. What is not there by `deadline` is missing.
  Overview Read(const std::string& prefix, const std::string& key,
                const WaitDeadline& deadline);

 private:
  // Adds a refusal to the problems.
  std::optional<LocalReply> Ask(RequestBody request, Overview& view);
  void ReadLocks(const std::string& prefix, bool is_local, Overview& view);
  void ReadWaits(const std::string& prefix, bool is_local, Overview& view);
  void ReadEvents(const std::string& prefix, Overview& view);

  const ClientOptions options_;
  std::unique_ptr<LocalClient> client_;  // null: to be connected
  WaitDeadline deadline_ = WaitDeadline::Never();
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_OVERVIEW_H_
