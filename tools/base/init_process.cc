#include "tools/base/init_process.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "io/os/forked_child.h"
#include "tools/base/child_process.h"

namespace cachalot::tools {
namespace {

[[noreturn]] void ServeAsInit(const ForkedChild& child,
                              const sigset_t& signals) {
  while (true) {
    siginfo_t info;
    const int signal = sigwaitinfo(&signals, &info);
    if (signal == SIGCHLD) {
      int status = 0;
      for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        if (pid == child.pid()) {
          _exit(ExitStatus::FromWaitStatus(status).value);
        }
      }
    } else if (signal > 0 && (info.si_code != SI_KERNEL || signal == SIGHUP)) {
      // A terminal sends its signals to the child as well, except for SIGHUP.
      child.Signal(signal);
    }
  }
}

}  // namespace

void ForkIfInit() {
  if (getpid() != 1) return;
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  const sighandler_t on_child = signal(SIGCHLD, SIG_DFL);
  const auto child = ForkedChild::Fork();
  if (child.ok() && child->has_value()) ServeAsInit(**child, all);
  // Also if the fork has failed: most commands work as process 1.
  signal(SIGCHLD, on_child);
  sigprocmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace cachalot::tools
