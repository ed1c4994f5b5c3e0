#ifndef TOOLS_CLI_CLIENT_WATCHED_LOCK_H_
#define TOOLS_CLI_CLIENT_WATCHED_LOCK_H_

#include <poll.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/holder/holder_output.h"
#include "engine/types/request.h"

namespace cachalot::tools {

struct LockEnd {
  LossReason reason = LossReason::kNone;
  std::string text;  // for people
};

// What the notices of a LeaseHolder say about one lock.
struct LockCondition {
  void Note(const LeaseNotice& notice);
  // Until when it may be used. That grows while all is well, and may shrink
  // with a revocation.
  FastInstant end() const { return std::min(valid_until, stop_by); }

  FastInstant valid_until;
  FastInstant stop_by = FastInstant::Never();
  absl::Duration span;          // the longest promise: about a lease
  std::optional<LockEnd> loss;  // as an agent has reported it
  // It is held yet, but must be released in time: an administrator takes it, or
  // the agent leaves.
  std::optional<LockEnd> revocation;
};

// A lock as a watchdog uses it. Its holder may be in another process.
class WatchedLock {
 public:
  virtual ~WatchedLock() = default;

  // To be called when one of its descriptors is ready, and after UntilTurn().
  virtual void Turn() = 0;
  virtual absl::Duration UntilTurn() = 0;
  virtual void AppendPollFds(std::vector<pollfd>& fds) const = 0;

  // As in LockCondition.
  virtual absl::Duration Left() = 0;
  virtual absl::Duration span() const = 0;
  virtual const std::optional<LockEnd>& loss() const = 0;
  virtual const std::optional<LockEnd>& revocation() const = 0;

  virtual bool has_other_agents() const = 0;
  // Waits for the answer for up to `timeout`. kUnknown if none has come.
  virtual Answer Release(absl::Duration timeout, bool is_lost) = 0;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_WATCHED_LOCK_H_
