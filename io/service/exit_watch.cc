#include "io/service/exit_watch.h"

#include <cstdlib>
#include <optional>

#include "io/os/virtual_thread.h"
#include "io/os/wait_deadline.h"

namespace cachalot {
namespace {

// Set in the thread that has called exit(). No other thread delays the exit.
thread_local std::optional<WaitDeadline> exit_deadline;

}  // namespace

void WatchForExit() { static_cast<void>(std::atexit(NoteExit)); }

void NoteExit() {
  if (!exit_deadline.has_value())
    exit_deadline = WaitDeadline::After(kExitWaitMax);
}

bool AwaitUnlessExitIsOverdue(const std::shared_future<absl::Status>& end) {
  return AwaitFuture(end, exit_deadline.value_or(WaitDeadline::Never()).left());
}

bool IsExiting() { return exit_deadline.has_value(); }

}  // namespace cachalot
