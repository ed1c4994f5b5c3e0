#include "tools/cli/run/watchdog.h"

#include <errno.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <type_traits>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/types/request.h"
#include "io/os/escape.h"
#include "tools/base/child_process.h"
#include "tools/base/words.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

namespace {

// Between SIGKILL and the end of belief: for a processor that is busy, for the
// search of /proc, and for the death of what was killed. At most this part of a
// lease.
constexpr absl::Duration MarginMax() { return absl::Milliseconds(250); }
constexpr int kMarginPart = 8;
// If a larger job keeps one processor busy, the watchdog may have to wait for a
// time slice of each process. At most a sixth of the lease is allowed for that.
constexpr size_t kSmallJob = 8;
constexpr absl::Duration MarginPerProcess() { return absl::Milliseconds(6); }
constexpr int kWatchdogNice = -10;
// In good times a third of a lease is never used up before it is renewed.
constexpr int kGracePart = 3;
// Helpers often end just after the command, when they see their pipes close.
constexpr absl::Duration LeftoverPatience() { return absl::Milliseconds(200); }
// No event shows that a process has made itself a daemon. The search for that
// becomes rarer as the background processes last.
constexpr absl::Duration DaemonSearchMin() { return absl::Milliseconds(5); }
constexpr absl::Duration DaemonSearchMax() { return absl::Seconds(1); }
// What survives SIGKILL for so long belongs to another user, or waits for a
// device.
constexpr absl::Duration KillPatience() { return absl::Seconds(2); }
constexpr absl::Duration KillInterval() { return absl::Milliseconds(5); }
constexpr absl::Duration MessagePatience() { return absl::Milliseconds(500); }
constexpr absl::Duration ReleaseTimeout() { return absl::Seconds(2); }
// Enough to notice that an agent is cut off, and to use another.
constexpr absl::Duration FailoverTimeout() { return absl::Seconds(5); }
constexpr absl::Duration LostReleaseTimeout() {
  return absl::Milliseconds(200);
}

// Whether a lock that is lost for `reason` is nobody else's until its lease
// ends, because nothing gave it back.
bool IsGuarded(LossReason reason) { return reason == LossReason::kClosed; }

std::string NameSignal(int number) {
  if (number == SIGTERM) return "SIGTERM";
  return number == SIGKILL ? "SIGKILL" : absl::StrCat("signal ", number);
}

using Phase = RunLifecycle::Phase;

static_assert(RunLifecycle::kSigterm == SIGTERM);
static_assert(RunLifecycle::kSigkill == SIGKILL);
static_assert(std::is_trivially_copyable_v<RunLifecycle>);

}  // namespace

FastInstant Watchdog::Now() {
  return FastInstant::FromNanoseconds(BeliefInstant::Now().boottime);
}

Watchdog::Watchdog(Options options, JobState* state, ProcessTree job,
                   WatchedLock* lock, StreamThread* streams)
    : options_(std::move(options)),
      state_(state),
      lifecycle_(state->lifecycle),
      job_(std::move(job)),
      lock_(lock),
      streams_(streams),
      timer_(timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK)) {
  CHECK(timer_.is_open()) << errno;
  // Without the privilege it fails, and the margin has to suffice.
  if (getpriority(PRIO_PROCESS, 0) > kWatchdogNice)
    setpriority(PRIO_PROCESS, 0, kWatchdogNice);
}

void Watchdog::Turn() {
  Reap();
  if (lifecycle_.phase() == Phase::kGone) return Finish();
  if (lifecycle_.phase() == Phase::kKilling) Send({.number = SIGKILL});
  if (!state_->is_disarmed) {
    lock_->Turn();
    state_->NoteValidity(*lock_);
    Guard();
  }
  if (state_->is_disarmed && lifecycle_.phase() == Phase::kLeftovers)
    return Finish();
  SendDueSignals();
  state_->has_only_leftovers = lifecycle_.is_over();
  AnnounceLingerers();
}

