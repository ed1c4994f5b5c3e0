#ifndef ENGINE_JOBS_SCHEDULER_H_
#define ENGINE_JOBS_SCHEDULER_H_

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/job_options.h"
#include "engine/jobs/job_port.h"
#include "engine/jobs/schedule_clock.h"
#include "engine/jobs/scheduled_job.h"
#include "engine/types/action.h"
#include "engine/types/lock_event.h"

namespace cachalot {

// The scheduled jobs of one process. It competes for their locks, and tells its
// driver which runs to start. README.md has its rules.
//
// It does no I/O and reads no clock. The driver passes its requests to a
// LeaseHolder or a member, ends a job's processes before the validity of its
// lock ends, and carries out output() after each call. Each call takes the time
// of the host, which may be wrong. A copyable value.
class Scheduler {
 public:
  explicit Scheduler(std::string host) : host_(std::move(host)) {}

  // Replaces the set of jobs, and ends no run. A job that is left out keeps its
  // lock until its current run has ended. A job that a later call adds begins
  // with its next tick, unless it is among `belated`: the jobs that the first
  // call would have had if the driver had been able to load them.
  // REQUIRES: their names differ.
  void Configure(const JobTime& host, std::vector<JobOptions> jobs,
                 const std::set<std::string>& belated = {});
  // Releases all locks. A current run has `drain` to finish.
  void Stop(const JobTime& host, absl::Duration drain);

  void OnAnswer(const JobTime& host, RequestId request, const Answer& answer);
  void OnNotice(const JobTime& host, const NotifyHolder& notice);
  void OnRunEnded(const JobTime& host, absl::string_view job, int exit_code,
                  RunEnd end = RunEnd::kFinished);
  // The driver has ended processes of a run. It reports that before
  // OnLockUnused(), so that the status can still be written.
  void OnForcedEnd(const JobTime& host, const std::string& job,
                   const ForcedEnd& end);
  // No process of the job needs the lock any more.
  void OnLockUnused(const JobTime& host, absl::string_view job);

  void OnTime(const JobTime& host);
  FastInstant NextDeadline() const;
  SchedulerOutput& output() { return port_.out(); }

  bool has_job(absl::string_view name) const { return jobs_.contains(name); }
  // After Stop(): every lock has been released.
  bool has_ended() const { return is_stopped_ && jobs_.empty(); }

  // Recounts the timers and locks. Slow.
  void CheckInvariants() const;

 private:
  struct Entry {
    ScheduledJob job;
    FastInstant due = FastInstant::Never();
    bool has_lock = false;
  };
  using Jobs = std::map<std::string, Entry, std::less<>>;

  // Lets the job act on what it was told, and erases it if it has ended.
  void Settle(const JobTime& now, Jobs::iterator job);
  void ForEachJob(const JobTime& now, const auto& tell);
  void KeepWatching(FastInstant now);
  void OnEvents(const JobTime& now, const Answer& answer);
  FastInstant NextComparison() const;
  void KeepComparing(FastInstant now);
  void OnClocks(const JobTime& host, const std::string& job,
                const Answer& answer);

  std::string host_;
  JobPort port_;
  Jobs jobs_;
  absl::btree_set<std::pair<FastInstant, std::string>> timers_;
  size_t locks_ = 0;  // how many jobs have theirs
  bool is_configured_ = false;
  bool is_stopped_ = false;

  // One watch shows the orders for all jobs. While it fails, each job reads its
  // status once a second.
  WatchRequest watched_;
  RequestId watch_;  // that is open
  FastInstant watch_at_;
  FastInstant poll_at_ = FastInstant::Never();

  // One read shows the voters' clocks for all jobs.
  ScheduleClock clock_;
  RequestId comparison_;  // that is open
  FastInstant compared_at_;
  FastInstant compare_not_before_;  // after a failure
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_SCHEDULER_H_
