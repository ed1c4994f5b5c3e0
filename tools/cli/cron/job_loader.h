#ifndef TOOLS_CLI_CRON_JOB_LOADER_H_
#define TOOLS_CLI_CRON_JOB_LOADER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "io/os/wait_deadline.h"
#include "io/thin/background.h"
#include "tools/cli/cron/job_set.h"

namespace cachalot::tools {

// Keeps a JobSet up to date with its crontab and the rules of its time zones.
// Another thread reads the files, so it never blocks.
class JobLoader {
 public:
  // Updates a copy of the current jobs.
  using Load = std::function<void(JobSet&)>;

  enum class Change : uint8_t { kNone, kZones, kReloaded };

  JobLoader(JobSet jobs, Load load)
      : jobs_(std::make_shared<JobSet>(std::move(jobs))),
        load_(std::move(load)) {}

  const JobSet& jobs() const { return *jobs_; }
  void RequestReload() { must_reload_ = true; }
  // Errors: DeadlineExceeded (a reload hangs, and jobs() is as it was).
  absl::StatusOr<Change> Turn();
  absl::Duration UntilTurn() const;

 private:
  // Null: nothing has changed.
  using Loaded = std::shared_ptr<const JobSet>;

  std::shared_ptr<const JobSet> jobs_;
  Load load_;
  bool must_reload_ = false;
  Background<Loaded> loading_;
  Change awaited_ = Change::kNone;
  WaitDeadline next_ = WaitDeadline::After(absl::ZeroDuration());
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_JOB_LOADER_H_