void Watchdog::Wait(std::vector<pollfd> others) {
  absl::Duration wait = absl::Hours(1);
  if (state_->has_killed) {
    wait = state_->is_over ? KillPatience() : KillInterval();
  } else {
    absl::Duration left = wait;
    if (!state_->is_disarmed) {
      left = TimeLeft();
      if (options_.on_lost == OnLost::kTerminate && !state_->is_lost)
        left -= Grace();
      if (!is_in_danger_) left = std::min(left, UntilDanger());
      wait = std::min(wait, lock_->UntilTurn());
      lock_->AppendPollFds(others);
    }
    left = std::min(left, lifecycle_.NextDeadline() - Now());
    if (lifecycle_.is_in_background()) {
      wait =
          std::min(wait, std::clamp(Now() - background_since_.value_or(Now()),
                                    DaemonSearchMin(), DaemonSearchMax()));
    }
    if (over_at_.has_value() && !state_->is_over)
      left = std::min(left, over_at_->Until());
    // CLOCK_BOOTTIME, by which the timer goes, may be slewed by a tenth: look
    // earlier, and again.
    wait = std::max(std::min(wait, left * 0.9), absl::Milliseconds(1));
  }
  const itimerspec time = {.it_interval = {},
                           .it_value = absl::ToTimespec(wait)};
  CHECK(timerfd_settime(timer_.get(), 0, &time, nullptr) == 0) << errno;
  others.push_back({.fd = timer_.get(), .events = POLLIN, .revents = 0});
  poll(others.data(), others.size(), -1);
}

void Watchdog::Stop(int signal) {
  Reap();
  const bool begins =
      lifecycle_.phase() == Phase::kRunning && !lifecycle_.is_in_background();
  lifecycle_.Stop(signal);
  SendDueSignals();
  if (begins) job_.MarkOldestBranch();
}

void Watchdog::End(EndCause cause) {
  Reap();
  lifecycle_.End(Now(), cause);
  SendDueSignals();
}

void Watchdog::KillForDeadRunner() {
  Reap();
  if (!state_->has_command_ended) options_.is_lost_if_killed = true;
  lifecycle_.Kill(EndCause::kRunnerDied);
  SendDueSignals();
}

void Watchdog::Forward(int signal) {
  lifecycle_.NoteForwarded(signal);
  if (const auto command = state_->LiveCommand()) command->SignalGroup(signal);
}

void Watchdog::Reap() {
  int status = 0;
  for (pid_t pid;
       (pid = waitpid(-1, &status, WNOHANG | WUNTRACED | __WALL)) > 0;) {
    if (pid != state_->command || state_->has_command_ended) continue;
    if (WIFSTOPPED(status)) {
      state_->stop_signal = WSTOPSIG(status);
    } else {
      state_->wait_status = status;
      state_->has_command_ended = true;
    }
  }
  if (state_->has_command_ended) {
    lifecycle_.OnExit(Now(),
                      ExitStatus::FromWaitStatus(state_->wait_status).value);
    if (lifecycle_.phase() == Phase::kStopping && !job_.HasMarked())
      lifecycle_.OnWorkGone(Now());
  }
  if (job_.IsEmpty()) lifecycle_.OnNoProcessLeft();
  if (lifecycle_.is_in_background()) LookForDaemons();
}

void Watchdog::LookForDaemons() {
  const std::string run = absl::StrCat("a run under ", Escape(options_.key));
  if (const std::optional<pid_t> daemon = job_.FindDaemonIfOnlyDaemons()) {
    lifecycle_.OnOnlyDaemonsLeft();
    return streams_->Say(absl::StrCat(run, " has left a daemon, process ",
                                      *daemon,
                                      "; later runs may start beside it"));
  }
  background_since_ = background_since_.value_or(Now());
  if (Now() - *background_since_ < DaemonSearchMax() ||
      std::exchange(has_announced_background_, true)) {
    return;
  }
  streams_->Say(absl::StrCat(run,
                             " lasts until its background processes exit "
                             "(start a daemon with setsid)"));
}

