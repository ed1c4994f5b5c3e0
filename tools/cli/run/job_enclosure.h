#ifndef TOOLS_CLI_RUN_JOB_ENCLOSURE_H_
#define TOOLS_CLI_RUN_JOB_ENCLOSURE_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "tools/cli/run/dead_man_switch.h"
#include "tools/cli/run/job_cgroup.h"
#include "tools/cli/run/watchdog.h"

namespace cachalot::tools {

// Starts a job inside all that can end it: a process group, a cgroup and a dead
// man's switch. Children of fork() share it.
class JobEnclosure {
 public:
  // As for JobCgroup.
  JobEnclosure(const std::string& parent, const std::string& name)
      : cgroup_(parent, name) {}

  // Makes this process the job's watchdog, which must have its ProcessTree
  // already. Its new child runs `body`, and exits with the result. False if
  // there is no process or pipe.
  bool Start(JobState& state, absl::FunctionRef<int()> body);
  // The job may outlive its supervisors.
  void Disarm() const { dead_man_switch_.Disarm(); }
  const JobCgroup& cgroup() const { return cgroup_; }

 private:
  const JobCgroup cgroup_;
  DeadManSwitch dead_man_switch_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_JOB_ENCLOSURE_H_
