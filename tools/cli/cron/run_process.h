#ifndef TOOLS_CLI_CRON_RUN_PROCESS_H_
#define TOOLS_CLI_CRON_RUN_PROCESS_H_

#include <sys/types.h>

#include <csignal>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "engine/jobs/forced_end.h"
#include "engine/jobs/job_port.h"
#include "io/os/process_id.h"
#include "io/thin/holder_session.h"
#include "tools/cli/client/watched_lock.h"
#include "tools/cli/cron/job_set.h"
#include "tools/cli/cron/output_relay.h"
#include "tools/cli/run/job_process.h"

namespace cachalot::tools {

struct RunMemory;

inline bool IsStopSignal(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGHUP ||
         signal == SIGQUIT;
}

// One run of a scheduled job, as its supervisor sees it: a watchdog process,
// whose child is the command. Each wakes the other with SIGCHLD.
class RunProcess {
 public:
  // What all runs of a supervisor share. The references outlive them.
  struct Surroundings {
    HolderSession& session;
    const SignalState& signals;
    int signal_fd = -1;
    uint64_t secret = 0;  // for the job; zero: it gets none
    std::string cgroup;   // that is delegated; empty: none
  };

  // How the command has ended.
  struct Result {
    int exit_code = 0;
    RunEnd end = RunEnd::kFinished;
    bool has_executed = true;  // false: the program could not be executed
  };

  static const Result kNoProcess;

  // Null if there is no memory.
  static std::unique_ptr<RunProcess> Create(
      StartRun run, std::shared_ptr<const JobCommand> command, uint64_t number);
  ~RunProcess();
  RunProcess(const RunProcess&) = delete;
  RunProcess& operator=(const RunProcess&) = delete;

  // These may precede Start().
  void NoteLease(const LeaseNotice& notice, HolderSession& session);
  void Signal(int signal);  // stops the run, or is only passed on
  void End(EndCause cause);
  // The watchdog goes on when its parent has exited, and is woken no more.
  void Detach();

  // The run is finished at once if there is no process for it.
  void Start(const Surroundings& surroundings, bool mails);
  void NoteRelayReaped() { relay_.reset(); }
  // The watchdog has been reaped. Unless is_finished(), it has died, and the
  // supervisor must end the run's processes.
  void NoteReaped() { watchdog_.reset(); }
  void BeginKilling(const Surroundings& surroundings);
  void NoteProcessesGone(const Surroundings& surroundings);

  // Once, when the run is over.
  std::optional<Result> TakeResult();
  bool has_command() const { return !is_result_taken_; }
  // REQUIRES: is_finished().
  std::optional<ForcedEnd> forced_end() const;
  // No process is left.
  bool is_finished() const;
  // The run may continue, but needs its lock no more.
  bool is_disarmed() const;
  bool has_lost_lock() const;
  // It has processes that SIGKILL has not ended.
  bool is_stuck() const;
  // The watchdog's pid as /proc shows it.
  pid_t proc_pid() const;
  std::optional<ProcessId> watchdog() const { return watchdog_; }
  // The process of its OutputRelay, which may outlive the run.
  std::optional<ProcessId> relay() const { return relay_; }
  pid_t relay_proc_pid() const;
  // The relay has passed all output to the log and the mailer.
  bool has_relayed() const;
  const StartRun& run() const { return run_; }
  const JobCommand& command() const { return *command_; }

 private:
  RunProcess(StartRun run, std::shared_ptr<const JobCommand> command,
             uint64_t number, RunMemory* memory);

  bool StartRelay(const Surroundings& surroundings, OutputRelay& output);
  int BecomeWatchdog(const Surroundings& surroundings, OutputRelay& output,
                     pid_t supervisor);
  int BecomeCommand(const Surroundings& surroundings,
                    const OutputRelay& output);
  std::string CgroupName() const;
  void Wake() const;

  const StartRun run_;
  const std::string tick_;
  const std::shared_ptr<const JobCommand> command_;
  const uint64_t number_;
  RunMemory* const memory_;  // shared with the watchdog
  LockCondition lock_;
  std::optional<ProcessId> watchdog_;  // while it is a child of this process
  std::optional<ProcessId> relay_;     // likewise
  bool is_result_taken_ = false;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_RUN_PROCESS_H_