void Watchdog::Guard() {
  const std::optional<LockEnd>& loss = lock_->loss();
  if (loss.has_value() && loss->reason == LossReason::kReleased) {
    // The agent accepts a release only from the job: ClientRequest::secret.
    state_->is_disarmed = true;
    return;
  }
  const bool is_taken = loss.has_value() || lock_->revocation().has_value();
  // A third of the lease is left, so the job is measured while there is time
  // for that.
  const bool was_in_danger =
      std::exchange(is_in_danger_, UntilDanger() <= absl::ZeroDuration());
  const bool is_measured_by_terminate =
      options_.on_lost == OnLost::kTerminate && TimeLeft() <= Grace();
  if (is_in_danger_ && !was_in_danger && !state_->has_killed &&
      options_.on_lost != OnLost::kWarn && !is_measured_by_terminate) {
    job_.Survey([this](size_t count) { return IsLate(count); });
  }
  const absl::Duration left = TimeLeft();
  bool must_kill = left <= absl::ZeroDuration();
  switch (options_.on_lost) {
    case OnLost::kWarn:
      if (!is_taken && !must_kill) return;
      SayLost("another client may hold it now; the command keeps running");
      if (is_taken) lock_->Release(LostReleaseTimeout(), /*is_lost=*/true);
      state_->is_disarmed = true;
      return;
    case OnLost::kTerminate:
      must_kill |= loss.has_value() && !IsGuarded(loss->reason);
      if (must_kill || (!is_taken && left > Grace())) break;
      if (!state_->is_lost.exchange(true)) {
        SayLost(absl::StrCat("sending SIGTERM to the command, and SIGKILL in ",
                             Words(std::min(left, Grace()))));
      }
      // If it was taken away, the grace counts from now.
      lifecycle_.End(Now(), EndCause::kLockLost,
                     is_taken ? Grace() : options_.grace);
      SendDueSignals();
      must_kill = TimeLeft() <= absl::ZeroDuration();
      break;
    case OnLost::kKill:
      must_kill |= is_taken;
      break;
  }
  if (!must_kill || state_->has_killed) return;
  state_->is_lost = true;
  lifecycle_.Kill(EndCause::kLockLost);
}

void Watchdog::SendDueSignals() {
  while (const auto signal = lifecycle_.Advance(Now())) {
    Send(*signal);
    Announce(*signal);
  }
}

void Watchdog::Send(const RunLifecycle::Signal& signal) {
  const std::optional<ProcessId> command = state_->LiveCommand();
  if (signal.is_for_first_only) {
    if (command.has_value()) command->Signal(signal.number);
  } else if (signal.number == SIGKILL) {
    state_->has_killed = true;
    options_.cgroup->Kill();
    job_.Kill(command);
  } else {
    job_.Terminate(
        command, [this](size_t count) { return IsLate(count); }, signal.number);
  }
}

void Watchdog::Announce(const RunLifecycle::Signal& signal) const {
  const bool kills = signal.number == SIGKILL;
  if (signal.cause == EndCause::kLockLost) {
    // Guard() has announced SIGTERM.
    if (kills) SayLost("sending SIGKILL to the command");
    return;
  }
  const std::string job = absl::StrCat("the job under ", Escape(options_.key));
  const std::string grace =
      lifecycle_.phase() == Phase::kStopping
          ? ""
          : absl::StrCat(", and SIGKILL in ", Words(options_.grace));
  if (signal.cause == EndCause::kTimeLimit && !kills) {
    return streams_->Say(absl::StrCat(
        job, " has reached its time limit; sending SIGTERM", grace));
  }
  streams_->Say(absl::StrCat("sending ", NameSignal(signal.number), " to ",
                             signal.is_for_first_only ? "the first process of "
                             : lifecycle_.is_over()   ? "the leftovers of "
                                                      : "",
                             job, kills ? "" : grace, ", because ",
                             ExplainCause(signal.cause)));
}

