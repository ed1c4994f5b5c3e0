#include "engine/jobs/scheduled_job.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/jobs/tick_plan.h"
#include "engine/types/backup.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

constexpr absl::Duration kAcquireFailurePause = absl::Seconds(2);
constexpr absl::Duration kAcquireDenialPause = absl::Minutes(1);
// Long enough to notice that an agent is silent, and to use another.
constexpr absl::Duration kReleaseWaitMax = absl::Seconds(5);
// A new runner has rewritten the record by the first inspection.
constexpr absl::Duration kFirstInspection = absl::Seconds(2);
constexpr absl::Duration kInspectionInterval = absl::Minutes(1);

// Only a first record lets a later runner count these ticks, so the log may be
// their only trace.
void LogUnrecordedTicks(const JobOptions& job, absl::Time loaded_at,
                        absl::Time now, JobPort& port) {
  const JobDrop due = TickPlan(job.schedule, MissedTicks::kRunAll, "")
                          .Between(loaded_at - job.delay(), now - job.delay());
  if (due.count == 0) return;
  port.Trace(
      job.name,
      absl::StrCat(
          NameRun(due.first, 1),
          due.count > 1 ? absl::StrCat(" (with ", due.count - 1, " more)") : "",
          " did not start here, and may be missing from the history, "
          "because this process has seen no record of the job"));
}

}  // namespace

ScheduledJob::ScheduledJob(const JobTime& now, JobOptions options,
                           std::string host, bool is_added)
    : options_(std::move(options)),
      host_(std::move(host)),
      load_{.loaded_at = now.wall} {
  if (is_added) load_.added_at = now.wall;
  ApplyDefaults();
}

void ScheduledJob::ApplyDefaults() {
  JobPolicy& policy = options_.policy;
  // No agent confirms more, and a standby should wait no longer for a runner
  // that has died. A lease above the limit stays, so that it is refused.
  if (policy.ttl <= limits::TtlMax())
    policy.ttl = std::min(policy.ttl, limits::ValidityMax());
  if (policy.owner.empty() && policy.moves())
    policy.owner = host_.substr(0, limits::kOwnerBytesMax);
}

std::string ScheduledJob::key() const { return kCronPrefix + options_.name; }

void ScheduledJob::Reconfigure(const JobTime& now, JobOptions options,
                               JobPort& port) {
  const std::string owner = options_.policy.owner;
  // The times below are read from the clock as it is after a step.
  CheckClock(now, port);
  const bool is_added = stop_by_.has_value();
  if (is_added) load_.added_at = now.wall;
  if (is_added ||
      options.schedule.Fingerprint() != options_.schedule.Fingerprint())
    load_.loaded_at = now.wall;
  options_ = std::move(options);
  ApplyDefaults();
  stop_by_.reset();
  if (state_ == State::kStandby && options_.policy.owner != owner)
    port.out().withdrawals.push_back(request_);
  if (state_ == State::kStandby)
    due_ = std::min(due_, now.fast + kFirstInspection);
  if (state_ == State::kPaused) due_ = FastInstant();
  if (!tenure_.has_value()) return;
  tenure_->Reconfigure({now, options_, port});
  if (is_added) tenure_->Enable({now, options_, port}, load_.removed_at);
  tenure_->Stop(std::nullopt);
}

void ScheduledJob::Stop(FastInstant by, JobPort& port) {
  stop_by_ = std::min(by, stop_by_.value_or(by));
  if (tenure_.has_value()) tenure_->Stop(stop_by_);
  command_check_.End(options_, port);
  LeaveQueue(port);
}

void ScheduledJob::Remove(const JobTime& now, JobPort& port) {
  CheckClock(now, port);
  if (!stop_by_.has_value()) load_.removed_at = now.wall;
  Stop(FastInstant::Never(), port);
}

void ScheduledJob::LeaveQueue(JobPort& port) {
  if (state_ != State::kStandby) return;
  port.out().withdrawals.push_back(std::exchange(request_, {}));
  state_ = State::kPaused;
  due_ = FastInstant();
}

bool ScheduledJob::OnAnswer(const JobTime& now, RequestId request,
                            const Answer& answer, JobPort& port) {
  if (command_check_.OnAnswer(now, options_, host_, request, answer, port))
    return true;
  if (request == inspection_) {
    OnInspected(now, answer, port);
  } else if (request != request_) {
    return tenure_.has_value() &&
           tenure_->OnAnswer({now, options_, port}, request, answer);
  } else if (state_ == State::kStandby) {
    OnAcquired(now, answer, port);
  } else if (state_ == State::kReleasing) {
    due_ = now.fast;
  }
  return true;
}

void ScheduledJob::OnAcquired(const JobTime& now, const Answer& answer,
                              JobPort& port) {
  if (answer.outcome == Outcome::kOk) {
    state_ = State::kRunner;
    tenure_.emplace(JobTenure::Context{now, options_, port}, host_, answer,
                    load_);
    for (const ForcedEnd& end : unwritten_ends_) tenure_->OnForcedEnd(end);
    return;
  }
  state_ = State::kPaused;
  due_ = now.fast;
  if (answer.outcome == Outcome::kTimedOut ||
      answer.outcome == Outcome::kWithdrawn) {
    return;
  }
  due_ =
      now.fast + (answer.outcome == Outcome::kInvalid ? kAcquireDenialPause
                                                      : kAcquireFailurePause);
  Warn(
      {options_.name,
       absl::StrCat("cannot acquire ", key(), ": ", OutcomeName(answer.outcome),
                    answer.text.empty() ? "" : ": ", answer.text),
       answer},
      port);
}

