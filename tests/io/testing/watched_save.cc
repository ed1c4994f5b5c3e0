#include "tests/io/testing/watched_save.h"

#include <signal.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "gtest/gtest.h"

namespace cachalot {

WatchedSave::WatchedSave(const std::function<bool()>& save)
    : process_(ForkedChild::Start([&] {
                 ptrace(PTRACE_TRACEME, 0, nullptr, nullptr);
                 raise(SIGSTOP);
                 return save() ? 0 : 1;
               }).value()) {
  Await();
  ptrace(PTRACE_SETOPTIONS, process_.pid(), nullptr,
         PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL);
}

bool WatchedSave::Continue() {
  EXPECT_EQ(ptrace(PTRACE_SYSCALL, process_.pid(), nullptr, nullptr), 0);
  return Await();
}

void WatchedSave::Kill() { status_ = process_.Kill(); }

std::vector<std::string> WatchedSave::Finish() {
  std::vector<std::string> calls;
  while (Continue()) {
    __ptrace_syscall_info info = {};
    ptrace(PTRACE_GET_SYSCALL_INFO, process_.pid(), sizeof(info), &info);
    if (info.op != PTRACE_SYSCALL_INFO_ENTRY) continue;
    switch (info.entry.nr) {
      case SYS_pwrite64:
        calls.push_back("write");
        break;
      case SYS_fsync:
        calls.push_back("fsync");
        break;
      case SYS_fdatasync:
        calls.push_back("fdatasync");
        break;
      case SYS_renameat:
      case SYS_renameat2:
        calls.push_back("rename");
        break;
      default:
        break;
    }
  }
  return calls;
}

bool WatchedSave::has_succeeded() const {
  return WIFEXITED(status_) && WEXITSTATUS(status_) == 0;
}

bool WatchedSave::Await() {
  status_ = process_.Wait();
  return WIFSTOPPED(status_);
}

}  // namespace cachalot
