#include "tools/cli/run/run_command.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdint>
#include <iterator>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "engine/types/request.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/os/forked_child.h"
#include "io/os/process_id.h"
#include "io/os/socket.h"
#include "tools/base/child_process.h"
#include "tools/base/exit_codes.h"
#include "tools/base/interrupt.h"
#include "tools/cli/client/command_lock.h"
#include "tools/cli/client/command_session.h"
#include "tools/cli/run/job_enclosure.h"
#include "tools/cli/run/job_process.h"
#include "tools/cli/run/process_tree.h"
#include "tools/cli/run/setuid_check.h"

namespace cachalot::tools {

namespace {

// What is passed on to the command if it is sent to us, and not ignored.
constexpr int kForwarded[] = {SIGINT,  SIGTERM, SIGHUP,  SIGQUIT, SIGUSR1,
                              SIGUSR2, SIGCONT, SIGTSTP, SIGWINCH};

// The terminal that controls this process, and whose turn at it is.
class Terminal {
 public:
  Terminal() : fd_(open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY)) {}

  bool exists() const { return fd_.is_open(); }
  bool IsOurs() const { return IsOf(getpgrp()); }
  bool IsOf(pid_t group) const { return exists() && Foreground() == group; }
  // Both streams: with a pipe in one of them, a neighbour in the pipeline may
  // need the terminal, and the command gets it only when it asks.
  bool IsForCommand() const {
    return IsOurs() && isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1;
  }
  // SIGTTOU is blocked, so that this works from the background, too.
  void GiveTo(pid_t group) const { tcsetpgrp(fd_.get(), group); }
  void TakeFrom(pid_t group) const {
    if (IsOf(group)) GiveTo(getpgrp());
  }

 private:
  pid_t Foreground() const { return exists() ? tcgetpgrp(fd_.get()) : -1; }

  const FileDescriptor fd_;
};

// Ends this process as Ctrl+C at the terminal would have, and with it the
// script, the pipeline or the loop that it is part of. They have seen nothing
// of it: the command's group had the terminal. Returns if the signal is
// ignored.
void EndAsInterrupted(int signal) {
  struct sigaction standard = {};
  standard.sa_handler = SIG_DFL;
  struct sigaction before;
  CHECK(sigaction(signal, nullptr, &before) == 0);
  if (before.sa_handler == SIG_IGN) return;
  prctl(PR_SET_DUMPABLE, 0);  // of SIGQUIT
  CHECK(sigaction(signal, &standard, nullptr) == 0);
  kill(0, signal);
  sigset_t ended_by;
  sigemptyset(&ended_by);
  sigaddset(&ended_by, signal);
  sigprocmask(SIG_UNBLOCK, &ended_by, nullptr);
}

// The three processes of `run`. This one has the signals and the terminal. Its
// child runs the Watchdog, and that one's child becomes the command. If the
// watchdog's process dies, this one adopts the job and runs the Watchdog
// itself.
class Command {
 public:
  Command(const RunArguments& arguments, CommandLock& lock, const Answer& grant,
          uint64_t secret, const SignalState& signals)
      : arguments_(arguments),
        lock_(lock),
        grant_(grant),
        secret_(secret),
        signals_(signals) {}
  ~Command() {
    if (pid_ <= 0) enclosure_.cgroup().Remove();
    if (state_ != nullptr) munmap(state_, sizeof(JobState));
  }

  // Errors: those of SystemError(), Internal. Then the command has not run.
  absl::Status Start();
  // The exit code.
  int AwaitEnd();

 private:
  [[noreturn]] void BecomeWatchdog(FileDescriptor doorbell);
  [[noreturn]] void BecomeCommand();
  Watchdog::Options WatchdogOptions() const;
  void Forward(int signal);
  void OnSignal(int signal);
  bool WasInterruptedAtTerminal() const;
  void OnStopped(int signal);
  void StopWithIt(int signal);
  void CheckWatchdog();
  void GiveTerminal();