void ScheduledJob::OnInspected(const JobTime& now, const Answer& lock,
                               JobPort& port) {
  if (state_ != State::kStandby || lock.outcome != Outcome::kOk ||
      lock.values.empty() || lock.locks.empty() ||
      lock.locks.front().token.IsNone()) {
    return;
  }
  // The job has a runner, so a reload has added only a standby.
  load_.added_at.reset();
  const TickPlan plan(options_.schedule, options_.policy.missed,
                      lock.values.front());
  NoteRecord(now, plan.last());
  if (!plan.is_of_other_schedule()) return;
  Warn({options_.name,
        absl::StrCat(
            "warning: the runner of ", key(),
            " has another schedule or time zone than \"",
            options_.schedule.text(),
            "\"; compare with `cachalot jobs`, and correct one of them")},
       port);
}

void ScheduledJob::NoteRecord(const JobTime& now,
                              std::optional<absl::Time> record) {
  if (record.has_value() && *record <= now.wall + kClockErrorMax)
    load_.known_record = record;
}

void ScheduledJob::Warn(JobMessage message, JobPort& port) {
  if (std::exchange(last_warning_, message.text) != message.text)
    port.out().messages.push_back(std::move(message));
}

void ScheduledJob::OnNotice(const NotifyHolder& notice) {
  if (tenure_.has_value()) tenure_->OnNotice(notice);
}

void ScheduledJob::OnStatusChanged(std::optional<absl::string_view> text) {
  if (tenure_.has_value()) tenure_->OnStatusChanged(text);
}

void ScheduledJob::OnRunEnded(const JobTime& now, int exit_code, RunEnd end,
                              JobPort& port) {
  is_running_ = false;
  if (tenure_.has_value())
    tenure_->OnRunEnded({now, options_, port}, exit_code, end);
}

void ScheduledJob::OnForcedEnd(const ForcedEnd& end) {
  if (unwritten_ends_.size() == JobStatus::kHistoryMax)
    unwritten_ends_.erase(unwritten_ends_.begin());
  unwritten_ends_.push_back(end);
  if (tenure_.has_value()) tenure_->OnForcedEnd(end);
}

void ScheduledJob::OnLockUnused() {
  if (tenure_.has_value()) tenure_->OnLockUnused();
}

// A tenure has planned by the former time. And if the cluster reports no
// clocks, the new time may be wrong. So the others get the job for one lease.
void ScheduledJob::CheckClock(const JobTime& now, JobPort& port) {
  const absl::Duration offset =
      now.wall - absl::FromUnixNanos(now.fast.nanoseconds());
  const absl::Duration step =
      offset - std::exchange(clock_offset_, offset).value_or(offset);
  if (absl::AbsDuration(step) <= kClockErrorMax) return;
  stays_out_until_ = now.fast + options_.policy.ttl;
  // A machine may set its clock by years just after it has booted.
  load_.loaded_at += step;
  load_.removed_at += step;
  if (load_.added_at.has_value()) *load_.added_at += step;
  if (tenure_.has_value()) tenure_->OnClockStepped();
  LeaveQueue(port);
}

void ScheduledJob::Advance(const JobTime& now, JobPort& port) {
  CheckClock(now, port);
  const JobPolicy& policy = options_.policy;
  if (tenure_.has_value()) {
    tenure_->Advance({now, options_, port});
    is_running_ = tenure_->is_running();
    if (tenure_->is_status_written()) unwritten_ends_.clear();
    const JobTenure::Ending* const ending = tenure_->ending();
    if (ending == nullptr) return;
    if (!ending->warning.empty()) Warn({options_.name, ending->warning}, port);
    request_ =
        port.Submit(options_.name,
                    ReleaseRequest{key(), tenure_->token(), ending->successor});
    state_ = State::kReleasing;
    due_ = now.fast + kReleaseWaitMax;
    pause_ = ending->pause;
    NoteRecord(now, tenure_->known_record());
    tenure_.reset();
  }
  if (state_ == State::kReleasing && due_ <= now.fast) {
    state_ = State::kPaused;
    due_ = now.fast + pause_;
  }
  if (has_ended() && !load_.known_record.has_value())
    LogUnrecordedTicks(options_, load_.loaded_at, now.wall, port);
  if (NextDeadline() > now.fast) return;
  if (state_ == State::kStandby) {
    inspection_ = port.Submit(options_.name, GetRequest{.key = key()});
    command_check_.Begin(options_, port);
    due_ = now.fast + kInspectionInterval;
    return;
  }
  request_ =
      port.Submit(options_.name, AcquireRequest{.key = key(),
                                                .ttl = policy.ttl,
                                                .wait = limits::WaitMax(),
                                                .owner = policy.owner});
  state_ = State::kStandby;
  due_ = now.fast + kFirstInspection;
}

FastInstant ScheduledJob::NextDeadline() const {
  if (tenure_.has_value()) return tenure_->NextDeadline();
  if (state_ != State::kPaused) return due_;
  if (stop_by_.has_value() || is_running_) return FastInstant::Never();
  return std::max(due_, stays_out_until_);
}

void ScheduledJob::CheckInvariants() const {
  CHECK(tenure_.has_value() == (state_ == State::kRunner)) << options_.name;
  if (tenure_.has_value()) tenure_->CheckInvariants();
}

}  // namespace cachalot
