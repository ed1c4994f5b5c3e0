#ifndef TOOLS_AGENT_MONITOR_JOB_VIEW_H_
#define TOOLS_AGENT_MONITOR_JOB_VIEW_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "engine/jobs/job_status.h"
#include "engine/types/request.h"

namespace cachalot::tools {

// A scheduled job at one instant, as an operator sees it.
struct JobView {
  enum class State : uint8_t {
    kWaiting,
    kRunning,
    kNoRunner,
    // Its runner writes no status, because it lacks the right to.
    kUnreported,
    kRetired,
  };

  // `lock` is the job's own, with or without a holder.
  static JobView Of(std::string name, const LockInfo& lock, JobStatus status,
                    absl::Time now);

  const char* StateName() const;
  bool has_failed() const {
    return status.last() != nullptr && status.last()->exit_code != 0;
  }

  std::string name;
  State state = State::kNoRunner;
  // Without what is out of date: the host of a runner that has gone, for one.
  JobStatus status;
  absl::Duration overdue;  // since a tick was due that has not started
  // Of the current run: its age, and how much that exceeds what is expected.
  absl::Duration running_for;
  absl::Duration overrun;
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_JOB_VIEW_H_
