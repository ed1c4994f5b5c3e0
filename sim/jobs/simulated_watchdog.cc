#include "sim/jobs/simulated_watchdog.h"

#include <algorithm>
#include <optional>

namespace cachalot::sim {

SimulatedWatchdog::SimulatedWatchdog(SimulatedRun* run, const Clock& clock,
                                     const Processes& processes)
    : run_(run),
      clock_(clock),
      processes_(processes),
      now_(run->start),
      lifecycle_(LocalTime(),
                 {.grace = kGrace, .time_limit = run->order.time_limit}),
      second_end_(run->end > run->command_end ? run->end : run->start) {
  if (run->order.time_limit > absl::ZeroDuration()) {
    limit_at_ =
        clock_.When((LocalTime() + run->order.time_limit).nanoseconds());
  }
  if (!run->ends_by_itself) facts_.first_killed_at = run->command_end;
}

FastInstant SimulatedWatchdog::LocalTime() const {
  return FastInstant::FromNanoseconds(clock_.At(now_));
}

RealInstant SimulatedWatchdog::due() const {
  if (lifecycle_.phase() == RunLifecycle::Phase::kGone)
    return RealInstant::Never();
  RealInstant due = std::min(run_->End(), limit_at_);
  if (run_->command_end > now_) due = std::min(due, run_->command_end);
  const FastInstant deadline = lifecycle_.NextDeadline();
  if (deadline != FastInstant::Never())
    due = std::min(due, clock_.When(deadline.nanoseconds()));
  return std::max(due, now_);
}

void SimulatedWatchdog::AdvanceTo(RealInstant now) {
  while (due() <= now) {
    now_ = due();
    Step();
  }
  now_ = now;
}

void SimulatedWatchdog::Step() {
  if (run_->command_end <= now_) {
    lifecycle_.OnExit(LocalTime(), run_->exit_code);
    if (run_->has_daemon) {
      lifecycle_.OnWorkGone(LocalTime());
      lifecycle_.OnOnlyDaemonsLeft();
    }
  }
  if (run_->end <= now_) return lifecycle_.OnNoProcessLeft();
  if (limit_at_ <= now_) {
    limit_at_ = RealInstant::Never();
    NoteOrder(EndCause::kTimeLimit);
  }
  if (run_->valid_until <= now_) {
    run_->is_interrupted |= run_->WorkEnd() > now_;
    lifecycle_.Kill(EndCause::kLockLost);
  }
  SendDueSignals();
}

void SimulatedWatchdog::SendDueSignals() {
  while (const auto signal = lifecycle_.Advance(LocalTime())) {
    const bool kills = signal->number == RunLifecycle::kSigkill;
    RealInstant& sent_at = kills ? facts_.killed_at : facts_.terminated_at;
    sent_at = std::min(sent_at, now_);
    run_->is_signalled = true;
    run_->is_killed |= kills;
    if (run_->command_end > now_) {
      facts_.first_killed_at = RealInstant::Never();
      run_->ends_by_itself = false;
      run_->exit_code = 128 + signal->number;
      run_->command_end = std::min(
          run_->command_end, kills ? now_ : now_ + processes_.first_delay);
    } else if (run_->ends_by_itself && !run_->has_daemon) {
      run_->ends_by_itself = false;
      if (run_->exit_code == 0) run_->exit_code = 128 + RunLifecycle::kSigterm;
    }
    second_end_ =
        std::min(second_end_, kills ? now_ : now_ + processes_.second_delay);
    run_->end = std::max(run_->command_end, second_end_);
  }
}

// --- Orders ------------------------------------------------------------------

void SimulatedWatchdog::Stop(RealInstant now) {
  AdvanceTo(now);
  // Background processes get no signal but that of the scheduler's order.
  const bool is_in_background =
      run_->ends_by_itself && run_->command_end <= now;
  if (run_->CommandEnd() > now && !is_in_background) {
    run_->is_interrupted = true;
    facts_.stopped_at = std::min(facts_.stopped_at, now);
  }
  lifecycle_.Stop(RunLifecycle::kSigterm);
  SendDueSignals();
}

void SimulatedWatchdog::End(RealInstant now, EndCause cause) {
  AdvanceTo(now);
  NoteOrder(cause);
  lifecycle_.End(LocalTime(), cause);
  SendDueSignals();
}

void SimulatedWatchdog::KillForDeadRunner(RealInstant now) {
  AdvanceTo(now);
  facts_.runner_died_at = now;
  lifecycle_.Kill(EndCause::kRunnerDied);
  SendDueSignals();
}

// For the judges, which must not depend on the lifecycle.
void SimulatedWatchdog::NoteOrder(EndCause cause) {
  const bool is_current = run_->CommandEnd() > now_;
  if (is_current) {
    (cause == EndCause::kTimeLimit ? run_->is_timed_out
                                   : run_->is_interrupted) = true;
  }
  if (cause != EndCause::kStop ||
      (is_current && facts_.stopped_at == RealInstant::Never()))
    facts_.ordered_at = std::min(facts_.ordered_at, now_);
}

}  // namespace cachalot::sim
