#ifndef ENGINE_JOBS_JOB_PORT_H_
#define ENGINE_JOBS_JOB_PORT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/time/time.h"
#include "engine/jobs/job_drop.h"
#include "engine/types/event.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"

namespace cachalot {

// Two clocks that differ by more are not both right.
inline constexpr absl::Duration kClockErrorMax = absl::Seconds(30);

// One reading of a runner's two clocks. The wall clock may be set at any time.
struct JobTime {
  // What the cluster's clocks say about `wall`. The Scheduler sets it.
  enum class Trust : uint8_t {
    kUnchecked,  // it may be ahead, so nothing is recorded
    kDisputed,   // it may be behind
    kAccepted,
  };

  FastInstant fast;
  absl::Time wall;
  Trust trust = Trust::kAccepted;
};

// The driver reports the end of the run, and later that of all its processes.
struct StartRun {
  std::string job;
  FencingToken token;
  absl::Time tick;
  uint32_t attempt = 1;
  bool is_triggered = false;
  // For the processes that the run leaves behind. Zero: none.
  absl::Duration time_limit;
};

// Why a run has ended.
enum class RunEnd : uint8_t {
  kFinished,     // by itself, or by EndProcesses
  kInterrupted,  // by the driver, as for the sake of the lock
  kNotStarted,   // this host lacks the means to start a run
};

// The driver ends processes of a job. It needs no such order when the lock is
// lost.
struct EndProcesses {
  enum class Cause : uint8_t {
    // Those of the current run.
    kTimeLimit,
    kShutdown,
    // Those that earlier runs have left, because the lock is to be released.
    kHandOver,
    kExit,
  };

  std::string job;
  Cause cause = Cause::kTimeLimit;
};

// A line for the runner's log.
struct JobMessage {
  std::string job;
  std::string text;
  // Why the job's lock or record was refused, if it was. The scheduler tries
  // again, unless its driver gives up.
  std::optional<Answer> refusal;
  // It tells of a start, a success or a drop, and not of a problem of the
  // runner.
  bool is_trace = false;
  std::optional<JobDrop> drop;
};

// What the driver of a Scheduler must do, in the order of these lists. To be
// moved from, and cleared.
struct SchedulerOutput {
  std::vector<JobMessage> messages;
  std::vector<StartRun> starts;
  std::vector<EndProcesses> ends;
  std::vector<RequestSubmitted> requests;  // each is answered once
  std::vector<RequestId> withdrawals;
};

// Numbers the requests of a Scheduler's parts, and remembers who awaits each.
class JobPort {
 public:
  struct Asker {
    std::string job;
    std::string acquired_key;  // empty unless it is an acquire
  };

  RequestId Submit(const std::string& job, Request&& body);
  // REQUIRES: `request` is open.
  Asker Take(RequestId request);
  void Trace(const std::string& job, std::string text,
             std::optional<JobDrop> drop = std::nullopt);
  SchedulerOutput& out() { return out_; }

 private:
  RequestId last_request_;
  absl::btree_map<RequestId, Asker> askers_;
  SchedulerOutput out_;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_JOB_PORT_H_
