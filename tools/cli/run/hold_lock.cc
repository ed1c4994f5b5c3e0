#include "tools/cli/run/hold_lock.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/types/request.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"
#include "tools/cli/run/belief_watch.h"

namespace cachalot::tools {

namespace {

constexpr absl::Duration HeldReleaseTimeout() { return absl::Seconds(2); }

// Whether the end of standard input means anything.
bool InputCanEnd() {
  struct stat status;
  if (fstat(STDIN_FILENO, &status) != 0) return false;
  return S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode) ||
         isatty(STDIN_FILENO) == 1;
}

// Whether what is typed is for somebody else: the shell, if this process was
// started with "&".
bool IsInBackground() {
  const pid_t foreground = tcgetpgrp(STDIN_FILENO);
  return foreground >= 0 && foreground != getpgrp();
}

// Otherwise a process that reads in the background is stopped, deaf to signals.
void RefuseToBeStopped() {
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, SIGTTIN);
  CHECK(sigprocmask(SIG_BLOCK, &stop, nullptr) == 0);
}

// False at its end.
bool SkipInput() {
  std::array<char, 4096> buffer;
  const ssize_t count = read(STDIN_FILENO, buffer.data(), buffer.size());
  if (count >= 0) return count > 0;
  return errno == EINTR || errno == EAGAIN ||
         (errno == EIO && IsInBackground());
}

enum class End { kInput, kInterrupt, kReleased, kLost };

End AwaitEnd(BeliefWatch& belief) {
  const bool input_can_end = InputCanEnd();
  while (true) {
    belief.Turn();
    if (belief.loss().has_value()) {
      return belief.loss()->reason == LossReason::kReleased ? End::kReleased
                                                            : End::kLost;
    }
    const absl::Duration left = belief.end().Until();
    if (left <= absl::ZeroDuration()) return End::kLost;
    if (Interrupted()) return End::kInterrupt;
    // Looked at early: poll(2) does not count suspend, and may be slewed.
    const WaitDeadline deadline = WaitDeadline::After(
        std::min({belief.UntilTurn(), left * 0.9, absl::Seconds(1)}));
    std::array<pollfd, 3> fds = {
        pollfd{.fd = input_can_end && !IsInBackground() ? STDIN_FILENO : -1,
               .events = POLLIN,
               .revents = 0},
        pollfd{.fd = belief.fd(), .events = POLLIN, .revents = 0},
        pollfd{.fd = InterruptFd(), .events = POLLIN, .revents = 0}};
    poll(fds.data(), fds.size(), deadline.PollTimeout());
    if (fds[0].revents != 0 && !SkipInput()) return End::kInput;
  }
}

}  // namespace

ExitCode Hold(const ClientOptions& options, const LockArguments& arguments) {
  CatchInterrupts();
  RefuseToBeStopped();
  const std::string key = Escape(arguments.key);
  TakenLock taken = TakeLock(options, HoldRequest(arguments));
  const Answer& answer = taken.answer;
  if (answer.outcome != Outcome::kOk) {
    return RefuseHold(options, arguments, answer);
  }
  const LocalRequest release = {.operation = LocalOperation::kRelease,
                                .lock = {.key = arguments.key},
                                .token = answer.token};
  if (taken.renewal.has_value()) taken.renewal->release_on_disconnect = true;
  const absl::StatusOr<std::unique_ptr<BeliefWatch>> belief =
      StartBeliefWatch(options, arguments.key, answer.token, taken);
  if (!belief.ok()) {
    return RefuseUnwatched(options, arguments, belief.status());
  }
  const absl::Status written =
      WriteDone(options, "locked", arguments, answer.token);
  if (!written.ok()) {
    static_cast<void>(
        (*belief)->Release(*taken.client, release, HeldReleaseTimeout()));
    return Fail(kProgram, written);
  }
  const End end = AwaitEnd(**belief);
  if (end == End::kReleased) return ExitCode::kOk;
  if (end == End::kLost) {
    const auto& loss = (*belief)->loss().has_value() ? (*belief)->loss()
                                                     : (*belief)->revocation();
    Complain(absl::StrCat("lost ", key, ": ",
                          loss.has_value()
                              ? Escape(loss->text)
                              : "no agent confirmed the lock in time"));
    return ExitCode::kLost;
  }
  LetNextInterruptEndTheProcess();
  const bool is_late = (*belief)->end().Until() <= absl::ZeroDuration();
  const absl::StatusOr<LocalReply> reply =
      (*belief)->Release(*taken.client, release, HeldReleaseTimeout());
  if (reply.ok() && reply->answer.outcome == Outcome::kNotHeld) {
    Complain(absl::StrCat("lost ", key, ": ", Escape(reply->answer.text)));
    return ExitCode::kLost;
  }
  // After a pause of the machine, in which the agent has died, too.
  if (!reply.ok() && is_late) {
    Complain(absl::StrCat("lost ", key, ": its lease expired"));
    return ExitCode::kLost;
  }
  return ExitCode::kOk;
}

}  // namespace cachalot::tools