  const RunArguments& arguments_;
  CommandLock& lock_;
  const Answer& grant_;
  const uint64_t secret_;
  const SignalState& signals_;
  const Terminal terminal_;
  const bool starts_in_foreground_ = terminal_.IsForCommand();
  const ProcessTree descendants_;
  JobEnclosure enclosure_{JobCgroup::FindDelegated(),
                          "cachalot-job." + grant_.token.ToString()};
  JobState* state_ = nullptr;  // in shared memory
  FileDescriptor signal_fd_;
  // Readable when the watchdog has news in `state_`.
  FileDescriptor doorbell_;
  pid_t pid_ = 0;                        // of the command
  std::optional<ForkedChild> watchdog_;  // nothing: it has ended
  StreamThread streams_;  // of whichever process runs the Watchdog
  std::optional<Watchdog> own_watchdog_;
};

absl::Status Command::Start() {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) {
    return SystemError("pipe", errno);
  }
  doorbell_ = FileDescriptor(ends[0]);
  FileDescriptor write_end(ends[1]);
  void* const memory = mmap(nullptr, sizeof(JobState), PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return SystemError("mmap", errno);
  state_ = new (memory) JobState;
  lock_.session().PrepareFork();
  state_->NoteValidity(lock_);
  if (lock_.Left() <= absl::ZeroDuration()) {
    return absl::UnavailableError("the lease expired before it could start");
  }
  signal_fd_ = OpenSignals(kForwarded);
  state_->lifecycle =
      RunLifecycle(Watchdog::Now(),
                   {.grace = arguments_.grace,
                    .time_limit = arguments_.time_limit,
                    .ends_leftovers = arguments_.leftovers == Leftovers::kEnd,
                    .is_only_run = true});

  absl::StatusOr<ForkedChild> watchdog = ForkedChild::Start(
      [&]() -> int { BecomeWatchdog(std::move(write_end)); });
  if (!watchdog.ok()) return watchdog.status();
  watchdog_ = *std::move(watchdog);
  write_end.Close();
  pollfd started = ForInput(doorbell_.get());
  while (poll(&started, 1, -1) < 1) {
  }
  pid_ = state_->command;
  if (pid_ > 0) return absl::OkStatus();
  watchdog_->Wait();
  return absl::InternalError("cannot create a process");
}

void Command::BecomeWatchdog(FileDescriptor doorbell) {
  // No signal for the job's group, or for that of `run`, reaches this process.
  setpgid(0, 0);
  BlockAllSignals();
  doorbell_.Close();
  ProcessTree job;
  const bool has_started = enclosure_.Start(*state_, [&]() -> int {
    doorbell.Close();
    BecomeCommand();
  });
  if (!has_started) _exit(1);
  streams_.Post([] {
    RedirectToNull(STDIN_FILENO);
    RedirectToNull(STDOUT_FILENO);
    CloseInherited();
  });
  const auto ring = [&doorbell] {
    static_cast<void>(write(doorbell.get(), "", 1) < 0);
  };
  ring();

  Watchdog watchdog(WatchdogOptions(), state_, std::move(job), &lock_,
                    &streams_);
  while (true) {
    Drain(signal_fd_.get());
    // A pipe without a reader has POLLERR.
    pollfd run = {.fd = doorbell.get(), .events = 0, .revents = 0};
    if (poll(&run, 1, 0) > 0) {
      doorbell.Close();
      watchdog.KillForDeadRunner();
      streams_.Post([] { RedirectToNull(STDERR_FILENO); });
    }
    watchdog.Turn();
    if (state_->is_finished) break;
    if (state_->is_over || state_->stop_signal != 0) ring();
    watchdog.Wait({ForInput(signal_fd_.get()),
                   {.fd = doorbell.get(), .events = 0, .revents = 0}});
  }
  enclosure_.Disarm();
  _exit(0);
}

void Command::BecomeCommand() {
  if (starts_in_foreground_) terminal_.GiveTo(getpid());
  PrepareJob(lock_.session(), arguments_.lock.key, grant_.token, secret_);
  signals_.Restore();
  _exit(arguments_.body != nullptr ? arguments_.body(grant_)
                                   : Execute(arguments_.command));
}

Watchdog::Options Command::WatchdogOptions() const {
  return {.on_lost = arguments_.on_lost,
          .grace = arguments_.grace,
          .key = arguments_.lock.key,
          .is_lost_if_killed = arguments_.lock.delay > absl::ZeroDuration(),
          .cgroup = &enclosure_.cgroup()};
}

int Command::AwaitEnd() {
  while (true) {
    if (!Drain(doorbell_.get())) doorbell_.Close();
    signalfd_siginfo signal;
    while (read(signal_fd_.get(), &signal, sizeof signal) == sizeof signal) {
      OnSignal(static_cast<int>(signal.ssi_signo));
    }
    if (own_watchdog_.has_value()) own_watchdog_->Turn();
    if (state_->is_over) break;
    if (const int stop = state_->stop_signal.exchange(0)) OnStopped(stop);
    if (own_watchdog_.has_value()) {
      own_watchdog_->Wait({ForInput(signal_fd_.get())});
    } else {
      pollfd fds[] = {ForInput(signal_fd_.get()), ForInput(doorbell_.get())};
      poll(fds, std::size(fds), -1);
    }
  }
  if (state_->is_finished) {
    enclosure_.Disarm();
    if (watchdog_.has_value()) watchdog_->Wait();
  } else if (watchdog_.has_value()) {
    watchdog_->Detach();  // it guards the remaining processes
  }
  const bool was_interrupted = WasInterruptedAtTerminal();
  terminal_.TakeFrom(pid_);
  if (state_->is_lost) return static_cast<int>(ExitCode::kLost);
  if (state_->lifecycle.is_timed_out())
    return static_cast<int>(ExitCode::kTimedOut);
  const int status = state_->wait_status;
  if (was_interrupted) EndAsInterrupted(WTERMSIG(status));
  return ExitStatus::FromWaitStatus(status).value;
}

void Command::OnSignal(int signal) {
  if (signal == SIGCHLD) return CheckWatchdog();
  if (signal == SIGCONT && terminal_.IsForCommand()) GiveTerminal();
  Forward(signal);
  // Otherwise a command that is stopped would sleep through its end.
  if (signal == SIGTERM || signal == SIGHUP) Forward(SIGCONT);
}

// Whether it ended by Ctrl+C or Ctrl+\, typed while it had the terminal. Who
// leads the session has nobody to hand that on to.
bool Command::WasInterruptedAtTerminal() const {
  if (!terminal_.IsOf(pid_) || getsid(0) == getpid()) return false;
  const int status = state_->wait_status;
  if (!WIFSIGNALED(status)) return false;
  const int signal = WTERMSIG(status);
  return signal == SIGINT || signal == SIGQUIT;
}

void Command::Forward(int signal) {
  if (const auto command = state_->LiveCommand()) command->SignalGroup(signal);
}

void Command::CheckWatchdog() {
  if (!watchdog_.has_value()) return;
  const std::optional<int> status = watchdog_->Poll(WUNTRACED);
  if (!status.has_value()) return;
  // It has to end the job in time, whoever has stopped it.
  if (WIFSTOPPED(*status)) return watchdog_->Signal(SIGCONT);
  watchdog_.reset();
  if (state_->is_finished) return;
  // No process would be left to watch the leftovers when this one has ended.
  state_->lifecycle.EndLeftovers();
  lock_.TakeOver([this] {
    return BeliefInstant{.boottime = state_->end_boottime,
                         .raw = state_->end_raw}
        .Until();
  });
  own_watchdog_.emplace(WatchdogOptions(), state_, descendants_, &lock_,
                        &streams_);
}

void Command::OnStopped(int signal) {
  const bool wants_terminal = signal == SIGTTIN || signal == SIGTTOU;
  if (wants_terminal && terminal_.IsOurs()) {
    GiveTerminal();
    Forward(SIGCONT);
    return;
  }
  // Somebody's SIGSTOP is not for us.
  if (terminal_.exists() && (wants_terminal || signal == SIGTSTP)) {
    StopWithIt(signal);
  }
}

// The shell that started us sees a stopped job, and continues it with "fg" or
// "bg". Meanwhile the agent renews the lock, and the watchdog watches.
void Command::StopWithIt(int signal) {
  terminal_.TakeFrom(pid_);
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, signal);
  // Sent to all of the job. Of no effect if no shell could continue it.
  kill(0, signal);
  sigprocmask(SIG_UNBLOCK, &stop, nullptr);
  sigprocmask(SIG_BLOCK, &stop, nullptr);
  if (terminal_.IsForCommand()) GiveTerminal();
  Forward(SIGCONT);
}

