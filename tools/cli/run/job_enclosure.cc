#include "tools/cli/run/job_enclosure.h"

#include <sys/prctl.h>
#include <unistd.h>

#include "absl/status/statusor.h"
#include "io/os/forked_child.h"

namespace cachalot::tools {

bool JobEnclosure::Start(JobState& state, absl::FunctionRef<int()> body) {
  if (!dead_man_switch_.is_open()) return false;
  absl::StatusOr<ForkedChild> command = ForkedChild::Start([&] {
    state.command = getpid();
    setpgid(0, 0);
    cgroup_.Enter();
    dead_man_switch_.Arm(getpid());
    dead_man_switch_.Close();
    return body();
  });
  if (!command.ok()) return false;
  command->Detach();  // the Watchdog reaps every process of the job
  setpgid(command->pid(), command->pid());  // whichever of the two is first
  state.command = command->pid();
  prctl(PR_SET_NAME, "cachalot-watch");
  return true;
}

}  // namespace cachalot::tools
