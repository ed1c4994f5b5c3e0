#include "tools/monitor/job_view.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace cachalot::tools {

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
  }
  job.overdue =
      std::max(now - status.next_tick.value_or(now), absl::ZeroDuration());
  job.status = std::move(status);
  return job;
}

const char* JobView::StateName() const {
  static constexpr std::array kNames = {"waiting", "running", "no-runner",
                                        "unreported", "retired"};
  return kNames.at(static_cast<size_t>(state));
}

}  // namespace cachalot::tools
