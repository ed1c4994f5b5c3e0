#ifndef SIM_JOBS_TICK_SUM_H_
#define SIM_JOBS_TICK_SUM_H_

#include <string>

#include "absl/time/time.h"
#include "engine/jobs/cron_schedule.h"
#include "engine/jobs/job_status.h"
#include "sim/checkers/complaint.h"
#include "sim/jobs/job_judge.h"

namespace cachalot::sim {

// Checks that each tick of a job has started or is dropped, and not both
// (engine/jobs/README.md, J9). That holds through crashes, pauses and steps of
// clocks, while the cluster keeps its values and the runners may write the
// status.
struct TickSum {
  // Of all runners' logs, from `after` up to the last run. A successor cannot
  // see the log of a failed runner, so it may add that a tick is unreported or
  // was interrupted. No other trace repeats.
  // REQUIRES: the last runner has read the status.
  Complaint CheckLog(JobJudge& judge) const;
  // Of a stored status, as far back as it has all runs and drops. It has each
  // tick exactly once.
  Complaint CheckHistory(const JobStatus& status) const;

  std::string job;
  // The ticks that each of the job's schedules has had.
  CronSchedule schedule;
  // The first runner had loaded the job by then.
  absl::Time after;
  // If so, a drop may count other ticks than those of `schedule`.
  bool is_edited = false;
};

}  // namespace cachalot::sim

#endif  // SIM_JOBS_TICK_SUM_H_
