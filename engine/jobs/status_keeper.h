#ifndef ENGINE_JOBS_STATUS_KEEPER_H_
#define ENGINE_JOBS_STATUS_KEEPER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/job_options.h"
#include "engine/jobs/job_port.h"
#include "engine/jobs/job_status.h"

namespace cachalot {

// The runner's side of a JobStatus. It writes all of the runner's part each
// time, under the lock of the status, so the next write makes up for one that
// has failed.
class StatusKeeper {
 public:
  // What has become of the run that is to start.
  enum class Claim : uint8_t {
    kNone,
    kPending,    // the orders have not been read yet
    kWriting,    // they allow it
    kConfirmed,  // the stored status names it as the current run
    kForbidden,
  };

  // Reads and completes the former runner's status, before this runner adds its
  // own part and first writes it.
  using Inheritor = absl::FunctionRef<void(JobStatus&)>;

  StatusKeeper(const std::string& job, FencingToken token, std::string host);

  // The runner's part, and the orders as they were last read.
  const JobStatus& status() const { return own_; }
  bool has_inherited() const { return has_inherited_; }
  // Nothing is left to write, as far as it can be written.
  bool is_written() const { return is_denied_ || written_ == version_; }
  bool is_denied() const { return is_denied_; }

  void Describe(const JobOptions& job, absl::Time next_tick);
  void DescribeCommand(uint64_t command);
  void SetAccountedThrough(absl::Time time);
  // `due` is when the run should have started.
  void BeginClaim(const JobRun& run, absl::Time due);
  Claim claim() const { return claim_; }
  // Whether the orders forbid the claimed run.
  bool Forbids(absl::Time now) const;
  // Makes the claimed run the current one, or drops it.
  void EndClaim(bool starts);
  void EndRun(int exit_code, std::optional<absl::Duration> duration,
              std::optional<JobRetry> retry);
  void AddForcedEnd(const ForcedEnd& end);
  // Both do nothing if there is nothing to drop.
  void Drop(JobDrop drop, const char* reason, JobPort& port);
  void DropRetry(const char* reason, JobPort& port);
  // The record has changed in a way that does not cancel a retry.
  void MoveRetry(const std::string& from, const std::string& to);

  // Somebody has stored `text`, or with nothing, may have stored anything.
  void NoteChange(std::optional<absl::string_view> text);
  void Advance(FastInstant now, JobPort& port);
  // False if the answer is to another request. `has_lock`: the job's lock is
  // known to be valid.
  bool OnAnswer(const JobTime& now, RequestId request, const Answer& answer,
                bool has_lock, JobPort& port, Inheritor inherit);
  // Gives up the lock of the status.
  void Close(JobPort& port);
  FastInstant NextDeadline() const;

 private:
  enum class State : uint8_t { kIdle, kReading, kLocking, kWriting };

  void OnRead(JobStatus&& stored, JobPort& port);
  void OnLocked(const JobTime& now, JobStatus&& stored, bool has_lock,
                JobPort& port, Inheritor inherit);
  void Inherit(JobStatus stored, JobPort& port);
  void TakeOrders(const JobStatus& stored, JobPort& port);
  void DecideClaim(absl::Time now);
  void Fail(FastInstant now, const Answer& answer, JobPort& port);
  void Unlock(JobPort& port);

  std::string job_;
  std::string key_;
  JobStatus own_;
  bool has_inherited_ = false;  // what earlier runners have stored
  // `version_` counts the changes of `own_`. The others are earlier counts.
  uint64_t version_ = 1;
  uint64_t writing_ = 0;
  uint64_t written_ = 0;
  std::string text_;       // of the last write
  bool is_stale_ = false;  // the stored status may have changed
  bool is_denied_ = false;

  State state_ = State::kIdle;
  RequestId request_;
  FencingToken status_token_;
  FastInstant not_before_;  // after a failure

  Claim claim_ = Claim::kNone;
  JobRun claimed_;
  absl::Time claimed_due_;
  std::optional<absl::Time> satisfied_trigger_;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_STATUS_KEEPER_H_
