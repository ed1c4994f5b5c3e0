#ifndef ENGINE_JOBS_TICK_PLAN_H_
#define ENGINE_JOBS_TICK_PLAN_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/cron_schedule.h"
#include "engine/jobs/job_drop.h"
#include "engine/jobs/job_status.h"

namespace cachalot {

// Which tick of a job is next, given its record: the value of the job's lock,
// which names the last tick that has begun (README.md, J2).
class TickPlan {
 public:
  // A record that is further ahead is taken for the work of a wrong clock.
  // cron(8) has the same bound.
  static constexpr absl::Duration kLeadMax = absl::Hours(3);

  TickPlan(CronSchedule schedule, MissedTicks missed, absl::string_view record);

  // Of the ticks before a change of the schedule, only those count that both
  // schedules have (README.md, J8).
  void Reconfigure(CronSchedule schedule, MissedTicks missed, absl::Time now);
  // When a process that has had this schedule since `loaded_at` takes the
  // record's schedule to have ended (README.md, J8).
  absl::Time DateChange(absl::Time loaded_at, absl::Time now) const;
  // The record is of a schedule that has applied until `now`. No tick is known
  // to be shared until Identify().
  void NoteChange(absl::Time now);
  // The former runner has reported this schedule. False if it cannot be shown
  // to be that of the record.
  bool Identify(absl::string_view schedule,
                const std::optional<ScheduleNote>& note);
  // The former runner has reported this next tick, perhaps after a reload of
  // its own. If this schedule has that tick too, its ticks count from there.
  void ContinueAt(absl::Time next);

  // The time from which ticks count, if the record is missing, too far ahead or
  // of another schedule. It must be recorded before any tick.
  std::optional<absl::Time> FindRestart(absl::Time now) const;
  // The tick to record and run. Nothing if MissedTicks drops all that are due.
  // REQUIRES: no restart is due.
  std::optional<absl::Time> FindDue(absl::Time now) const;
  // The last tick that MissedTicks drops even if a run can start at once.
  std::optional<absl::Time> FindExpired(absl::Time now) const;
  // When the next tick expires unless it starts.
  absl::Time NextExpiry() const;
  // Whether the next tick has expired by its age.
  bool MaySkip(absl::Time now) const;
  // Returns the new record.
  const std::string& Record(absl::Time time);
  // Passes over the ticks up to `time`, without a record.
  void SkipTo(absl::Time time);

  // The ticks in (`after`, `through`] of the schedule that applied at the time.
  JobDrop Between(absl::Time after, absl::Time through) const;

  const CronSchedule& schedule() const { return schedule_; }
  const std::string& record() const { return record_; }
  absl::Time last() const { return last_; }
  absl::Time next() const { return next_; }
  bool is_of_other_schedule() const { return is_of_other_schedule_; }

 private:
  // A former schedule, which follows the era before it.
  struct Era {
    std::optional<CronSchedule> schedule;  // nothing: unknown
    absl::Time until;
  };

  absl::Time LatestDue(absl::Time now) const;
  void MoveTo(absl::Time last);
  absl::Time After(absl::Time time) const;

  CronSchedule schedule_;
  MissedTicks missed_;
  absl::Duration fingerprint_;
  std::string record_;
  std::vector<Era> eras_;  // that end after the record, the oldest first
  bool is_of_other_schedule_ = false;
  absl::Time last_ = absl::InfiniteFuture();
  absl::Time next_ = absl::InfiniteFuture();
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_TICK_PLAN_H_
