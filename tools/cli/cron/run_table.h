#ifndef TOOLS_CLI_CRON_RUN_TABLE_H_
#define TOOLS_CLI_CRON_RUN_TABLE_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/jobs/job_port.h"
#include "tools/cli/cron/run_process.h"
#include "tools/cli/run/process_tree.h"

namespace cachalot::tools {

// The runs of a supervisor that have processes, or wait for theirs. It reaps
// all children of the process.
class RunTable {
 public:
  // What the scheduler is to be told, in this order.
  struct Events {
    std::vector<std::pair<std::string, ForcedEnd>> forced_ends;       // by job
    std::vector<std::pair<std::string, RunProcess::Result>> results;  // by job
    std::set<std::string> unused_locks;
    std::vector<std::pair<std::string, std::string>> messages;  // by job
    bool has_lost_lock = false;  // a run was ended for that
  };

  explicit RunTable(RunProcess::Surroundings surroundings)
      : surroundings_(std::move(surroundings)) {}

  void Add(StartRun run, std::shared_ptr<const JobCommand> command);
  void NoteLease(const LeaseNotice& notice);
  void End(const EndProcesses& order);
  void Signal(int signal);
  // A child may have exited, or a watchdog has news.
  void NoteWoken() { is_woken_ = true; }
  // This process is about to fork, and to leave the table to its child.
  void Detach();

  // Starts some of the runs that wait, and reports what has ended.
  Events Turn();
  absl::Duration UntilTurn() const;
  bool has_commands() const;
  // Output or mail of a run is on its way.
  bool has_relays() const { return !relays_.empty(); }
  // Processes are left, but only those that nobody is going to end.
  bool has_only_lingerers() const;

 private:
  struct Entry {
    std::shared_ptr<RunProcess> process;
    bool needs_lock = true;
    bool is_finished = false;
    bool is_orphaned = false;  // its watchdog has died
  };
  using Runs = std::multimap<std::string, Entry>;

  void Start(Entry& run);
  void ReapChildren();
  void KillOrphans();

  const RunProcess::Surroundings surroundings_;
  ProcessTree orphans_;
  Runs runs_;  // by job
  std::deque<Entry*> waiting_;
  std::map<pid_t, Entry*> watchdogs_;
  std::map<pid_t, std::shared_ptr<RunProcess>> relays_;
  Events events_;
  uint64_t started_ = 0;
  bool is_woken_ = false;
  bool has_orphans_ = false;
  bool is_detached_ = false;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_RUN_TABLE_H_
