#ifndef SIM_JOBS_JOB_JUDGE_H_
#define SIM_JOBS_JOB_JUDGE_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/jobs/job_options.h"
#include "engine/jobs/job_port.h"
#include "sim/checkers/complaint.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

// The processes of one run. A watchdog ends them at `valid_until`.
struct SimulatedRun {
  // When the run is over, so that the next may start.
  RealInstant CommandEnd() const { return std::min(WorkEnd(), valid_until); }
  // The same if the lock stays valid.
  RealInstant WorkEnd() const {
    return ends_by_itself && has_daemon ? command_end : end;
  }
  RealInstant End() const { return std::min(end, valid_until); }
  bool HasFailed() const { return exit_code != 0 || valid_until < WorkEnd(); }

  StartRun order;
  std::string host;
  RealInstant start;
  RealInstant command_end;
  RealInstant end;  // of its leftovers, too
  RealInstant valid_until;
  int exit_code = 0;
  bool is_interrupted = false;  // by a stop or the loss of its lock
  bool is_timed_out = false;
  bool ends_by_itself = true;  // no signal cuts it short
  // Its second process has left the session and the first process's branch.
  bool has_daemon = false;
  bool is_signalled = false;  // by its watchdog
  bool is_killed = false;     // likewise
};

// Checks each run against the earlier ones of its job (engine/jobs/README.md,
// J1 to J4).
class JobJudge {
 public:
  using Runs = std::deque<SimulatedRun>;

  // `now` is what a right wall clock shows.
  Complaint Check(const SimulatedRun& run, const JobPolicy& policy,
                  absl::Time now);
  // The reference stays valid.
  SimulatedRun& Add(const SimulatedRun& run) {
    return runs_[run.order.job].emplace_back(run);
  }
  void NoteTrigger(const std::string& job) { ++triggers_[job]; }

  void NoteMessage(const JobMessage& message);
  // Once a later tick has started, `tick` must have started or been reported
  // (J8 and J9). Every schedule of the job has it.
  Complaint CheckTrace(const std::string& job, absl::Time tick);

  // In the order of their starts.
  const Runs& RunsOf(const std::string& job) { return runs_[job]; }
  // What all runners have logged, in order.
  const std::vector<JobMessage>& LogOf(const std::string& job) {
    return logs_[job];
  }
  const std::vector<JobDrop>& DropsOf(const std::string& job) {
    return drops_[job];
  }
  uint64_t CountLines(const std::string& job, absl::string_view part);
  uint64_t CountDropped(const std::string& job, absl::string_view reason);

 private:
  std::map<std::string, Runs> runs_;
  std::map<std::string, std::vector<JobDrop>> drops_;
  std::map<std::string, std::vector<JobMessage>> logs_;
  std::map<std::string, int64_t> triggers_;
};

}  // namespace cachalot::sim

#endif  // SIM_JOBS_JOB_JUDGE_H_
