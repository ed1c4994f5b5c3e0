#include "engine/jobs/status_keeper.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/types/backup.h"

namespace cachalot {
namespace {

constexpr absl::Duration kStatusWait = absl::Seconds(5);
constexpr absl::Duration kStatusFailurePause = absl::Milliseconds(250);
// An operator may add the missing rule.
constexpr absl::Duration kStatusDenialPause = absl::Minutes(1);

JobStatus StatusIn(const Answer& answer) {
  return JobStatus::Parse(answer.values.empty() ? "" : answer.values.front());
}

JobDrop RetryOf(const JobRun& failed) {
  return {.first = failed.tick,
          .last = failed.tick,
          .count = 1,
          .attempt = failed.attempt + 1};
}

// `own` may have ends from an earlier tenure of this process. Their write may
// have succeeded without an answer, and other runners may have added later
// ones.
std::vector<ForcedEnd> MergeEnds(const std::vector<ForcedEnd>& own,
                                 std::vector<ForcedEnd> stored) {
  for (auto end = own.rbegin(); end != own.rend(); ++end) {
    if (std::ranges::find(stored, *end) != stored.end()) continue;
    const auto older = std::ranges::find_if(
        stored,
        [&](const ForcedEnd& other) { return other.tick <= end->tick; });
    stored.insert(older, *end);
  }
  stored.resize(std::min(stored.size(), JobStatus::kHistoryMax));
  return stored;
}

}  // namespace

StatusKeeper::StatusKeeper(const std::string& job, FencingToken token,
                           std::string host)
    : job_(job),
      key_(absl::StrCat(kCronPrefix, job, kJobStatusSuffix)),
      own_{.token = token, .host = std::move(host)} {}

// --- The runner's part -------------------------------------------------------

void StatusKeeper::Describe(const JobOptions& job, absl::Time next_tick) {
  const auto set = [this](auto& field, auto value) {
    if (field == value) return;
    field = std::move(value);
    ++version_;
  };
  DescribeCommand(job.command);
  set(own_.schedule, job.schedule.text());
  set(own_.zone, job.schedule.zone_name());
  if (job.schedule.zone() == absl::UTCTimeZone()) {
    set(own_.schedule_note, std::nullopt);
  } else {
    set(own_.schedule_note,
        ScheduleNote{job.schedule.Fingerprint(),
                     job.schedule.zone().At(next_tick - job.delay()).offset});
  }
  set(own_.next_tick, std::optional(next_tick));
  set(own_.alert_after, job.policy.alert_after > absl::ZeroDuration()
                            ? std::optional(job.policy.alert_after)
                            : std::nullopt);
}

void StatusKeeper::DescribeCommand(uint64_t command) {
  if (std::exchange(own_.command, command) != command) ++version_;
}

void StatusKeeper::SetAccountedThrough(absl::Time time) {
  if (std::exchange(own_.accounted_through, time) != time) ++version_;
}

void StatusKeeper::BeginClaim(const JobRun& run, absl::Time due) {
  claim_ = Claim::kPending;
  claimed_ = run;
  claimed_due_ = due;
  ++version_;
}

// The operator's clock may be far ahead, and must not stop the job.
bool StatusKeeper::Forbids(absl::Time now) const {
  const absl::Time resumed_at = own_.resumed_at.value_or(absl::InfinitePast());
  const bool is_tick = !claimed_.is_triggered && claimed_.attempt == 1;
  return own_.retired_at.has_value() ||
         (is_tick && claimed_due_ <= resumed_at &&
          resumed_at <= now + kClockErrorMax);
}

void StatusKeeper::DecideClaim(absl::Time now) {
  const bool lacks_trigger = claim_ == Claim::kPending &&
                             claimed_.is_triggered && claimed_.attempt == 1 &&
                             !own_.triggered_at.has_value();
  if (lacks_trigger || Forbids(now)) {
    claim_ = Claim::kForbidden;
    own_.current.reset();
    return;
  }
  claim_ = Claim::kWriting;
  // A retry is not stored beside a current run, and returns if that does not
  // start.
  own_.current = claimed_;
  // Any run that starts after a trigger satisfies it.
  if (own_.triggered_at.has_value())
    satisfied_trigger_ = std::exchange(own_.triggered_at, std::nullopt);
}

void StatusKeeper::EndClaim(bool starts) {
  const Claim claim = std::exchange(claim_, Claim::kNone);
  if (starts) own_.retry.reset();
  if (claim == (starts ? Claim::kConfirmed : Claim::kForbidden)) return;
  own_.current = starts ? std::optional(claimed_) : std::nullopt;
  if (!starts) satisfied_trigger_.reset();
  ++version_;
}

void StatusKeeper::EndRun(int exit_code, std::optional<absl::Duration> duration,
                          std::optional<JobRetry> retry) {
  own_.EndRun(exit_code, duration);
  own_.retry = std::move(retry);
  ++version_;
}

void StatusKeeper::AddForcedEnd(const ForcedEnd& end) {
  std::vector<ForcedEnd>& ends = own_.forced_ends;
  ends.insert(ends.begin(), end);
  if (ends.size() > JobStatus::kHistoryMax) ends.pop_back();
  ++version_;
}

void StatusKeeper::Drop(JobDrop drop, const char* reason, JobPort& port) {
  if (drop.count == 0) return;
  drop.reason = reason;
  own_.AddDrop(drop);
  ++version_;
  port.Trace(job_, drop.ToString(), drop);
}

void StatusKeeper::DropRetry(const char* reason, JobPort& port) {
  if (!std::exchange(own_.retry, std::nullopt).has_value()) return;
  Drop(RetryOf(own_.history.front()), reason, port);
}

void StatusKeeper::MoveRetry(const std::string& from, const std::string& to) {
  if (!own_.retry.has_value() || own_.retry->record != from) return;
  own_.retry->record = to;
  ++version_;
}

// --- The stored status -------------------------------------------------------

void StatusKeeper::NoteChange(std::optional<absl::string_view> text) {
  is_stale_ |= text != text_;
}

void StatusKeeper::Advance(FastInstant now, JobPort& port) {
  if (NextDeadline() > now) return;
  is_stale_ = false;
  if (written_ == version_) {
    state_ = State::kReading;
    request_ = port.Submit(job_, GetRequest{.key = key_});
  } else {
    state_ = State::kLocking;
    request_ = port.Submit(
        job_,
        AcquireRequest{.key = key_, .ttl = kJobStatusTtl, .wait = kStatusWait});
  }
}

FastInstant StatusKeeper::NextDeadline() const {
  return state_ == State::kIdle && (is_stale_ || written_ != version_)
             ? not_before_
             : FastInstant::Never();
}

bool StatusKeeper::OnAnswer(const JobTime& now, RequestId request,
                            const Answer& answer, bool has_lock, JobPort& port,
                            Inheritor inherit) {
  if (request != request_) return false;
  const State state = std::exchange(state_, State::kIdle);
  if (answer.outcome != Outcome::kOk) {
    Fail(now.fast, answer, port);
  } else if (state == State::kReading) {
    OnRead(StatusIn(answer), port);
  } else if (state == State::kLocking) {
    status_token_ = answer.token;
    OnLocked(now, StatusIn(answer), has_lock, port, inherit);
  } else {
    written_ = writing_;
    is_denied_ = false;
    if (claim_ == Claim::kWriting) claim_ = Claim::kConfirmed;
  }
  if (state_ == State::kIdle) Unlock(port);
  return true;
}

// An operator may have erased the status, or a former runner written it late.
void StatusKeeper::OnRead(JobStatus&& stored, JobPort& port) {
  TakeOrders(stored, port);
  if (stored.ToString() != JobStatus::Parse(own_.ToString()).ToString())
    ++version_;
}

void StatusKeeper::OnLocked(const JobTime& now, JobStatus&& stored,
                            bool has_lock, JobPort& port, Inheritor inherit) {
  // A successor has the job. But a runner that has just got the job's lock is
  // the latest, whatever a restore or a person has stored.
  if (stored.token > own_.token && (!has_lock || written_ != 0)) {
    not_before_ = now.fast + kStatusFailurePause;
    return;
  }
  if (!std::exchange(has_inherited_, true)) {
    inherit(stored);
    Inherit(stored, port);
  }
  TakeOrders(stored, port);
  if (claim_ == Claim::kPending || claim_ == Claim::kWriting)
    DecideClaim(now.wall);
  state_ = State::kWriting;
  writing_ = version_;
  text_ = own_.ToString();
  request_ = port.Submit(
      job_, SetValueRequest{key_, status_token_, text_, /*stays=*/true});
}

void StatusKeeper::Inherit(JobStatus stored, JobPort& port) {
  if (stored.current.has_value()) {
    const JobRun& run = *stored.current;
    port.Trace(job_, absl::StrCat(NameRun(run.tick, run.attempt),
                                  " was interrupted on ", run.host,
                                  ", or its result was not stored"));
    stored.EndRun(JobRun::kInterrupted, std::nullopt);
  }
  own_.dropped += stored.dropped;
  own_.drops.append_range(stored.drops);
  own_.drops.resize(std::min(own_.drops.size(), JobStatus::kHistoryMax));
  if (own_.runs == 0 && !own_.current.has_value()) {
    own_.retry = stored.retry;
  } else if (stored.retry.has_value()) {
    Drop(RetryOf(stored.history.front()), JobDrop::kReplaced, port);
  }
  own_.runs += stored.runs;
  own_.failures += stored.failures;
  if (!own_.last_success.has_value()) own_.last_success = stored.last_success;
  std::vector<JobRun>& history = own_.history;
  history.append_range(stored.history);
  history.resize(std::min(history.size(), JobStatus::kHistoryMax));
  own_.forced_ends = MergeEnds(own_.forced_ends, std::move(stored.forced_ends));
}

void StatusKeeper::TakeOrders(const JobStatus& stored, JobPort& port) {
  if (stored.retired_at.has_value() && !own_.retired_at.has_value()) {
    port.out().messages.push_back(
        {job_,
         "the job is retired, and does not run until `cachalot jobs resume`"});
  }
  own_.triggered_at = stored.triggered_at == satisfied_trigger_
                          ? std::nullopt
                          : stored.triggered_at;
  own_.retired_at = stored.retired_at;
  own_.resumed_at = stored.resumed_at;
  own_.conflict = stored.conflict;
  own_.unknown_lines = stored.unknown_lines;
}

void StatusKeeper::Fail(FastInstant now, const Answer& answer, JobPort& port) {
  is_stale_ = true;
  const bool is_denial = answer.outcome == Outcome::kInvalid;
  not_before_ = now + (is_denial ? kStatusDenialPause : kStatusFailurePause);
  if (!is_denial || std::exchange(is_denied_, true)) return;
  port.out().messages.push_back(
      {job_, absl::StrCat("the job runs, but `cachalot jobs` cannot show, "
                          "trigger or retire it: ",
                          answer.text)});
}

void StatusKeeper::Unlock(JobPort& port) {
  if (status_token_.IsNone()) return;
  port.Submit(job_, ReleaseRequest{key_, std::exchange(status_token_, {})});
}

void StatusKeeper::Close(JobPort& port) {
  if (state_ == State::kLocking) port.out().withdrawals.push_back(request_);
  Unlock(port);
}

}  // namespace cachalot
