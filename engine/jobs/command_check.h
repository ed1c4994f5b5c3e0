#ifndef ENGINE_JOBS_COMMAND_CHECK_H_
#define ENGINE_JOBS_COMMAND_CHECK_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/jobs/job_options.h"
#include "engine/jobs/job_port.h"
#include "engine/jobs/job_status.h"

namespace cachalot {

// Compares a standby's command with that of the runner, and keeps a note in the
// job's status while they differ (README.md, J10).
class CommandCheck {
 public:
  // Reads the status, unless a check is under way.
  void Begin(const JobOptions& job, JobPort& port);
  // False if the answer is to another request.
  bool OnAnswer(const JobTime& now, const JobOptions& job,
                const std::string& host, RequestId request,
                const Answer& answer, JobPort& port);
  // Gives up the check that is under way, and the lock of the status.
  void End(const JobOptions& job, JobPort& port);

 private:
  enum class State : uint8_t { kIdle, kReading, kLocking, kWriting };

  State state_ = State::kIdle;
  RequestId request_;
  FencingToken token_;               // of the status, in kWriting
  std::optional<JobConflict> note_;  // the last that it has written
  bool has_warned_ = false;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_COMMAND_CHECK_H_
