#ifndef IO_RECIPES_CRON_H_
#define IO_RECIPES_CRON_H_

#include <cstdint>
#include <stop_token>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "io/api/coordinator.h"
#include "io/api/held_lock.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"
#include "io/recipes/cron_schedule.h"

namespace cachalot {

struct CronOptions {
  MissedTicks missed = MissedTicks::kRunOnce;
  TimeSpan ttl =
      absl::Seconds(15);  // how soon another takes over from the dead
  std::stop_token stop;
  // As the options of `cachalot cron` (tools/docs/scheduled-jobs.md). Only the
  // runs of RunCronJob() can fail.
  uint32_t retries = 0;
  TimeSpan retry_delay = absl::Seconds(10);
  TimeSpan alert_after = absl::ZeroDuration();
  TimeSpan spread = absl::ZeroDuration();
  bool spread_hosts = false;
};

struct CronRun {
  absl::Time tick;
  uint32_t attempt = 1;  // higher for a retry
  const HeldLock& lock;
};

// Of all processes that call this with one name, one runs `job` at each tick:
// the holder of the lock "cron/NAME", whose value is the last tick that was
// begun. So no tick runs twice. If this host's clock is wrong, ticks follow the
// voters' clocks. A tick whose process dies, or loses the lock, just when it
// begins is not repeated. `job` runs in this thread, and should end when its
// lock's stop_token() trips. `cachalot jobs` shows the job, with the exit code
// 0 for each call that returns with the lock, and can trigger and retire it.
//
// Returns OK when `options.stop` has tripped, and goes on through times without
// a leader. Errors: InvalidArgument, ResourceExhausted, FailedPrecondition
// (closed).
absl::Status RunCron(
    Coordinator& coordinator, TextView name, const CronSchedule& schedule,
    absl::FunctionRef<void(absl::Time tick, const HeldLock& lock)> job,
    const CronOptions& options = {});

// The same for a job that can fail. An error counts as exit code 1.
absl::Status RunCronJob(Coordinator& coordinator, TextView name,
                        const CronSchedule& schedule,
                        absl::FunctionRef<absl::Status(const CronRun&)> job,
                        const CronOptions& options = {});

}  // namespace cachalot

#endif  // IO_RECIPES_CRON_H_
