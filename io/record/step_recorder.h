#ifndef IO_RECORD_STEP_RECORDER_H_
#define IO_RECORD_STEP_RECORDER_H_

#include <memory>
#include <string>
#include <thread>

#include "absl/status/statusor.h"
#include "engine/agent/custodian.h"
#include "engine/types/action.h"
#include "engine/types/event.h"
#include "io/record/ring.h"
#include "io/telemetry/log.h"

namespace cachalot {

class Node;

// Keeps the latest steps of a node on a disk, for Replay. The node never waits
// for that disk: what it is too slow or too full for is a gap in the record.
// README.md says how. For the driver's thread.
class StepRecorder {
 public:
  // Of RecordOptions::bytes_max. Errors: InvalidArgument.
  static absl::Status CheckSize(uint64_t bytes_max);
  // `log` may be null.
  // Errors: InvalidArgument (the size), AlreadyExists (another process uses the
  // directory), ResourceExhausted (no thread), and those of DiskError().
  static absl::StatusOr<std::unique_ptr<StepRecorder>> Create(
      RecordOptions options, std::shared_ptr<Logger> log);
  // Waits up to two seconds until the last steps are written.
  ~StepRecorder();

  // From now on a child of fork() writes each checkpoint, so the node pauses
  // for less time. Only the owner of the process may allow that: a fork runs
  // the pthread_atfork() handlers of every library, and ends in a SIGCHLD.
  static void AllowFork();

  // Node::Step(), recorded.
  [[nodiscard]] Actions Step(Node& node, const Now& now, const Event& event,
                             Actions spare = {});
  // Before the first step: checkpoints include `custodian`, which outlives the
  // recorder's steps.
  void Include(const Custodian* custodian);
  // Custodian::Step(), recorded.
  [[nodiscard]] AgentActions Step(Custodian& custodian, const Now& now,
                                  AgentEvent&& event, AgentActions spare = {});
  // Why nothing is recorded at present; empty if all is well.
  std::string problem() const;

 private:
  class Writer;

  StepRecorder() = default;

  std::shared_ptr<Writer> writer_;  // shared with the thread, which may hang
  std::thread thread_;
};

}  // namespace cachalot

#endif  // IO_RECORD_STEP_RECORDER_H_
