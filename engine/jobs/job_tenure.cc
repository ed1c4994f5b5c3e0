#include "engine/jobs/job_tenure.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/jobs/host_choice.h"
#include "engine/types/backup.h"

namespace cachalot {
namespace {

constexpr absl::Duration kRecordFailurePause = absl::Milliseconds(100);
constexpr absl::Duration kPauseAfterLoss = absl::Seconds(1);
// How long the status may delay a tick: once, and again within kLateMemory.
constexpr absl::Duration kFirstDelayMax = absl::Seconds(1);
constexpr absl::Duration kFurtherDelayMax = absl::Milliseconds(50);
constexpr absl::Duration kLateMemory = absl::Seconds(10);
// How long it may delay the first tick after a change of the schedule.
constexpr absl::Duration kChangeDelayMax = absl::Seconds(5);
// How long it may delay the release of the lock.
constexpr absl::Duration kLastWriteMax = absl::Seconds(1);

bool IsTick(const JobRun& run) { return !run.is_triggered && run.attempt == 1; }

// A later tick replaces a retry, unless each tick matters.
bool HoldsBackTicks(const JobOptions& job,
                    const std::optional<absl::Time>& retry_at) {
  return retry_at.has_value() && job.policy.missed == MissedTicks::kRunAll;
}

std::string InWords(absl::Time time) {
  return absl::FormatTime(time, absl::UTCTimeZone());
}

void Say(const JobTenure::Context& context, const auto&... words) {
  context.port.out().messages.push_back(
      {context.job.name, absl::StrCat(words...)});
}

}  // namespace

JobTenure::JobTenure(const Context& context, const std::string& host,
                     const Answer& grant, const JobLoad& load)
    : key_(kCronPrefix + context.job.name),
      lease_(context.now, key_, grant),
      status_(context.job.name, grant.token, host),
      ledger_(ForLedger(context),
              grant.values.empty() ? "" : grant.values.front(), load),
      began_(context.now.fast),
      claim_late_at_(began_ - kLateMemory),
      has_changed_schedule_(plan().is_of_other_schedule()) {
  Describe(context);
}

// A record that is being written counts, and so does the run that follows it.
void JobTenure::Reconfigure(const Context& context) {
  ledger_.Reconfigure(ForLedger(context));
  status_.DescribeCommand(context.job.command);
  // The run may be long, and a successor continues at the reported tick.
  if (state_ == State::kRunning) Describe(context);
  if (state_ == State::kConfirming) Enter(State::kIdle);
  // The leftovers that a stop waits for may never end.
  if (state_ == State::kEnding && ending_.is_stop && is_lock_in_use_)
    Enter(State::kIdle);
}

void JobTenure::Enter(State state, FastInstant due) {
  state_ = state;
  due_ = due;
  request_ = RequestId();
}

void JobTenure::Advance(const Context& context) {
  while (Step(context)) {
  }
  if (state_ == State::kOver) return;
  lease_.Advance(context.now, context.job.name,
                 (is_running() ? run_policy_ : context.job.policy).ttl,
                 is_lock_in_use_ || state_ != State::kIdle, context.port);
  status_.Advance(context.now.fast, context.port);
}

FastInstant JobTenure::NextDeadline() const {
  return std::min({due_, stuck_at_, lease_.NextDeadline(),
                   status_.NextDeadline(), CutOffAt()});
}

// When a stop gives up a run that is about to start. Only the answer to a
// record tells whether its tick is dropped or left to a successor.
FastInstant JobTenure::CutOffAt() const {
  const FastInstant by = stop_by_.value_or(FastInstant::Never());
  if (state_ == State::kRecording && by != FastInstant::Never())
    return by + kLastWriteMax;
  return state_ == State::kClaiming ? by : FastInstant::Never();
}

void JobTenure::CheckInvariants() const {
  if (state_ == State::kRunning) CHECK(is_running()) << key_;
  if (is_running()) CHECK(state_ >= State::kRunning) << key_;
  if (state_ == State::kClaiming || is_running())
    CHECK(run_.has_value()) << key_;
  if (state_ == State::kOver) CHECK(!is_lock_in_use_) << key_;
  const bool may_record =
      state_ == State::kRecording || state_ == State::kRunning;
  if (request_ != RequestId())
    CHECK(state_ == State::kConfirming || may_record) << key_;
  if (ledger_.has_open_move())
    CHECK(may_record || state_ >= State::kEnding) << key_;
}

bool JobTenure::Step(const Context& context) {
  const FastInstant now = context.now.fast;
  if (state_ == State::kOver) return false;
  if (state_ == State::kEnding) return StepEnding(context);
  // A process that was stopped may get here before the notice of its loss. It
  // is able to work, so it must not resign (README.md, J5).
  if (stuck_at_ <= now) lease_.CheckValidity(now);
  if (lease_.must_end()) {
    // The driver reports the loss of a lock that is in use.
    if (!is_lock_in_use_ && !is_running())
      Say(context, "lost ", key_, ": ", lease_.DescribeEnd());
    End(context, {.pause = kPauseAfterLoss});
    return true;
  }
  if (state_ == State::kRunning) {
    GuardRun(context);
    PassTicksOfRun(context);
    return false;
  }
  // A tick that is being recorded would be lost, so it counts as running.
  if (stop_by_.has_value() &&
      (state_ < State::kRecording || CutOffAt() <= now)) {
    End(context, {.is_stop = true});
    return true;
  }
  if (stuck_at_ <= now) {
    Resign(context, absl::StrCat("no tick can be recorded",
                                 obstacle_.empty() ? "" : ": ", obstacle_));
    return true;
  }
  if (state_ == State::kIdle) return StepIdle(context);
  if (state_ == State::kClaiming) return StepClaiming(context);
  if (state_ == State::kRecording && due_ <= now) {
    Enter(State::kRecording);
    WriteRecord(context);
  }
  return false;
}

// --- Choosing a run ----------------------------------------------------------

void JobTenure::FollowPredecessor(const Context& context, JobStatus& stored) {
  if (!ledger_.Inherit(ForLedger(context), stored)) return;
  if (state_ == State::kConfirming) Enter(State::kIdle);
  Describe(context);
}

// The status may have a retry, the former schedule, or ticks that 0.12.0 has
// skipped.
FastInstant JobTenure::StatusAwaitedUntil(const Context& context) const {
  const auto& [now, job, port] = context;
  if (status_.has_inherited() || status_.is_denied()) return began_;
  if (plan().is_of_other_schedule()) return began_ + kChangeDelayMax;
  return job.policy.retries > 0 || plan().MaySkip(now.wall - job.delay())
             ? began_ + kFirstDelayMax
             : began_;
}

bool JobTenure::StepIdle(const Context& context) {
  const auto& [now, job, port] = context;
  if (has_clock_stepped_) {
    Resign(context, "the clock of this host was set");
    return true;
  }
  if (now.trust == JobTime::Trust::kUnchecked) {
    stuck_at_ = std::min(stuck_at_, now.fast + job.policy.ttl);
    due_ = FastInstant::Never();
    return false;
  }
  due_ = std::max(not_before_, StatusAwaitedUntil(context));
  if (due_ > now.fast) return false;
  const std::optional<TickLedger::Move> pass =
      ledger_.FindPass(ForLedger(context), /*is_running=*/false);
  run_ = pass.has_value() ? std::nullopt : FindDueRun(context);
  if (pass.has_value() || run_.has_value()) {
    pass_ = pass.value_or(TickLedger::Move());
    stuck_at_ = std::min(stuck_at_, now.fast + job.policy.ttl);
    Enter(State::kConfirming);
    request_ = port.Submit(job.name, GetRequest{.key = key_});
    return true;
  }
  stuck_at_ = FastInstant::Never();
  Describe(context);
  may_hand_over_ |= status_.has_inherited() && !has_changed_schedule_;
  const std::optional<absl::Time> retry_at = FindRetryTime(context);
  absl::Time next = retry_at.value_or(absl::InfiniteFuture());
  if (!HoldsBackTicks(job, retry_at))
    next = std::min(next, plan().next() + job.delay());
  due_ = now.fast + (next - now.wall);
  const bool is_disputed = now.trust == JobTime::Trust::kDisputed;
  if (plan().last() <= now.wall + kClockErrorMax && !is_disputed) return false;
  // This clock may be the wrong one, so a standby gets its turn.
  due_ = std::min(due_, began_ + job.policy.ttl);
  if (due_ > now.fast) return false;
  if (plan().last() <= now.wall + kClockErrorMax) {
    End(context, {});
    return true;
  }
  const absl::Time last =
      absl::FromUnixSeconds(absl::ToUnixSeconds(plan().last()));
  End(context,
      {.warning = absl::StrCat(
           "warning: the last tick of ", key_, " is ", InWords(last),
           ", which is in the future; no earlier tick runs, because it "
           "may have run already, so check the clocks")});
  return true;
}

std::optional<JobRun> JobTenure::FindDueRun(const Context& context) {
  const auto& [now, job, port] = context;
  const JobStatus& status = status_.status();
  const std::optional<absl::Time> retry_at = FindRetryTime(context);
  if (!HoldsBackTicks(job, retry_at)) {
    if (const auto tick = plan().FindDue(now.wall - job.delay()))
      return JobRun{.tick = *tick};
  }
  if (retry_at.has_value() && *retry_at <= now.wall) {
    const JobRun& failed = *status.last();
    return JobRun{.tick = failed.tick,
                  .is_triggered = failed.is_triggered,
                  .attempt = failed.attempt + 1};
  }
  if (!status.triggered_at.has_value() || status.retired_at.has_value() ||
      status_.is_denied()) {
    return std::nullopt;
  }
  return JobRun{.tick = absl::FromUnixMillis(absl::ToUnixMillis(now.wall)),
                .is_triggered = true};
}

std::optional<absl::Time> JobTenure::FindRetryTime(const Context& context) {
  const JobStatus& status = status_.status();
  if (!status.retry.has_value()) return std::nullopt;
  const JobPolicy& policy = context.job.policy;
  if (status.retry->record != plan().record() ||
      status.last()->attempt > policy.retries ||
      status.retired_at.has_value() || status_.is_denied()) {
    status_.DropRetry(
        status.retired_at.has_value() ? JobDrop::kRetired : JobDrop::kChanged,
        context.port);
    return std::nullopt;
  }
  if (ledger_.WasDisabledAt(status.retry->due)) {
    status_.DropRetry(JobDrop::kDisabled, context.port);
    return std::nullopt;
  }
  // The clock that has planned it may have been far ahead.
  const absl::Time now = context.now.wall;
  const absl::Time due = status.retry->due;
  return due > now + policy.retry_delay + kClockErrorMax ? now : due;
}

void JobTenure::Describe(const Context& context) {
  const JobOptions& job = context.job;
  const std::optional<absl::Time> restart = ledger_.FindRestart(context.now);
  absl::Time next =
      (restart.has_value() ? job.schedule.After(*restart) : plan().next()) +
      job.delay();
  // The ticks that a run has outlasted stay overdue, which raises an alert.
  const JobStatus& status = status_.status();
  if (is_running() && status.schedule == job.schedule.text() &&
      status.zone == job.schedule.zone_name())
    next = std::min(next, status.next_tick.value_or(next));
  status_.Describe(job, next);
}

// --- Recording and claiming it -----------------------------------------------

bool JobTenure::OnAnswer(const Context& context, RequestId request,
                         const Answer& answer) {
  if (request != request_) {
    return lease_.OnAnswer(request, answer) ||
           status_.OnAnswer(
               context.now, request, answer,
               lease_.AllowsStart(context.now.fast), context.port,
               [&](JobStatus& stored) { FollowPredecessor(context, stored); });
  }
  request_ = RequestId();
  if (answer.outcome != Outcome::kOk) obstacle_ = answer.text;
  if (state_ == State::kConfirming) {
    OnConfirmed(context, answer);
  } else {
    OnRecorded(context, answer);
  }
  return true;
}

// A record that is sent without a quorum may commit after the lock is lost, and
// then its tick never runs. So a read comes first.
void JobTenure::OnConfirmed(const Context& context, const Answer& lock) {
  if (lock.outcome != Outcome::kOk) {
    not_before_ = context.now.fast + kRecordFailurePause;
    return Enter(State::kIdle);
  }
  if (lock.locks.empty() || lock.locks.front().token != lease_.token())
    return lease_.NoteLost();
  if (has_clock_stepped_) return Enter(State::kIdle);
  if (run_.has_value() && may_hand_over_ && status_.has_inherited()) {
    const JobStatus& status = status_.status();
    const JobRun* const last = status.last();
    const bool has_failed_here =
        last != nullptr && last->exit_code != 0 && last->host == status.host;
    std::string successor =
        ChooseSuccessor(context.job, *run_, has_failed_here, lock);
    if (!successor.empty()) return End(context, {std::move(successor)});
  }
  if (run_.has_value() && !IsTick(*run_)) return Claim(context);
  ledger_.Begin(ForLedger(context),
                run_.has_value()
                    ? TickLedger::Move{.to = run_->tick, .starts = true}
                    : pass_);
  Enter(State::kRecording);
  WriteRecord(context);
}

void JobTenure::WriteRecord(const Context& context) {
  request_ = context.port.Submit(
      context.job.name,
      SetValueRequest{key_, lease_.token(), plan().record(), /*stays=*/true});
}

void JobTenure::OnRecorded(const Context& context, const Answer& answer) {
  if (answer.outcome == Outcome::kNotHeld) return lease_.NoteLost();
  if (answer.outcome == Outcome::kOk) {
    not_before_ = FastInstant();
    stuck_at_ = FastInstant::Never();
    ledger_.Commit(ForLedger(context));
    if (state_ == State::kRunning) return;
    if (run_.has_value()) return Claim(context);
    Describe(context);
    return Enter(State::kIdle);
  }
  const bool is_full = answer.outcome == Outcome::kBusy;
  due_ = not_before_ = context.now.fast + (is_full ? context.job.policy.ttl / 3
                                                   : kRecordFailurePause);
  if (!is_full) return;
  context.port.out().messages.push_back(
      {context.job.name,
       absl::StrCat("cannot record a tick in ", key_, ": ", answer.text),
       answer});
}

void JobTenure::Claim(const Context& context) {
  const auto& [now, job, port] = context;
  stuck_at_ = FastInstant::Never();
  run_->start = now.wall;
  run_->host = status_.status().host;
  Describe(context);
  status_.BeginClaim(*run_, run_->tick + job.delay());
  absl::Duration patience = job.policy.ttl;
  if (IsTick(*run_)) {
    patience = status_.is_denied()                       ? absl::ZeroDuration()
               : now.fast - claim_late_at_ < kLateMemory ? kFurtherDelayMax
                                                         : kFirstDelayMax;
  } else if (job.policy.missed != MissedTicks::kRunAll) {
    // It must not hold up a tick.
    patience = std::min(
        patience,
        std::max(plan().next() + job.delay() - now.wall, kFirstDelayMax));
  }
  claim_ends_at_ = now.fast + patience;
  Enter(State::kClaiming, claim_ends_at_);
}

// The record keeps a tick from starting twice. For a trigger or a retry only
// the claim does (README.md, J3).
bool JobTenure::StepClaiming(const Context& context) {
  using enum StatusKeeper::Claim;
  const auto& [now, job, port] = context;
  const StatusKeeper::Claim claim = status_.claim();
  const bool is_late = claim == kPending || claim == kWriting;
  if (is_late && claim_ends_at_ > now.fast) return false;
  if (claim == kForbidden ||
      (is_late && (!IsTick(*run_) || status_.Forbids(now.wall)))) {
    AbandonClaim(context);
    return true;
  }
  if (!lease_.AllowsStart(now.fast)) {
    due_ = FastInstant::Never();  // a renewal or the loss of the lock ends this
    return false;
  }
  if (is_late && now.fast - claim_late_at_ >= kLateMemory)
    claim_late_at_ = now.fast;
  Start(context);
  return true;
}

void JobTenure::AbandonClaim(const Context& context) {
  const auto& [now, job, port] = context;
  status_.EndClaim(/*starts=*/false);
  if (IsTick(*run_)) {
    ledger_.DropRetired(ForLedger(context), run_->tick);
  } else if (run_->attempt > 1 && plan().next() + job.delay() <= now.wall) {
    // Ticks must not depend on the status.
    status_.DropRetry(JobDrop::kReplaced, port);
  }
  Enter(State::kIdle);
}

// --- Running -----------------------------------------------------------------

void JobTenure::Start(const Context& context) {
  if (run_->attempt == 1) status_.DropRetry(JobDrop::kReplaced, context.port);
  status_.EndClaim(/*starts=*/true);
  context.port.Trace(
      context.job.name,
      absl::StrCat(NameRun(run_->tick, run_->attempt), " started on ",
                   run_->host, run_->is_triggered ? " by a trigger" : ""));
  run_policy_ = context.job.policy;
  phase_ = RunPhase::kActive;
  is_lock_in_use_ = may_hand_over_ = true;
  has_changed_schedule_ = false;
  started_at_ = context.now.fast;
  context.port.out().starts.push_back(
      {context.job.name, lease_.token(), run_->tick, run_->attempt,
       run_->is_triggered, run_policy_.time_limit});
  Enter(State::kRunning);
}

void JobTenure::GuardRun(const Context& context) {
  due_ = FastInstant::Never();
  const auto end_at = [&](FastInstant at, RunPhase phase,
                          EndProcesses::Cause cause) {
    if (phase_ >= phase) return;
    if (at <= context.now.fast) {
      phase_ = phase;
      context.port.out().ends.push_back({context.job.name, cause});
    } else {
      due_ = std::min(due_, at);
    }
  };
  const absl::Duration limit = run_policy_.time_limit;
  if (limit > absl::ZeroDuration())
    end_at(started_at_ + limit, RunPhase::kTimedOut,
           EndProcesses::Cause::kTimeLimit);
  if (stop_by_.has_value())
    end_at(*stop_by_, RunPhase::kShutDown, EndProcesses::Cause::kShutdown);
}

// A runner that is stopping leaves the ticks to the next one, which may have
// another schedule. A clock that has been set must not move the record (J4).
void JobTenure::PassTicksOfRun(const Context& context) {
  const auto& [now, job, port] = context;
  if (request_ != RequestId() || !lease_.AllowsStart(now.fast)) return;
  if (!ledger_.has_open_move()) {
    if (stop_by_.has_value() || has_clock_stepped_) return;
    const std::optional<TickLedger::Move> pass =
        ledger_.FindPass(ForLedger(context), /*is_running=*/true);
    if (!pass.has_value()) {
      const absl::Time wall = now.wall - job.delay();
      const absl::Time next =
          plan().next() > wall ? plan().next() : plan().NextExpiry();
      if (next > wall) due_ = std::min(due_, now.fast + (next - wall));
      return;
    }
    ledger_.Begin(ForLedger(context), *pass);
  }
  if (not_before_ <= now.fast) return WriteRecord(context);
  due_ = std::min(due_, not_before_);
}

void JobTenure::OnRunEnded(const Context& context, int exit_code, RunEnd end) {
  const auto& [now, job, port] = context;
  if (!is_running()) return;
  const RunPhase phase = std::exchange(phase_, RunPhase::kNone);
  // A run may have succeeded in time while this process was paused. For one
  // that the order has reached, the driver reports a failure.
  const bool is_timed_out = phase == RunPhase::kTimedOut && exit_code != 0;
  const bool is_interrupted = exit_code == JobRun::kInterrupted;
  if (is_timed_out && !is_interrupted) exit_code = JobRun::kTimedOut;
  // A run that has lost its lock may have been revoked on purpose. After a
  // signal, the code may be that of a shell whose program has succeeded.
  const bool is_cut_short =
      end == RunEnd::kInterrupted || phase == RunPhase::kShutDown;
  std::optional<JobRetry> retry;
  if (exit_code != 0 && !is_interrupted && !is_cut_short &&
      state_ == State::kRunning && run_->attempt <= job.policy.retries) {
    retry = {now.wall + job.policy.retry_delay, plan().record()};
  }
  if (exit_code != 0 && !is_interrupted) {
    Say(context, "tick ", InWords(run_->tick),
        is_timed_out
            ? ": the run has reached its time limit"
            : absl::StrCat(": the command exited with code ", exit_code),
        retry.has_value()
            ? absl::StrCat("; retry ", run_->attempt, " of ",
                           job.policy.retries, " follows in ",
                           absl::FormatDuration(job.policy.retry_delay))
            : "",
        is_cut_short ? "; the runner had interrupted it" : "");
  } else {
    port.Trace(
        job.name,
        absl::StrCat(NameRun(run_->tick, run_->attempt),
                     is_interrupted ? " was interrupted" : " succeeded",
                     " after ",
                     absl::FormatDuration(absl::Trunc(now.fast - started_at_,
                                                      absl::Milliseconds(1)))));
  }
  status_.EndRun(
      exit_code,
      is_interrupted ? std::nullopt : std::optional(now.fast - started_at_),
      std::move(retry));
  if (IsTick(*run_)) ledger_.NoteRunEnded(ForLedger(context), run_->tick);
  if (state_ != State::kRunning) return;
  if (ledger_.has_open_move()) {
    // The write that began during the run continues.
    run_.reset();
    state_ = State::kRecording;
    due_ = request_ == RequestId() ? not_before_ : FastInstant::Never();
    stuck_at_ = now.fast + job.policy.ttl;
  } else {
    Describe(context);
    Enter(State::kIdle);
  }
  if (end == RunEnd::kNotStarted)
    Resign(context, "the run could not be started");
}

// --- Giving up the lock ------------------------------------------------------

void JobTenure::Resign(const Context& context, absl::string_view why) {
  const absl::Duration pause = context.job.policy.ttl;
  Say(context, why, "; leaving ", key_, " to other hosts for ",
      absl::FormatDuration(pause));
  End(context, {.pause = pause});
}

// A retry stays in the status, and StepEnding() reports it.
void JobTenure::ReportUnstarted(const Context& context) {
  if (!run_.has_value() || run_->attempt > 1) return;
  if (state_ == State::kClaiming && IsTick(*run_)) {
    ledger_.DropStopped(ForLedger(context), run_->tick);
  } else if (state_ == State::kClaiming || state_ == State::kRecording) {
    context.port.Trace(context.job.name, DescribeUnstarted(run_->tick, 1));
  }
}

void JobTenure::End(const Context& context, Ending ending) {
  ReportUnstarted(context);
  if (state_ == State::kClaiming) status_.EndClaim(/*starts=*/false);
  ending_ = std::move(ending);
  stuck_at_ = FastInstant::Never();
  Enter(State::kEnding);
  if (!is_lock_in_use_ || lease_.must_end()) return;
  context.port.out().ends.push_back(
      {context.job.name, stop_by_.has_value()
                             ? EndProcesses::Cause::kExit
                             : EndProcesses::Cause::kHandOver});
}

bool JobTenure::StepEnding(const Context& context) {
  if (is_lock_in_use_) return false;
  const FastInstant now = context.now.fast;
  if (due_ == FastInstant::Never()) due_ = now + kLastWriteMax;
  if (!status_.is_written() && due_ > now) return false;
  // There may be no next runner, or it may not find the retry in the status.
  // Even a chosen successor may be stopping.
  const JobStatus& status = status_.status();
  if (status.retry.has_value()) {
    context.port.Trace(
        context.job.name,
        DescribeUnstarted(status.last()->tick, status.last()->attempt + 1));
  }
  if (ending_.successor.empty()) ledger_.LogDueTicks(ForLedger(context));
  status_.Close(context.port);
  Enter(State::kOver);
  return true;
}

}  // namespace cachalot
