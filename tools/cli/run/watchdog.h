#ifndef TOOLS_CLI_RUN_WATCHDOG_H_
#define TOOLS_CLI_RUN_WATCHDOG_H_

#include <poll.h>
#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/run_lifecycle.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/process_id.h"
#include "io/os/socket.h"
#include "tools/cli/client/watched_lock.h"
#include "tools/cli/run/belief_instant.h"
#include "tools/cli/run/job_cgroup.h"
#include "tools/cli/run/process_tree.h"
#include "tools/cli/run/stream_thread.h"

namespace cachalot::tools {

// What is done to a command whose lock is about to be lost.
enum class OnLost {
  kTerminate,  // SIGTERM, and SIGKILL when the grace is over
  kKill,       // SIGKILL
  kWarn,       // said on standard error
};

// What becomes of the processes that a command leaves behind when it ends.
enum class Leftovers {
  kWait,  // they keep the lock until they end
  kEnd,   // SIGTERM, and SIGKILL when the grace is over
};

// The state of a job, in memory that `run` shares with its watchdog process. It
// has all that `run` needs to take over if that process dies.
struct JobState {
  // Nothing once the command is reaped, because its id can then be reused.
  std::optional<ProcessId> LiveCommand() const {
    return has_command_ended ? std::nullopt : ProcessId::From(command);
  }

  void NoteValidity(WatchedLock& lock) {
    const BeliefInstant now = BeliefInstant::Now();
    const BeliefInstant end = now + lock.Left();
    end_boottime = end.boottime;
    end_raw = end.raw;
  }

  // When the validity of the lock ends.
  std::atomic<int64_t> end_boottime = 0;
  std::atomic<int64_t> end_raw = 0;

  std::atomic<pid_t> command = 0;  // also the id of its process group
  // The signal that stopped the command, until `run` has reacted to it.
  std::atomic<int> stop_signal = 0;
  std::atomic<bool> has_command_ended = false;
  std::atomic<int> wait_status = 0;
  // Only the process that runs the Watchdog changes it. Another may read its
  // result after `has_only_leftovers`, and all of it after `is_finished`.
  RunLifecycle lifecycle;
  std::atomic<bool> has_only_leftovers = false;

  // The lock was lost, or the job was signalled because it was about to be.
  std::atomic<bool> is_lost = false;
  // The job has released the lock, or has been warned of its loss.
  std::atomic<bool> is_disarmed = false;
  std::atomic<bool> has_killed = false;

  // `run` can exit. Unless `is_finished`, some processes of the job remain.
  std::atomic<bool> is_over = false;
  // The watchdog has nothing more to do.
  std::atomic<bool> is_finished = false;
};

// Ends a job before its lock can pass to another client, and releases the lock
// when the job has ended. The job is a command and all its descendants. The
// RunLifecycle of its JobState decides which signals they get.
//
// It must be used in an ancestor of the command. It goes by the local clock, so
// it works while the agent is stopped, dead or cut off.
class Watchdog {
 public:
  struct Options {
    OnLost on_lost = OnLost::kTerminate;
    absl::Duration grace;
    std::string key;
    // If a signal kills the command, the lock counts as lost, not as released.
    bool is_lost_if_killed = false;
    bool announces_leftovers = true;
    const JobCgroup* cgroup = nullptr;  // not owned
  };

  // The time for a RunLifecycle.
  static FastInstant Now();

  // The pointers are not owned.
  Watchdog(Options options, JobState* state, ProcessTree job, WatchedLock* lock,
           StreamThread* streams);

  // Reaps children, asks the agent and signals the job, as far as that is due.
  void Turn();
  // Blocks until the next turn is due, or one of `others` has an event. One of
  // them must tell of SIGCHLD.
  void Wait(std::vector<pollfd> others);
  // The orders of RunLifecycle.
  void Stop(int signal);
  void End(EndCause cause);
  void KillForDeadRunner();
  // Passes a signal that is no order on to the command's group.
  void Forward(int signal);

 private:
  // Tells the lifecycle what has ended.
  void Reap();
  void LookForDaemons();
  void Guard();
  void SendDueSignals();
  void Send(const RunLifecycle::Signal& signal);
  void Announce(const RunLifecycle::Signal& signal) const;
  void AnnounceLingerers();
  void Finish();

  // Until SIGKILL is due, if the lock is not confirmed again.
  absl::Duration TimeLeft() const { return TimeLeft(job_.surveyed()); }
  absl::Duration TimeLeft(size_t processes) const;
  bool IsLate(size_t processes) const {
    return !state_->is_disarmed && TimeLeft(processes) <= absl::ZeroDuration();
  }
  absl::Duration UntilDanger() const;
  absl::Duration Grace() const;
  void SayLost(absl::string_view action) const;

  Options options_;
  JobState* const state_;
  RunLifecycle& lifecycle_;  // of `state_`
  ProcessTree job_;
  WatchedLock* const lock_;
  StreamThread* const streams_;
  const FileDescriptor timer_;
  bool is_in_danger_ = false;  // UntilDanger() has passed
  RunLifecycle::Phase phase_ = RunLifecycle::Phase::kRunning;  // of `over_at_`
  // When `run` stops waiting for the remaining processes.
  std::optional<BeliefInstant> over_at_;
  // Since when a scheduled run has had only background processes.
  std::optional<FastInstant> background_since_;
  bool has_announced_background_ = false;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_WATCHDOG_H_
