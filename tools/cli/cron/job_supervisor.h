#ifndef TOOLS_CLI_CRON_JOB_SUPERVISOR_H_
#define TOOLS_CLI_CRON_JOB_SUPERVISOR_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/jobs/scheduler.h"
#include "io/os/wait_deadline.h"
#include "io/thin/holder_session.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/cron/job_loader.h"
#include "tools/cli/cron/job_set.h"
#include "tools/cli/cron/refusal_locks.h"
#include "tools/cli/cron/run_table.h"
#include "tools/cli/run/job_process.h"
#include "tools/cli/run/stream_thread.h"

namespace cachalot::tools {

// The driver of a Scheduler for `cron` and `crontab`.
class JobSupervisor : private HolderSession::Listener {
 public:
  struct Options {
    ClientOptions client;
    // How long runs may go on after a signal. Zero: they get the signal.
    absl::Duration drain;
    // Set for a crontab, which SIGHUP reloads. Without it, the supervisor exits
    // when its one job is refused or cannot be executed.
    JobLoader::Load reload;
  };

  JobSupervisor(Options options, JobSet jobs);

  // Until a signal ends it. Returns the exit code.
  int Run();

 private:
  void OnAnswer(RequestId request, Answer&& answer) override;
  void OnNotice(const LeaseNotice& notice) override;

  absl::Status Connect();
  void ReadSignals();
  void OnEndingSignal(int signal);
  void Reload();
  void Configure(const JobTime& loaded_at);
  void TakeRunEvents();
  // Returns whether there may be more to do.
  bool CarryOut();
  void Report(const JobMessage& message);
  void ReportAgents();
  void LeaveLeftovers();
  void Wait();
  void AwaitRelays();
  void Say(absl::string_view text);
  void Exit(int code);
  JobTime Now();
  bool is_crontab() const { return options_.reload != nullptr; }

  const Options options_;
  const SignalState signals_ = SignalState::Take();
  const FileDescriptor signal_fd_;
  const uint64_t secret_;
  JobLoader loader_;
  // Nobody has disabled the jobs of these files, so they follow `--missed`.
  std::set<std::string> refused_since_start_;
  Scheduler scheduler_;
  RefusalLocks refusals_;
  JobTime started_at_;  // ticks count from before the wait for an agent
  // Also of jobs that have been removed, and have yet to end.
  std::map<std::string, std::shared_ptr<const JobCommand>> commands_;
  std::unique_ptr<HolderSession> session_;
  std::optional<RunTable> runs_;
  // Null in the copy of this process that stays for leftovers.
  std::unique_ptr<StreamThread> streams_ = std::make_unique<StreamThread>();
  std::optional<int> exit_code_;  // set when it begins to stop
  // When it stops waiting for leftovers, once only those keep it.
  std::optional<WaitDeadline> leftover_patience_;
  bool has_reported_outage_ = false;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_JOB_SUPERVISOR_H_