// `run` waits neither for leftovers nor for what survives SIGKILL.
void Watchdog::AnnounceLingerers() {
  if (std::exchange(phase_, lifecycle_.phase()) != lifecycle_.phase()) {
    over_at_.reset();
    if (phase_ == Phase::kKilling)
      over_at_ = BeliefInstant::Now() + KillPatience();
    if (phase_ == Phase::kLeftovers && options_.announces_leftovers)
      over_at_ = BeliefInstant::Now() + LeftoverPatience();
  }
  if (state_->is_over || !over_at_.has_value() ||
      over_at_->Until() > absl::ZeroDuration())
    return;
  const std::string key = Escape(options_.key);
  streams_->Say(
      state_->has_killed
          ? absl::StrCat("SIGKILL has not ended all processes under ", key,
                         "; they may belong to another user")
          : absl::StrCat("the command has exited; ", key,
                         " is held until the processes that it "
                         "started exit (--leftovers end stops them)"));
  // So that the message precedes the exit of `run`.
  streams_->Flush(state_->has_killed
                      ? MessagePatience()
                      : std::min(MessagePatience(), TimeLeft() / 4));
  state_->is_over = true;
}

void Watchdog::Finish() {
  // Only if a watchdog died between reaping the command and recording that.
  if (!state_->has_command_ended) state_->wait_status = SIGKILL;
  // After a pause of the machine the command may end before it is signalled.
  const bool is_late =
      !state_->is_disarmed && lock_->Left() <= absl::ZeroDuration();
  const int status = state_->wait_status;
  if (state_->is_lost || (WIFSIGNALED(status) && options_.is_lost_if_killed)) {
    lock_->Release(LostReleaseTimeout(), /*is_lost=*/true);
  } else {
    const absl::Duration timeout =
        lock_->has_other_agents() ? FailoverTimeout() : ReleaseTimeout();
    const Outcome outcome = lock_->Release(timeout, /*is_lost=*/false).outcome;
    const std::string key = Escape(options_.key);
    if (outcome != Outcome::kOk && is_late) {
      state_->is_lost = true;
      streams_->Say(key + " was lost before the command ended");
    } else if (outcome == Outcome::kUnknown) {
      streams_->Say(absl::StrCat("no agent has confirmed the release of ", key,
                                 "; it may stay held until its lease ends"));
    }
  }
  options_.cgroup->Remove();
  streams_->Flush(MessagePatience());
  state_->is_finished = true;
  state_->is_over = true;
}

absl::Duration Watchdog::TimeLeft(size_t processes) const {
  const absl::Duration span = lock_->span();
  const auto crowd =
      static_cast<int64_t>(std::max(processes, kSmallJob) - kSmallJob);
  return lock_->Left() - std::min(MarginMax(), span / kMarginPart) -
         std::min(MarginPerProcess() * crowd, span / kGracePart / 2);
}

absl::Duration Watchdog::UntilDanger() const {
  return TimeLeft(0) - lock_->span() / kGracePart;
}

absl::Duration Watchdog::Grace() const {
  // Of a lock that is taken away nothing is renewed: all that is left of it
  // may be used.
  if (lock_->revocation().has_value()) return options_.grace;
  return std::min(options_.grace, lock_->span() / kGracePart);
}

void Watchdog::SayLost(absl::string_view action) const {
  const std::optional<LockEnd>& loss = lock_->loss();
  const std::optional<LockEnd>& cause =
      loss.has_value() ? loss : lock_->revocation();
  const bool is_gone =
      loss.has_value() || options_.on_lost == OnLost::kWarn ||
      (!cause.has_value() && TimeLeft() <= absl::ZeroDuration());
  streams_->Say(absl::StrCat(
      is_gone ? "lost " : "about to lose ", Escape(options_.key), ": ",
      cause.has_value() ? Escape(cause->text)
                        : "no agent confirmed the lock in time",
      "; ", action));
}

}  // namespace cachalot::tools
