#ifndef TOOLS_CLI_COMMANDS_LOCK_COMMANDS_H_
#define TOOLS_CLI_COMMANDS_LOCK_COMMANDS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// The commands that take, renew and release one lock. Each prints its answer on
// stdout, in words or as one line of JSON, and what went wrong on stderr.

// The request as the flags give it, and what ToAcquireRequest() has yet to
// convert.
struct LockArguments : AcquireRequest {
  LockArguments() { ttl = absl::Seconds(30); }
  LockArguments(absl::Duration default_ttl, absl::Duration default_wait)
      : AcquireRequest{.ttl = default_ttl, .wait = default_wait} {}

  uint16_t takes = 1;  // of demand.permits
  std::vector<std::string> typed_holding;
  std::vector<std::string> also_exclusive;
  std::vector<std::string> also_shared;
  std::string token;         // of renew and release; empty: see Renew()
  bool print_token = false;  // on success print the token and nothing else
  std::string heir;          // of release
};

struct RevokeArguments {
  std::string key;
  std::string token;   // empty: whoever holds it
  std::string reason;  // told to the holder
};

// Takes the lock and leaves it to the agent, until it is released or its lease
// ends. Until the answer is written, the lock hangs on this process: whatever
// ends it, a lock that nobody was told of is given back. Ctrl+C leaves the
// queue.
ExitCode Acquire(const ClientOptions& options, const LockArguments& arguments);
// Both need `token`, or an `owner` under which the lock was taken at this
// agent. With neither, $CACHALOT_TOKEN counts, unless $CACHALOT_KEY says that
// it is another lock's, then $CACHALOT_OWNER.
ExitCode Renew(const ClientOptions& options, const LockArguments& arguments);
ExitCode Release(const ClientOptions& options, const LockArguments& arguments);
// `value --set`, with the same proof.
ExitCode SetValue(const ClientOptions& options, const LockArguments& arguments,
                  const std::string& value, bool stays);
// Asks the leader whether `token` holds the lock.
ExitCode Verify(const ClientOptions& options, const LockArguments& arguments);
// `release --force`: takes the lock from its holder, which is told why.
ExitCode Revoke(const ClientOptions& options, const RevokeArguments& arguments);

// --- Parts that `run` and `lock --hold` share --------------------------------

AcquireRequest ToAcquireRequest(const LockArguments& arguments);

// Prints that the lock was not taken, and says how `run` ends then.
ExitCode RefuseHold(const ClientOptions& options,
                    const LockArguments& arguments, const Answer& answer);
// Writes "DONE KEY, token TOKEN", or its form for machines.
absl::Status WriteDone(const ClientOptions& options, absl::string_view done,
                       const LockArguments& arguments,
                       const FencingToken& token);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_LOCK_COMMANDS_H_
