#ifndef ENGINE_JOBS_JOB_STATUS_H_
#define ENGINE_JOBS_JOB_STATUS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/forced_end.h"
#include "engine/jobs/job_drop.h"
#include "engine/types/ids.h"

namespace cachalot {

// Follows the key of a scheduled job in the key of its JobStatus.
inline constexpr char kJobStatusSuffix[] = "#status";
// The lease under which a JobStatus is updated.
inline constexpr absl::Duration kJobStatusTtl = absl::Seconds(10);

// One execution of a scheduled job.
struct JobRun {
  // The exit code of a run whose runner has ended or lost the lock before it.
  static constexpr int kInterrupted = -1;
  static constexpr int kTimedOut = 124;  // as that of timeout(1)

  absl::Time tick;
  absl::Time start;
  std::string host;
  bool is_triggered = false;
  uint32_t attempt = 1;  // higher for a retry
  // Of a run that has ended. The duration of an interrupted one is unknown.
  int exit_code = 0;
  std::optional<absl::Duration> duration;

  friend bool operator==(const JobRun&, const JobRun&) = default;
};

// The plan to repeat the last run.
struct JobRetry {
  absl::Time due;
  // The job's record at that run. A later tick or a restore changes the record,
  // which cancels the retry.
  std::string record;

  friend bool operator==(const JobRetry&, const JobRetry&) = default;
};

// A standby that has another command than the runner.
struct JobConflict {
  // The standby repeats its note once a minute.
  static constexpr absl::Duration kLifetime = absl::Seconds(150);

  absl::Time noted_at;
  uint64_t command = 0;
  std::string host;

  friend bool operator==(const JobConflict&, const JobConflict&) = default;
};

// Lets a successor rebuild a schedule without loading its time zone.
struct ScheduleNote {
  uint64_t fingerprint = 0;
  int utc_offset = 0;  // in seconds, at the next tick

  friend bool operator==(const ScheduleNote&, const ScheduleNote&) = default;
};

// What operators see of a scheduled job, and what they have ordered. Ticks do
// not depend on it: they are recorded in the job's own lock.
//
// It is stored as lines of "name: value". Every release keeps the lines that it
// does not know (README.md, J7).
struct JobStatus {
  static constexpr size_t kHistoryMax = 10;

  static JobStatus Parse(absl::string_view text);
  std::string ToString() const;

  // Moves the current run into the history. REQUIRES: there is one.
  void EndRun(int exit_code, std::optional<absl::Duration> duration);
  // Null before the first run has ended.
  const JobRun* last() const { return history.empty() ? nullptr : &history[0]; }

  // Extends the latest drop if `drop` continues it.
  void AddDrop(const JobDrop& drop);

  void Retire(absl::Time now);
  void Resume(absl::Time now);

  // Written by the runner.
  FencingToken token;  // of the runner's lock
  std::string host;
  std::string schedule;
  std::string zone;
  std::optional<ScheduleNote> schedule_note;
  std::optional<absl::Duration> alert_after;
  std::optional<absl::Time> next_tick;
  std::optional<JobRun> current;
  std::vector<JobRun> history;  // the latest first
  std::optional<JobRetry> retry;
  std::optional<absl::Time> last_success;  // when that run started
  uint64_t runs = 0;
  uint64_t failures = 0;
  std::vector<JobDrop> drops;          // the latest first
  uint64_t dropped = 0;                // ticks and retries
  uint64_t command = 0;                // JobOptions::command
  std::vector<ForcedEnd> forced_ends;  // the latest first
  // Each tick up to this time is counted in `runs` or `dropped`. Runners of
  // 0.12.0 and earlier do not write it.
  std::optional<absl::Time> accounted_through;

  // Written by a standby.
  std::optional<JobConflict> conflict;

  // Written by operators. The runner clears the trigger when a run starts.
  std::optional<absl::Time> triggered_at;
  std::optional<absl::Time> retired_at;
  std::optional<absl::Time> resumed_at;

  std::string unknown_lines;

  friend bool operator==(const JobStatus&, const JobStatus&) = default;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_JOB_STATUS_H_
