#include "io/recipes/job_runner.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

namespace cachalot {
namespace {

// How often an idle runner looks for orders.
constexpr absl::Duration kPollInterval = absl::Seconds(1);
// How long the status may delay a tick, once and while it keeps failing.
constexpr absl::Duration kFirstDelayMax = absl::Seconds(1);
constexpr absl::Duration kFurtherDelayMax = absl::Milliseconds(50);
// After this time a write gets the longer delay again, which a slow cluster
// needs.
constexpr absl::Duration kFailureMemory = absl::Seconds(10);
// For one access, if no tick is near.
constexpr absl::Duration kStatusPatienceMax = absl::Seconds(5);

// The runner's side of a JobStatus. It keeps its own part of the status, and
// writes all of that each time, so a write that fails is made up for by the
// next one.
class JobReporter {
 public:
  JobReporter(const CronSchedule* schedule, const JobRunner* runner)
      : schedule_(*schedule), runner_(*runner) {
    own_.token = runner_.token;
    own_.host = runner_.host;
    own_.schedule = schedule_.text();
    own_.zone = schedule_.zone().name();
    own_.next_tick = schedule_.After(runner_.now());
  }

  bool Pause(absl::Duration duration);
  void RunTick(absl::Time tick);

 private:
  void Poll();
  void RunTriggered();
  void Execute();
  // `starting` becomes the current run, unless the orders forbid it. Returns
  // whether the write has succeeded.
  bool Write(absl::Duration patience,
             const std::optional<JobRun>& starting = std::nullopt);
  // `stored` with the part of this runner.
  JobStatus Merge(JobStatus stored) const;
  void NoteOrders(const JobStatus& stored);
  bool Check(const absl::Status& status);
  bool IsFailing() const {
    return absl::AbsDuration(runner_.now() - failing_since_) < kFailureMemory;
  }
  absl::Duration DelayMax() const {
    return IsFailing() ? kFurtherDelayMax : kFirstDelayMax;
  }
  absl::Duration Patience() const {
    return std::clamp(*own_.next_tick - runner_.now(), DelayMax(),
                      kStatusPatienceMax);
  }

  const CronSchedule& schedule_;
  const JobRunner& runner_;
  JobStatus own_;  // counts the runs since this runner began
  // As the earlier runners have left it. Unset until it has been read.
  std::optional<JobStatus> inherited_;
  bool is_retired_ = false;
  bool is_denied_ = false;
  absl::Time failing_since_ = absl::InfinitePast();
  absl::Time polled_at_ = absl::InfinitePast();
};

bool JobReporter::Pause(absl::Duration duration) {
  const absl::Time now = runner_.now();
  // RunTicks() pauses for at most the interval, and a little less before a
  // tick.
  const bool is_due =
      duration > absl::ZeroDuration() &&
      absl::AbsDuration(now - polled_at_) >= kPollInterval * 9 / 10;
  if (is_denied_ || !is_due) return runner_.pause(duration);
  if (!runner_.pause(absl::ZeroDuration())) return false;
  own_.next_tick = schedule_.After(now);
  Poll();
  polled_at_ = runner_.now();
  // RunTicks() decides again how long to wait.
  return runner_.pause(absl::ZeroDuration());
}

void JobReporter::Poll() {
  const absl::StatusOr<JobStatus> stored = runner_.store->Read(Patience());
  if (!Check(stored.status())) return;
  NoteOrders(*stored);
  if (stored->triggered_at.has_value() && !is_retired_) return RunTriggered();
  // The stored form may have shortened a text.
  if (!inherited_.has_value() ||
      Merge(*stored).ToString() != stored->ToString()) {
    Write(Patience());
  }
}

// The write clears the trigger before the run, so it runs at most once.
void JobReporter::RunTriggered() {
  const absl::Time now = runner_.now();
  const JobRun run = {.tick = absl::FromUnixMillis(absl::ToUnixMillis(now)),
                      .start = now,
                      .host = runner_.host,
                      .is_triggered = true};
  if (!Write(Patience(), run)) own_.current.reset();
  Execute();
}

void JobReporter::RunTick(absl::Time tick) {
  own_.next_tick = schedule_.After(tick);
  const JobRun run = {
      .tick = tick, .start = runner_.now(), .host = runner_.host};
  Write(DelayMax(), run);
  own_.current = is_retired_ ? std::nullopt : std::optional(run);
  Execute();
}

void JobReporter::Execute() {
  if (!own_.current.has_value()) return;
  const absl::Time began = runner_.now();
  runner_.run(own_.current->tick, [&](int exit_code) {
    own_.EndRun(exit_code,
                std::max(runner_.now() - began, absl::ZeroDuration()));
    Write(Patience());
  });
}

bool JobReporter::Write(absl::Duration patience,
                        const std::optional<JobRun>& starting) {
  if (is_denied_) return false;
  const bool was_failing = IsFailing();
  const bool is_written =
      Check(runner_.store->Update(patience, [&](JobStatus& stored) {
        NoteOrders(stored);
        if (!inherited_.has_value()) {
          inherited_ = stored;
          if (inherited_->current.has_value()) {
            inherited_->EndRun(JobRun::kInterrupted, std::nullopt);
          }
        } else if (stored.token > own_.token) {
          return;  // a successor has the job
        }
        // A tick that starts after a trigger satisfies it.
        if (starting.has_value() && !is_retired_ &&
            (std::exchange(stored.triggered_at, std::nullopt).has_value() ||
             !starting->is_triggered)) {
          own_.current = starting;
        }
        stored = Merge(std::move(stored));
      }));
  if (is_written) {
    failing_since_ = absl::InfinitePast();
  } else if (!was_failing) {
    failing_since_ = runner_.now();
  }
  return is_written;
}

JobStatus JobReporter::Merge(JobStatus stored) const {
  JobStatus merged = own_;
  merged.runs += inherited_->runs;
  merged.failures += inherited_->failures;
  for (const JobRun& run : inherited_->history) {
    if (merged.history.size() < JobStatus::kHistoryMax)
      merged.history.push_back(run);
  }
  if (!merged.last_success.has_value()) {
    merged.last_success = inherited_->last_success;
  }
  merged.triggered_at = stored.triggered_at;
  merged.retired_at = stored.retired_at;
  merged.unknown_lines = std::move(stored.unknown_lines);
  return merged;
}

void JobReporter::NoteOrders(const JobStatus& stored) {
  const bool was_retired =
      std::exchange(is_retired_, stored.retired_at.has_value());
  if (is_retired_ && !was_retired) {
    runner_.warn(
        "the job is retired, and does not run until `cachalot jobs resume`");
  }
}

bool JobReporter::Check(const absl::Status& status) {
  if (absl::IsInvalidArgument(status)) {
    is_denied_ = true;
    runner_.warn(absl::StrCat(
        "the job runs, but `cachalot jobs` cannot show, trigger or retire it: ",
        status.message()));
  }
  return status.ok();
}

}  // namespace

absl::Status RunJob(const CronSchedule& schedule, MissedTicks missed,
                    absl::string_view value, const JobRunner& runner) {
  JobReporter reporter(&schedule, &runner);
  return RunTicks(
      schedule, missed, value,
      {.now = runner.now,
       .pause = [&](absl::Duration time) { return reporter.Pause(time); },
       .record = runner.record,
       .run = [&](absl::Time tick) { reporter.RunTick(tick); }});
}

std::string NameOfThisHost() {
  std::array<char, HOST_NAME_MAX + 1> name = {};
  gethostname(name.data(), HOST_NAME_MAX);
  return name.data();
}

}  // namespace cachalot
