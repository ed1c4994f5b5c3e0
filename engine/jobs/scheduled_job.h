#ifndef ENGINE_JOBS_SCHEDULED_JOB_H_
#define ENGINE_JOBS_SCHEDULED_JOB_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/jobs/command_check.h"
#include "engine/jobs/job_options.h"
#include "engine/jobs/job_port.h"
#include "engine/jobs/job_tenure.h"

namespace cachalot {

// One job in one process: it waits for the job's lock, has a JobTenure while it
// holds the lock, and releases it.
class ScheduledJob {
 public:
  // `is_added`: by a reload, and not by the start of the process.
  ScheduledJob(const JobTime& now, JobOptions options, std::string host,
               bool is_added);

  // Each of these is followed by Advance().
  void Reconfigure(const JobTime& now, JobOptions options, JobPort& port);
  // The job ends when its current run has, which is ended at `by`.
  void Stop(FastInstant by, JobPort& port);
  // A reload has left the job out. Its current run continues.
  void Remove(const JobTime& now, JobPort& port);
  // False if the answer is no longer awaited.
  bool OnAnswer(const JobTime& now, RequestId request, const Answer& answer,
                JobPort& port);
  void OnNotice(const NotifyHolder& notice);
  void OnStatusChanged(std::optional<absl::string_view> text);
  void OnRunEnded(const JobTime& now, int exit_code, RunEnd end, JobPort& port);
  void OnForcedEnd(const ForcedEnd& end);
  void OnLockUnused();

  void Advance(const JobTime& now, JobPort& port);
  FastInstant NextDeadline() const;

  bool has_lock() const { return tenure_.has_value(); }
  bool has_ended() const {
    return stop_by_.has_value() && state_ == State::kPaused && !is_running_;
  }

  void CheckInvariants() const;

 private:
  enum class State : uint8_t {
    kPaused,  // until `due_`
    kStandby,
    kRunner,
    kReleasing,
  };

  void ApplyDefaults();
  void OnAcquired(const JobTime& now, const Answer& answer, JobPort& port);
  void CheckClock(const JobTime& now, JobPort& port);
  void LeaveQueue(JobPort& port);
  void OnInspected(const JobTime& now, const Answer& lock, JobPort& port);
  void NoteRecord(const JobTime& now, std::optional<absl::Time> record);
  // Unless it repeats the last warning.
  void Warn(JobMessage message, JobPort& port);
  std::string key() const;

  JobOptions options_;
  std::string host_;
  JobLoad load_;
  std::optional<FastInstant> stop_by_;
  State state_ = State::kPaused;
  FastInstant due_;
  RequestId request_;     // the acquire or the release
  RequestId inspection_;  // with which a standby reads the record
  CommandCheck command_check_;
  std::optional<JobTenure> tenure_;
  // Those that the stored status may lack, the oldest first. A run that ends in
  // an outage is reported by the next tenure.
  std::vector<ForcedEnd> unwritten_ends_;
  absl::Duration pause_;     // after the release
  bool is_running_ = false;  // also without the lock, if the driver allows that
  std::optional<absl::Duration> clock_offset_;  // of the wall clock
  FastInstant stays_out_until_;                 // after a step of that clock
  std::string last_warning_;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_SCHEDULED_JOB_H_