void Command::GiveTerminal() { terminal_.GiveTo(pid_); }

absl::Status CheckProgram(const RunArguments& arguments) {
  if (arguments.on_lost == OnLost::kWarn) return absl::OkStatus();
  absl::string_view key = arguments.lock.key;
  const bool elects =
      arguments.body != nullptr && absl::ConsumePrefix(&key, kElectionPrefix);
  return CheckCanEndCommand(
      arguments.command, absl::StrCat(elects ? "elect " : "run ", Escape(key)));
}

}  // namespace

int Run(const ClientOptions& options, const RunArguments& arguments) {
  if (const absl::Status checked = CheckProgram(arguments); !checked.ok()) {
    Complain(checked.message());
    return static_cast<int>(ExitCode::kInvalid);
  }
  const SignalState signals = SignalState::Take();
  CatchInterrupts();
  WarnOfWeakness();
  const uint64_t secret = DrawSecret();
  CommandLock lock(options, HolderRole::kJob, secret);
  const Answer answer = lock.Acquire(ToAcquireRequest(arguments.lock));
  if (answer.outcome != Outcome::kOk) {
    return static_cast<int>(RefuseHold(options, arguments.lock, answer));
  }
  Command command(arguments, lock, answer, secret, signals);
  const absl::Status started = command.Start();
  if (started.ok()) return command.AwaitEnd();
  lock.Release(absl::Seconds(2), /*is_lost=*/false);
  Complain(absl::StrCat("cannot run ", Escape(arguments.command[0]), ": ",
                        started.message()));
  return static_cast<int>(ExitCode::kUnreachable);
}

}  // namespace cachalot::tools
