#include "io/recipes/cron_schedule.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/jobs/tick_plan.h"

namespace cachalot {

absl::Status RunTicks(const CronSchedule& schedule, MissedTicks missed,
                      absl::string_view value, const TickRunner& runner) {
  TickPlan plan(schedule, missed, value);
  absl::Status status;
  absl::Duration pause;
  while (status.ok() && runner.pause(std::exchange(pause, {}))) {
    const absl::Time now = runner.now();
    if (const std::optional<absl::Time> start = plan.FindRestart(now)) {
      status = runner.record(plan.Record(*start));
    } else if (const std::optional<absl::Time> tick = plan.FindDue(now)) {
      status = runner.record(plan.Record(*tick));
      if (status.ok()) runner.run(*tick);
    } else {
      // The clock may be set.
      pause = std::min(plan.next() - now, absl::Seconds(1));
    }
  }
  return status;
}

}  // namespace cachalot
