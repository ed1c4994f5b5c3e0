#include "engine/jobs/run_lifecycle.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/jobs/job_status.h"

namespace cachalot {
namespace {

constexpr int kSignalNumberMax = 64;  // SIGRTMAX

// A shell reports in this way that a signal has killed its program.
constexpr int CodeOfSignal(int signal) { return 128 + signal; }

bool ReportsSignalOrTimeout(int exit_code) {
  return exit_code == JobRun::kTimedOut ||
         (exit_code >= CodeOfSignal(1) &&
          exit_code <= CodeOfSignal(kSignalNumberMax));
}

}  // namespace

RunLifecycle::RunLifecycle(FastInstant now, const Options& options)
    : options_(options) {
  if (options.time_limit > absl::ZeroDuration())
    limit_at_ = now + options.time_limit;
}

// --- What the processes do ---------------------------------------------------

void RunLifecycle::OnExit(FastInstant now, int exit_code) {
  if (exit_code_.has_value()) return;
  exit_code_ = exit_code;
  if (forwarded_ != 0 && exit_code == CodeOfSignal(forwarded_))
    is_interrupted_ = true;
  if (options_.is_only_run) return OnOnlyDaemonsLeft();
  if (ReportsSignalOrTimeout(exit_code) &&
      exit_code != CodeOfSignal(stop_signal_)) {
    Terminate(now, EndCause::kKilled, options_.grace);
  } else if (phase_ == Phase::kStopping && stop_signal_ != kSigterm) {
    // A shell's background commands ignore SIGINT, and nohup's ignore SIGHUP.
    due_ = Signal{kSigterm, EndCause::kStop};
  }
}

void RunLifecycle::OnWorkGone(FastInstant now) {
  if (phase_ == Phase::kStopping)
    Terminate(now, EndCause::kStop, options_.grace);
}

void RunLifecycle::OnOnlyDaemonsLeft() {
  if (!is_in_background()) return;
  phase_ = Phase::kLeftovers;
  is_over_ = true;
}

void RunLifecycle::OnNoProcessLeft() {
  phase_ = Phase::kGone;
  is_over_ = true;
  due_.reset();
}

// --- Orders ------------------------------------------------------------------

void RunLifecycle::Stop(int signal) {
  if (is_in_background()) return;
  NoteOrder(EndCause::kStop);
  if (phase_ > Phase::kStopping) return;
  phase_ = Phase::kStopping;
  stop_signal_ = signal;
  due_ = Signal{signal, EndCause::kStop};
}

void RunLifecycle::End(FastInstant now, EndCause cause,
                       absl::Duration grace_max) {
  NoteOrder(cause);
  // A run that has the signal of the stop may take its time, and leftovers
  // have their own order.
  if (cause == EndCause::kStop && phase_ != Phase::kRunning) return;
  Terminate(now, cause, std::min(options_.grace, grace_max));
}

void RunLifecycle::Kill(EndCause cause) {
  NoteOrder(cause);
  if (phase_ >= Phase::kKilling) return;
  if (cause == EndCause::kRunnerDied && options_.is_only_run) {
    if (!exit_code_.has_value())
      due_ = Signal{kSigkill, cause, /*is_for_first_only=*/true};
    return;
  }
  phase_ = Phase::kKilling;
  due_ = Signal{kSigkill, cause};
}

// An order changes the result only of a run that is not over.
void RunLifecycle::NoteOrder(EndCause cause) {
  if (is_over_) return;
  // The first process has not seen its work end, so its success is void.
  if (is_in_background() && exit_code_ == 0)
    exit_code_ = CodeOfSignal(kSigterm);
  (cause == EndCause::kTimeLimit ? is_timed_out_ : is_interrupted_) = true;
}

void RunLifecycle::Terminate(FastInstant now, EndCause cause,
                             absl::Duration grace) {
  if (phase_ < Phase::kTerminating) {
    phase_ = Phase::kTerminating;
    due_ = Signal{kSigterm, cause};
  }
  if (now + grace >= kill_at_) return;
  kill_at_ = now + grace;
  kill_cause_ = cause;
}

// --- Outputs -----------------------------------------------------------------

std::optional<RunLifecycle::Signal> RunLifecycle::Advance(FastInstant now) {
  if (limit_at_ <= now) {
    limit_at_ = FastInstant::Never();
    End(now, EndCause::kTimeLimit);
  }
  if (phase_ == Phase::kLeftovers && options_.ends_leftovers)
    End(now, EndCause::kRelease);
  if (phase_ == Phase::kTerminating && kill_at_ <= now && !due_.has_value()) {
    phase_ = Phase::kKilling;
    due_ = Signal{kSigkill, kill_cause_};
  }
  if (!due_.has_value()) return std::nullopt;
  if (!reported_cause_.has_value()) {
    reported_cause_ = due_->cause;
    has_signalled_leftovers_ = is_over_;
  }
  has_killed_ |= due_->number == kSigkill;
  return std::exchange(due_, std::nullopt);
}

FastInstant RunLifecycle::NextDeadline() const {
  return phase_ >= Phase::kKilling ? FastInstant::Never()
                                   : std::min(limit_at_, kill_at_);
}

int RunLifecycle::exit_code() const {
  return is_timed_out_ ? JobRun::kTimedOut
                       : exit_code_.value_or(CodeOfSignal(kSigkill));
}

std::optional<ForcedEnd> RunLifecycle::Report(const StartRun& run) const {
  if (!reported_cause_.has_value()) return std::nullopt;
  return ForcedEnd{.tick = run.tick,
                   .attempt = run.attempt,
                   .cause = absl::StrCat(NameCause(*reported_cause_)),
                   .is_of_leftovers = has_signalled_leftovers_,
                   .has_killed = has_killed_};
}

EndCause CauseOf(const EndProcesses& order) {
  switch (order.cause) {
    case EndProcesses::Cause::kTimeLimit:
      return EndCause::kTimeLimit;
    case EndProcesses::Cause::kShutdown:
      return EndCause::kStop;
    case EndProcesses::Cause::kHandOver:
      return EndCause::kHandOver;
    case EndProcesses::Cause::kExit:
      break;
  }
  return EndCause::kRelease;
}

}  // namespace cachalot
