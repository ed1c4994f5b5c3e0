#ifndef TOOLS_CLI_CLIENT_COMMAND_LOCK_H_
#define TOOLS_CLI_CLIENT_COMMAND_LOCK_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "engine/holder/lease_holder.h"
#include "io/os/wait_deadline.h"
#include "io/thin/holder_session.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/client/watched_lock.h"

namespace cachalot::tools {

// The one lock of `lock`, `try`, `run` or `elect`, as its LeaseHolder
// knows it.
class CommandLock : public WatchedLock, private HolderSession::Listener {
 public:
  // `secret`: see ClientRequest. Nothing is asked before Acquire().
  CommandLock(const ClientOptions& options, HolderRole role,
              uint64_t secret = 0)
      : options_(options), role_(role), secret_(secret) {}

  // Waits for the answer, also through an outage once an agent has answered. An
  // interrupt ends the wait.
  Answer Acquire(AcquireRequest request);

  // REQUIRES of all that follows: it was granted.

  HolderSession& session() { return *session_; }

  void Turn() override { session_->Turn(); }
  absl::Duration UntilTurn() override;
  void AppendPollFds(std::vector<pollfd>& fds) const override {
    session_->AppendPollFds(fds);
  }
  absl::Duration Left() override;
  absl::Duration span() const override { return condition_.span; }
  const std::optional<LockEnd>& loss() const override {
    return condition_.loss;
  }
  const std::optional<LockEnd>& revocation() const override {
    return condition_.revocation;
  }
  bool has_other_agents() const override {
    return session_->holder().chooser().has_alternatives();
  }
  Answer Renew(absl::Duration ttl);
  Answer Release(absl::Duration timeout, bool is_lost) override;

  // A copy of this object in another process has ended. `left` says how much
  // of its validity is left when it is called.
  void TakeOver(absl::FunctionRef<absl::Duration()> left);

 private:
  void OnAnswer(RequestId request, Answer&& answer) override;
  void OnNotice(const LeaseNotice& notice) override { condition_.Note(notice); }
  Answer AwaitGrant(absl::Duration wait);
  Answer Ask(Request request, const WaitDeadline& deadline);
  // Lets the holder withdraw and release what it has to.
  void CleanUp(absl::Duration timeout);
  FastInstant Now() { return session_->ReadClock().fast; }

  const ClientOptions& options_;
  const HolderRole role_;
  const uint64_t secret_;
  std::unique_ptr<HolderSession> session_;
  RequestId last_request_;
  std::optional<Answer> answer_;  // to `last_request_`
  std::string key_;
  FencingToken token_;
  LockCondition condition_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_COMMAND_LOCK_H_
