#ifndef IO_RECIPES_JOB_RUNNER_H_
#define IO_RECIPES_JOB_RUNNER_H_

#include <functional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/job_status.h"
#include "engine/types/ids.h"
#include "io/recipes/cron_schedule.h"

namespace cachalot {

// What RunJob() needs of the process that holds the job's lock.
struct JobRunner {
  FencingToken token;
  std::string host;
  JobStore* store = nullptr;  // not owned
  // As in TickRunner.
  std::function<absl::Time()> now;
  std::function<bool(absl::Duration)> pause;
  std::function<absl::Status(const std::string& value)> record;
  // Calls `ended` once, with the exit code.
  std::function<void(absl::Time tick, absl::FunctionRef<void(int)> ended)> run;
  // Tells the user why the job does not run, or is not visible.
  std::function<void(absl::string_view)> warn;
};

// RunTicks(), which also keeps the job's JobStatus up to date, runs the job
// when it is triggered, and runs nothing while it is retired. Ticks run even if
// the status cannot be written.
absl::Status RunJob(const CronSchedule& schedule, MissedTicks missed,
                    absl::string_view value, const JobRunner& runner);

// For JobRunner::host.
std::string NameOfThisHost();

}  // namespace cachalot

#endif  // IO_RECIPES_JOB_RUNNER_H_
