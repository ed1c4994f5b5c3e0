#include "engine/jobs/job_tenure.h"

#include <algorithm>
#include <utility>
#include <vector>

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

void TraceUnstarted(const JobTenure::Context& context, absl::Time tick,
                    uint32_t attempt, uint64_t count = 1) {
  context.port.Trace(
      context.job.name,
      absl::StrCat(
          NameRun(tick, attempt),
          count > 1 ? absl::StrCat(" (with ", count - 1, " more)") : "",
          " did not start here, and is dropped unless the next runner starts "
          "it"));
}

}  // namespace

JobTenure::JobTenure(const Context& context, const std::string& host,
                     const Answer& grant, absl::Time loaded_at)
    : key_(kCronPrefix + context.job.name),
      lease_(context.now, key_, grant),
      plan_(context.job.schedule, context.job.policy.missed,
            grant.values.empty() ? "" : grant.values.front()),
      inherited_record_(plan_.last()),
      loaded_at_(loaded_at),
      status_(context.job.name, grant.token, host),
      began_(context.now.fast),
      claim_late_at_(began_ - kLateMemory),
      has_changed_schedule_(plan_.is_of_other_schedule()) {
  if (has_changed_schedule_)
    plan_.NoteChange(plan_.DateChange(loaded_at, context.now.wall));
  Describe(context);
}

// A record that is being written counts, and so does the run that follows it.
void JobTenure::Reconfigure(const Context& context) {
  const JobOptions& job = context.job;
  plan_.Reconfigure(job.schedule, job.policy.missed, context.now.wall);
  loaded_at_ = context.now.wall;
  status_.DescribeCommand(job.command);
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
  FollowPredecessor(context);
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
  if (request_ != RequestId())
    CHECK(state_ == State::kConfirming || state_ == State::kRecording) << key_;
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
  if (state_ == State::kRecording && due_ <= now) WriteRecord(context);
  return false;
}

// --- Choosing a run ----------------------------------------------------------

void JobTenure::FollowPredecessor(const Context& context) {
  const auto& [now, job, port] = context;
  const std::optional<StatusKeeper::Predecessor> former =
      status_.TakePredecessor();
  if (!former.has_value()) return;
  std::optional<absl::Time> next = former->next_tick;
  if (plan_.is_of_other_schedule()) {
    if (!plan_.Identify(former->schedule, former->note) && next.has_value()) {
      plan_.ContinueAt(*next - job.delay());
      if (*next > inherited_record_ && *next <= now.wall &&
          *next < plan_.next())
        status_.Drop({*next, *next, 1}, JobDrop::kChanged, port);
    }
    if (state_ == State::kConfirming) Enter(State::kIdle);
    return Describe(context);
  }
  if (next.has_value()) *next -= job.delay();
  if (!next.has_value() || *next < absl::UnixEpoch() ||
      former->schedule != job.schedule.text() ||
      inherited_record_ > now.wall + kClockErrorMax) {
    return;
  }
  const absl::Time reported = *next - absl::Nanoseconds(1);
  // With another delay, the predecessor's next tick is none of this runner's.
  const JobDrop unreported = plan_.Between(reported, inherited_record_);
  if (unreported.first == *next)
    status_.Drop(unreported, JobDrop::kUnreported, port);
  // Skipping writes no record, and must not be counted again.
  const std::vector<JobDrop>& drops = status_.status().drops;
  if (plan_.MaySkip(now.wall - job.delay()) && !drops.empty() &&
      drops[0].attempt == 1 && drops[0].last < now.wall) {
    plan_.SkipTo(drops[0].last);
  }
}

// The status may have a retry, the former schedule, or ticks that were skipped.
FastInstant JobTenure::StatusAwaitedUntil(const Context& context) const {
  const auto& [now, job, port] = context;
  if (status_.has_inherited() || status_.is_denied()) return began_;
  if (plan_.is_of_other_schedule()) return began_ + kChangeDelayMax;
  return job.policy.retries > 0 || plan_.MaySkip(now.wall - job.delay())
             ? began_ + kFirstDelayMax
             : began_;
}

