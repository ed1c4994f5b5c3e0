#ifndef ENGINE_JOBS_JOB_OPTIONS_H_
#define ENGINE_JOBS_JOB_OPTIONS_H_

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "engine/jobs/cron_schedule.h"

namespace cachalot {

// How a job is run, apart from its name and schedule.
struct JobPolicy {
  MissedTicks missed = MissedTicks::kRunOnce;
  absl::Duration ttl = absl::Seconds(15);
  // The label of its lock. A job moves only to a standby that has one, so the
  // default is the name of the host if moves() is true.
  std::string owner;
  uint32_t retries = 0;
  absl::Duration retry_delay = absl::Seconds(10);
  absl::Duration time_limit;   // zero: none
  absl::Duration alert_after;  // zero: estimated from the history
  // Each tick starts later by a fixed part of this, which the name determines.
  absl::Duration spread;
  bool spreads_over_hosts = false;

  bool moves() const { return spreads_over_hosts || retries > 0; }
};

struct JobOptions {
  std::string name;
  CronSchedule schedule;
  JobPolicy policy;
  // A hash of what the job does, which all its processes should share. Zero:
  // unknown.
  uint64_t command = 0;

  // The job's part of JobPolicy::spread. It is the same in every release.
  absl::Duration delay() const;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_JOB_OPTIONS_H_
