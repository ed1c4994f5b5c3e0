#ifndef TOOLS_CLI_CLIENT_COMMAND_LOCK_H_
#define TOOLS_CLI_CLIENT_COMMAND_LOCK_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "engine/holder/lease_holder.h"
#include "io/thin/holder_session.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// The one lock of `lock`, `try`, `run`, `cron` or `elect`, as its LeaseHolder
// knows it.
class CommandLock : private HolderSession::Listener {
 public:
  struct Loss {
    LossReason reason = LossReason::kNone;
    std::string text;  // for people
  };

  // `secret`: see LocalRequest. Nothing is asked before Acquire().
  CommandLock(const ClientOptions& options, HolderRole role,
              uint64_t secret = 0)
      : options_(options), role_(role), secret_(secret) {}

  // Waits for the answer, also across restarts of the agent. An interrupt ends
  // the wait.
  Answer Acquire(AcquireRequest request);

  // REQUIRES of all that follows: it was granted.

  // To be turned when its descriptors are ready, and after UntilTurn().
  HolderSession& session() { return *session_; }
  absl::Duration UntilTurn();
  // For how long it may be used yet. That grows while all is well, and may
  // shrink with a revocation.
  absl::Duration Left();
  // The longest promise: about as long as a lease.
  absl::Duration span() const { return span_; }
  // What an agent has said of its end.
  const std::optional<Loss>& loss() const { return loss_; }
  // It is held yet, but must be released in time: an administrator takes it, or
  // the agent leaves.
  const std::optional<Loss>& revocation() const { return revocation_; }

  // Waits for the answer for up to `timeout`. kUnknown if none has come.
  Answer Release(absl::Duration timeout, bool is_lost = false);
  // A copy of this object in another process has ended. `left` says how much
  // of its validity is left when it is called.
  void TakeOver(absl::FunctionRef<absl::Duration()> left);

 private:
  void OnAnswer(RequestId request, Answer&& answer) override;
  void OnNotice(const LeaseNotice& notice) override;
  Answer AwaitGrant(bool waits);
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
  FastInstant valid_until_;
  FastInstant stop_by_ = FastInstant::Never();
  absl::Duration span_;
  std::optional<Loss> loss_;
  std::optional<Loss> revocation_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_COMMAND_LOCK_H_
