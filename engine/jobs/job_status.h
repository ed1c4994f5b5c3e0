#ifndef ENGINE_JOBS_JOB_STATUS_H_
#define ENGINE_JOBS_JOB_STATUS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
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

  absl::Time tick;
  absl::Time start;
  std::string host;
  bool is_triggered = false;
  // Of a run that has ended. The duration of an interrupted one is unknown.
  int exit_code = 0;
  std::optional<absl::Duration> duration;

  friend bool operator==(const JobRun&, const JobRun&) = default;
};

// What operators see of a scheduled job, and what they have ordered. No
// guarantee depends on it: ticks are recorded in the job's own lock.
//
// It is stored as lines of "name: value". Lines that this release does not know
// are kept.
struct JobStatus {
  static JobStatus Parse(absl::string_view text);
  std::string ToString() const;

  // Makes the current run the last one. REQUIRES: there is one.
  void EndRun(int exit_code, std::optional<absl::Duration> duration);

  // Written by the runner.
  FencingToken token;  // of the runner's lock
  std::string host;
  std::string schedule;
  std::string zone;
  std::optional<absl::Time> next_tick;
  std::optional<JobRun> current;
  std::optional<JobRun> last;
  std::optional<absl::Time> last_success;  // when that run started
  uint64_t runs = 0;
  uint64_t failures = 0;

  // Written by operators. The runner clears the trigger when a run starts.
  std::optional<absl::Time> triggered_at;
  std::optional<absl::Time> retired_at;

  std::string unknown_lines;

  friend bool operator==(const JobStatus&, const JobStatus&) = default;
};

// The status of one job in the cluster. `patience` limits each wait.
// Errors: InvalidArgument (it will never work: the access rules deny it, or the
// key is too long), and transient ones.
class JobStore {
 public:
  virtual ~JobStore() = default;

  virtual absl::StatusOr<JobStatus> Read(absl::Duration patience) = 0;
  // Reads, changes and writes the status under its lock.
  virtual absl::Status Update(absl::Duration patience,
                              absl::FunctionRef<void(JobStatus&)> change) = 0;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_JOB_STATUS_H_
