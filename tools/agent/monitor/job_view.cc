#include "tools/agent/monitor/job_view.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace cachalot::tools {

namespace {

absl::Duration ExpectedDurationMax(const JobStatus& status) {
  if (status.alert_after.has_value()) return *status.alert_after;
  std::optional<absl::Duration> longest;
  for (const JobRun& run : status.history) {
    if (run.exit_code == 0) longest = std::max(longest, run.duration);
  }
  return longest.has_value() ? 2 * *longest + absl::Minutes(10)
                             : absl::Hours(24);
}

}  // namespace

JobView JobView::Of(std::string name, const LockInfo& lock, JobStatus status,
                    absl::Time now) {
  JobView job = {.name = std::move(name)};
  // The status was read after the lock, and may be of a newer runner.
  const bool is_reported = !lock.token.IsNone() && lock.token <= status.token;
  if (is_reported) {
    job.state = status.current.has_value() ? State::kRunning : State::kWaiting;
  } else {
    job.state = lock.token.IsNone() ? State::kNoRunner : State::kUnreported;
    status.host.clear();
    if (status.current.has_value()) {
      status.EndRun(JobRun::kInterrupted, std::nullopt);
    }
  }
  if (status.retired_at.has_value() && job.state != State::kUnreported) {
    job.state = State::kRetired;
  }
  if (job.state == State::kRetired || job.state == State::kUnreported) {
    status.next_tick.reset();
    status.retry.reset();
  }
  if (status.current.has_value()) {
    job.running_for =
        std::max(now - status.current->start, absl::ZeroDuration());
    job.overrun = std::max(job.running_for - ExpectedDurationMax(status),
                           absl::ZeroDuration());
  }
  job.overdue =
      std::max(now - status.next_tick.value_or(now), absl::ZeroDuration());
  if (status.conflict.has_value() &&
      (!is_reported || lock.waiters == 0 ||
       status.conflict->command == status.command ||
       now - status.conflict->noted_at > JobConflict::kLifetime)) {
    status.conflict.reset();
  }
  job.status = std::move(status);
  return job;
}

const char* JobView::StateName() const {
  static constexpr std::array kNames = {"waiting", "running", "no-runner",
                                        "unreported", "retired"};
  return kNames.at(std::to_underlying(state));
}

}  // namespace cachalot::tools
