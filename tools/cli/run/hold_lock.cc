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
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/types/request.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"
#include "tools/cli/client/command_lock.h"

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

End AwaitEnd(CommandLock& lock) {
  const bool input_can_end = InputCanEnd();
  while (true) {
    lock.session().Turn();
    if (lock.loss().has_value() &&
        lock.loss()->reason == LossReason::kReleased) {
      return End::kReleased;
    }
    const absl::Duration left = lock.Left();
    if (lock.loss().has_value() || lock.revocation().has_value() ||
        left <= absl::ZeroDuration()) {
      return End::kLost;
    }
    if (Interrupted()) return End::kInterrupt;
    // Looked at early: poll(2) does not count suspend, and may be slewed.
    const WaitDeadline deadline = WaitDeadline::After(
        std::min({lock.UntilTurn(), left * 0.9, absl::Seconds(1)}));
    std::vector<pollfd> fds = {
        {input_can_end && !IsInBackground() ? STDIN_FILENO : -1, POLLIN, 0},
        {InterruptFd(), POLLIN, 0}};
    lock.session().AppendPollFds(fds);
    poll(fds.data(), fds.size(), deadline.PollTimeout());
    if (fds[0].revents != 0 && !SkipInput()) return End::kInput;
  }
}

}  // namespace

ExitCode Hold(const ClientOptions& options, const LockArguments& arguments) {
  CatchInterrupts();
  RefuseToBeStopped();
  const std::string key = Escape(arguments.key);
  // Without a secret, so that the script can release the lock by its token.
  CommandLock lock(options, HolderRole::kJob);
  const Answer answer = lock.Acquire(ToAcquireRequest(arguments));
  if (answer.outcome != Outcome::kOk) {
    return RefuseHold(options, arguments, answer);
  }
  const absl::Status written =
      WriteDone(options, "locked", arguments, answer.token);
  if (!written.ok()) {
    lock.Release(HeldReleaseTimeout(), /*is_lost=*/false);
    return Fail(kProgram, written);
  }
  const End end = AwaitEnd(lock);
  if (end == End::kReleased) return ExitCode::kOk;
  if (end == End::kLost) {
    const auto& loss =
        lock.loss().has_value() ? lock.loss() : lock.revocation();
    Complain(absl::StrCat("lost ", key, ": ",
                          loss.has_value()
                              ? Escape(loss->text)
                              : "no agent confirmed the lock in time"));
    lock.Release(HeldReleaseTimeout() / 10, /*is_lost=*/true);
    return ExitCode::kLost;
  }
  LetNextInterruptEndTheProcess();
  const bool is_late = lock.Left() <= absl::ZeroDuration();
  const Answer released = lock.Release(HeldReleaseTimeout(), /*is_lost=*/false);
  // After a pause of the machine, in which the agent may have died, too.
  if (released.outcome == Outcome::kNotHeld ||
      (is_late && released.outcome != Outcome::kOk)) {
    Complain(
        absl::StrCat("lost ", key, ": ",
                     is_late ? "its lease expired" : Escape(released.text)));
    return ExitCode::kLost;
  }
  return ExitCode::kOk;
}

}  // namespace cachalot::tools
