#ifndef IO_RECIPES_CRON_SCHEDULE_H_
#define IO_RECIPES_CRON_SCHEDULE_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/cron_schedule.h"

// CronSchedule, and a loop for programs that hold a job's lock themselves.
// RunCron() does more.
namespace cachalot {

// What RunTicks() needs of the process that holds the job's lock.
struct TickRunner {
  std::function<absl::Time()> now;
  // Waits for so long, which may be zero. False: no more ticks are to run.
  std::function<bool(absl::Duration)> pause;
  // Writes the value of the lock, so that it stays. It should verify the lock
  // first: a write that is sent without a quorum may commit after the lock is
  // lost, and then its tick is recorded but never runs.
  std::function<absl::Status(const std::string& value)> record;
  std::function<void(absl::Time tick)> run;
};

// Runs the ticks after the one that `value` has recorded, until `pause` says no
// or `record` fails. A tick is recorded before it runs, so none runs twice,
// whoever has the lock next. But a record that is
// more than three hours ahead is taken for the work of a wrong clock, and is
// ignored; cron(8) has the same bound. If another schedule wrote the record,
// the ticks count from now.
absl::Status RunTicks(const CronSchedule& schedule, MissedTicks missed,
                      absl::string_view value, const TickRunner& runner);

}  // namespace cachalot

#endif  // IO_RECIPES_CRON_SCHEDULE_H_
