#include "tools/base/interrupt.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <array>
#include <atomic>

#include "absl/time/clock.h"
#include "engine/base/check.h"
#include "tools/base/wall_wait.h"

namespace cachalot::tools {

namespace {

// Readable once a signal has come; -1: poll(2) passes over it.
std::atomic<int> signals_fd = -1;
// The first that was read from it; zero: none was.
std::atomic<int> first_signal = 0;
// The same of what TakeHangUp() tells of.
std::atomic<int> hang_ups_fd = -1;
// What CatchInterrupts() blocked. Written before other threads are started.
sigset_t caught_signals;

bool IsIgnored(int signal) {
  struct sigaction action;
  CHECK(sigaction(signal, nullptr, &action) == 0);
  return action.sa_handler == SIG_IGN;
}

bool IsAtTerminal() {
  return isatty(STDIN_FILENO) == 1 || isatty(STDOUT_FILENO) == 1 ||
         isatty(STDERR_FILENO) == 1;
}

class MachineClock : public WallClock {
 public:
  absl::Time Now() override { return absl::Now(); }
  bool Pause(absl::Duration duration) override {
    return tools::Pause(duration);
  }
};

int BlockAndWatch(const sigset_t& signals) {
  CHECK(pthread_sigmask(SIG_BLOCK, &signals, nullptr) == 0);
  const int fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
  CHECK(fd >= 0) << "signalfd: " << errno;
  return fd;
}

void ReadSignals() {
  signalfd_siginfo signal;
  while (read(signals_fd, &signal, sizeof signal) == sizeof signal) {
    int none = 0;
    first_signal.compare_exchange_strong(none,
                                         static_cast<int>(signal.ssi_signo));
  }
}

}  // namespace

void CatchInterrupts(HangUp hang_up) {
  const bool is_daemon =
      hang_up == HangUp::kInterruptsAtTerminal && !IsAtTerminal();
  sigemptyset(&caught_signals);
  if (is_daemon && !IsIgnored(SIGHUP)) {
    sigset_t hang_ups;
    sigemptyset(&hang_ups);
    sigaddset(&hang_ups, SIGHUP);
    hang_ups_fd = BlockAndWatch(hang_ups);
  }
  // A blocked signal is kept even if it is ignored (signal(7)): those that are
  // to stay ignored must not be blocked.
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    if (is_daemon && signal == SIGHUP) continue;
    if (!IsIgnored(signal)) sigaddset(&caught_signals, signal);
  }
  signals_fd = BlockAndWatch(caught_signals);
}

int HangUpFd() { return hang_ups_fd; }

bool TakeHangUp() {
  signalfd_siginfo signal;
  return read(hang_ups_fd, &signal, sizeof signal) == sizeof signal;
}

bool Interrupted() {
  pollfd poll_fd = {.fd = signals_fd, .events = POLLIN, .revents = 0};
  return first_signal != 0 || poll(&poll_fd, 1, 0) > 0;
}

std::optional<int> InterruptSignal() {
  if (!Interrupted()) return std::nullopt;
  ReadSignals();
  return first_signal;
}

int InterruptFd() { return signals_fd; }

void LetNextInterruptEndTheProcess() {
  if (signals_fd < 0) return;
  ReadSignals();
  pthread_sigmask(SIG_UNBLOCK, &caught_signals, nullptr);
}

bool WaitUntilReadable(int fd, const WaitDeadline& deadline) {
  while (true) {
    if (Interrupted()) return false;
    std::array<pollfd, 2> poll_fds = {
        pollfd{.fd = fd, .events = POLLIN, .revents = 0},
        pollfd{.fd = signals_fd, .events = POLLIN, .revents = 0}};
    const int ready =
        poll(poll_fds.data(), poll_fds.size(), deadline.PollTimeout());
    if (ready > 0 && poll_fds[0].revents != 0) return true;
    if (ready == 0 && deadline.has_passed()) return false;
  }
}

bool WaitUntilReadable(int fd, absl::Time deadline) {
  return WaitUntilReadable(fd, WaitDeadline::After(deadline - absl::Now()));
}

bool Pause(absl::Duration duration) {
  return SleepUntil(WaitDeadline::After(duration));
}

bool SleepUntil(const WaitDeadline& deadline) {
  WaitUntilReadable(-1, deadline);
  return !Interrupted();
}

bool SleepUntil(absl::Time time) {
  MachineClock clock;
  return WaitForTimeOfDay(time, clock) && !Interrupted();
}

}  // namespace cachalot::tools