bool JobTenure::StepIdle(const Context& context) {
  const auto& [now, job, port] = context;
  if (has_clock_stepped_) {
    Resign(context, "the clock of this host was set");
    return true;
  }
  due_ = std::max(not_before_, StatusAwaitedUntil(context));
  if (due_ > now.fast) return false;
  const std::optional<absl::Time> restart = plan_.FindRestart(now.wall);
  run_ = restart.has_value() ? std::nullopt : FindDueRun(context);
  if (restart.has_value() || run_.has_value()) {
    restart_ = restart.value_or(now.wall);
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
    next = std::min(next, plan_.next() + job.delay());
  due_ = now.fast + (next - now.wall);
  if (plan_.last() <= now.wall + kClockErrorMax) return false;
  // This clock may be the wrong one, so a standby gets its turn.
  due_ = std::min(due_, began_ + job.policy.ttl);
  if (due_ > now.fast) return false;
  const absl::Time last =
      absl::FromUnixSeconds(absl::ToUnixSeconds(plan_.last()));
  End(context, {.warning = absl::StrCat(
                    "warning: the last tick of ", key_, " is ", InWords(last),
                    ", which is ahead of this host's clock; no earlier tick "
                    "runs, so check the clocks")});
  return true;
}

std::optional<JobRun> JobTenure::FindDueRun(const Context& context) {
  const auto& [now, job, port] = context;
  const JobStatus& status = status_.status();
  const std::optional<absl::Time> retry_at = FindRetryTime(context);
  if (!HoldsBackTicks(job, retry_at)) {
    const absl::Time last = plan_.last();
    if (const auto tick = plan_.FindDue(now.wall - job.delay()))
      return JobRun{.tick = *tick};
    DropMissed(context, plan_.Between(last, plan_.last()));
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
  if (status.retry->record != plan_.record() ||
      status.last()->attempt > policy.retries ||
      status.retired_at.has_value() || status_.is_denied()) {
    status_.DropRetry(
        status.retired_at.has_value() ? JobDrop::kRetired : JobDrop::kChanged,
        context.port);
    return std::nullopt;
  }
  // The clock that has planned it may have been far ahead.
  const absl::Time now = context.now.wall;
  const absl::Time due = status.retry->due;
  return due > now + policy.retry_delay + kClockErrorMax ? now : due;
}

void JobTenure::DropMissed(const Context& context, const JobDrop& ticks) {
  const JobRun* const last = status_.status().last();
  const absl::Time busy_until =
      last != nullptr && last->duration.has_value()
          ? last->start + *last->duration - context.job.delay()
          : absl::InfinitePast();
  if (ticks.count == 0 || busy_until < ticks.first)
    return status_.Drop(ticks, JobDrop::kMissed, context.port);
  JobDrop during = ticks;
  JobDrop after = plan_.Between(busy_until, ticks.last);
  // Across an edit, `ticks` were counted by another schedule.
  after.count = std::min(after.count, ticks.count - 1);
  if (after.count > 0) {
    during.count -= after.count;
    during.last = std::max(ticks.first, context.job.schedule.UpTo(busy_until));
  }
  status_.Drop(during, JobDrop::kOverlap, context.port);
  status_.Drop(after, JobDrop::kMissed, context.port);
}

void JobTenure::Describe(const Context& context) {
  const JobOptions& job = context.job;
  const std::optional<absl::Time> restart = plan_.FindRestart(context.now.wall);
  status_.Describe(
      job, (restart.has_value() ? job.schedule.After(*restart) : plan_.next()) +
               job.delay());
}

// --- Recording and claiming it -----------------------------------------------

bool JobTenure::OnAnswer(const Context& context, RequestId request,
                         const Answer& answer) {
  if (request != request_) {
    return lease_.OnAnswer(request, answer) ||
           status_.OnAnswer(context.now, request, answer,
                            lease_.AllowsStart(context.now.fast), context.port);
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
  passed_ = plan_.Between(plan_.last(), run_.has_value()
                                            ? run_->tick - absl::Nanoseconds(1)
                                            : restart_);
  if (!run_.has_value()) ReportRestart(context);
  const std::string former_record = plan_.record();
  plan_.Record(run_.has_value() ? run_->tick : restart_);
  if (!run_.has_value()) status_.MoveRetry(former_record, plan_.record());
  WriteRecord(context);
}

// No record tells whether such a tick has run, or was in force.
void JobTenure::ReportRestart(const Context& context) const {
  const auto& [now, job, port] = context;
  const absl::Time tick = job.schedule.UpTo(restart_);
  const bool is_recorded = tick <= plan_.last() && plan_.last() <= restart_;
  if (is_recorded || tick + job.delay() <= loaded_at_) return;
  port.Trace(job.name,
             absl::StrCat(NameRun(tick, 1),
                          " is skipped unless it has run already: the ticks of "
                          "a new job or schedule count from its first record"));
}

void JobTenure::WriteRecord(const Context& context) {
  Enter(State::kRecording);
  request_ = context.port.Submit(
      context.job.name,
      SetValueRequest{key_, lease_.token(), plan_.record(), /*stays=*/true});
}

void JobTenure::OnRecorded(const Context& context, const Answer& answer) {
  if (answer.outcome == Outcome::kNotHeld) return lease_.NoteLost();
  if (answer.outcome == Outcome::kOk) {
    stuck_at_ = FastInstant::Never();
    if (run_.has_value() && context.job.policy.missed != MissedTicks::kRunAll) {
      DropMissed(context, passed_);
    } else {
      status_.Drop(passed_, JobDrop::kChanged, context.port);
    }
    if (run_.has_value()) return Claim(context);
    Describe(context);
    return Enter(State::kIdle);
  }
  due_ = context.now.fast + kRecordFailurePause;
  if (answer.outcome != Outcome::kBusy) return;
  due_ = context.now.fast + context.job.policy.ttl / 3;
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
        std::max(plan_.next() + job.delay() - now.wall, kFirstDelayMax));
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
  const JobStatus& status = status_.status();
  status_.EndClaim(/*starts=*/false);
  if (IsTick(*run_)) {
    const absl::Time resumed_at = status.retired_at.has_value()
                                      ? now.wall
                                      : status.resumed_at.value_or(now.wall);
    plan_.SkipTo(std::min(resumed_at, now.wall) - job.delay());
    status_.Drop(plan_.Between(run_->tick - absl::Nanoseconds(1), plan_.last()),
                 JobDrop::kRetired, port);
  } else if (run_->attempt > 1 && plan_.next() + job.delay() <= now.wall) {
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
    retry = {now.wall + job.policy.retry_delay, plan_.record()};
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
  if (state_ != State::kRunning) return;
  Enter(State::kIdle);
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
    status_.Drop({run_->tick, run_->tick, 1}, JobDrop::kStopped, context.port);
  } else if (state_ == State::kClaiming || state_ == State::kRecording) {
    TraceUnstarted(context, run_->tick, 1);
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
  if (status.retry.has_value())
    TraceUnstarted(context, status.last()->tick, status.last()->attempt + 1);
  if (ending_.successor.empty()) {
    const JobDrop due =
        plan_.Between(plan_.last(), context.now.wall - context.job.delay());
    if (due.count > 0 && !status.retired_at.has_value())
      TraceUnstarted(context, due.first, 1, due.count);
  }
  status_.Close(context.port);
  Enter(State::kOver);
  return true;
}

}  // namespace cachalot
