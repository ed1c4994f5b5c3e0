#include "io/os/forked_child.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>

#include "gtest/gtest.h"
#include "io/os/process_id.h"

namespace cachalot {
namespace {

ForkedChild StartIdle() {
  return ForkedChild::Start([] {
           alarm(120);
           return pause();
         })
      .value();
}

// From now on the system call `number` of this process has `result`.
bool Intercept(uint32_t number, uint32_t result) {
  sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, result),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
  const sock_fprog filter = {std::size(steps), steps};
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

bool DieAtKill() { return Intercept(SYS_kill, SECCOMP_RET_KILL_PROCESS); }

TEST(ProcessIdTest, RefusesNumbersThatMeanManyProcesses) {
  for (const pid_t number : {-2, -1, 0, 1}) {
    EXPECT_FALSE(ProcessId::From(number).has_value()) << number;
  }
  EXPECT_EQ(ProcessId::From(2).value().number(), 2);
}

TEST(ForkedChildTest, KeepsTheStatus) {
  ForkedChild child = ForkedChild::Start([] { return 7; }).value();
  EXPECT_EQ(child.Wait(), W_EXITCODE(7, 0));
  EXPECT_EQ(child.Poll(), W_EXITCODE(7, 0));
  EXPECT_EQ(child.Kill(), W_EXITCODE(7, 0));
}

TEST(ForkedChildTest, AFailedForkIsAnErrorAndSendsNoSignal) {
  const auto fails = [] {
    if (!DieAtKill() || !Intercept(SYS_clone, SECCOMP_RET_ERRNO | EAGAIN)) {
      return 2;
    }
    return ForkedChild::Start([] { return 0; }).ok() ? 1 : 0;
  };
  EXPECT_EQ(ForkedChild::Start(fails).value().Wait(), 0);
}

TEST(ForkedChildTest, SendsNoSignalToAReapedChild) {
  const auto signals_late = [] {
    ForkedChild child = ForkedChild::Start([] { return 0; }).value();
    child.Wait();
    if (!DieAtKill()) return 2;
    child.Signal(SIGTERM);
    return child.Kill();
  };
  EXPECT_EQ(ForkedChild::Start(signals_late).value().Wait(), 0);
}

TEST(ForkedChildTest, OnlyTheOwnerKillsTheChild) {
  std::optional<ForkedChild> former = StartIdle();
  ForkedChild owner = std::move(*former);
  former.reset();
  ForkedChild::Start([&] { return owner.Kill(); }).value().Wait();
  EXPECT_EQ(owner.Poll(), std::nullopt);
  owner.Signal(SIGTERM);
  EXPECT_EQ(owner.Wait(), SIGTERM);
}

TEST(ForkedChildTest, AReplacedOrDestroyedChildIsReaped) {
  std::optional<ForkedChild> child = StartIdle();
  const pid_t first = child->pid();
  *child = StartIdle();
  EXPECT_EQ(waitpid(first, nullptr, WNOHANG), -1);
  const pid_t second = child->pid();
  child.reset();
  EXPECT_EQ(waitpid(second, nullptr, WNOHANG), -1);
}

}  // namespace
}  // namespace cachalot
