#include "tools/cli/run/process_tree.h"

#include <linux/capability.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "gtest/gtest.h"
#include "io/os/forked_child.h"
#include "tests/runner/needs.h"

namespace cachalot::tools {
namespace {

// A process that no signal has reached ends by SIGALRM after so many seconds.
constexpr unsigned kLifetime = 30;

// Runs `body` in a child, and returns its exit code, or -1 after a signal.
int InChild(absl::FunctionRef<int()> body) {
  const int status = ForkedChild::Start(body).value().Wait();
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

int Idle() {
  alarm(kLifetime);
  return pause();
}

// Starts an idle child in a new session, and waits until it has run `prepare`.
void Spawn(absl::FunctionRef<void()> prepare = [] {}) {
  std::array<int, 2> ready = {};
  CHECK(pipe(ready.data()) == 0);
  const auto in_child = [&] {
    setsid();
    prepare();
    CHECK(write(ready[1], "", 1) == 1);
    return Idle();
  };
  ForkedChild::Start(in_child).value().Detach();
  close(ready[1]);
  char byte = 0;
  CHECK(read(ready[0], &byte, 1) == 1);
  close(ready[0]);
}

// Reaps the whole tree, and counts the processes that `signal` has ended.
int CountEndedBy(
    int signal, const ProcessTree& tree,
    absl::FunctionRef<void()> before_each = [] {}) {
  int count = 0;
  while (!tree.IsEmpty()) {
    before_each();
    int status = 0;
    CHECK(wait(&status) > 0);
    if (status == signal) ++count;
  }
  return count;
}

int ReadCalls() {
  std::ifstream file("/proc/thread-self/io");
  std::string name;
  while (file >> name && name != "syscr:") {
  }
  int count = 0;
  file >> count;
  return count;
}

// Runs `body` without privileges, under a /proc that hides the processes that
// are not dumpable.
[[maybe_unused]] int UnderHidepid(absl::FunctionRef<int()> body) {
  return InChild([&] {
    CHECK(unshare(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWPID) == 0);
    return InChild([&] {
      // Unlike "invisible", this makes no exception for root's group.
      CHECK(mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC,
                  "hidepid=ptraceable") == 0);
      __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
      std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> none = {};
      CHECK(syscall(SYS_capset, &header, none.data()) == 0);
      return InChild(body);
    });
  });
}

[[maybe_unused]] void Hide() {
  prctl(PR_SET_DUMPABLE, 0);
  const std::string stat = absl::StrCat("/proc/", getpid(), "/stat");
  CHECK(InChild([&] { return std::ifstream(stat).is_open() ? 1 : 0; }) == 0);
}

TEST(ProcessTreeTest, KillsAllSessionsButNoEarlierChild) {
  for (const bool lists_children : {ProcEntry::CanListChildren(), false}) {
    const auto killed = [&] {
      ForkedChild outsider = ForkedChild::Start(Idle).value();
      ProcessTree tree(lists_children);
      Spawn([] { Spawn([] { Spawn(); }); });
      tree.Kill(std::nullopt);
      const int count = CountEndedBy(SIGKILL, tree);
      outsider.Signal(SIGTERM);
      return outsider.Wait() == SIGTERM ? count : 0;
    };
    EXPECT_EQ(InChild(killed), 3) << lists_children;
  }
}

TEST(ProcessTreeTest, TheCostDoesNotGrowWithTheHostsOtherProcesses) {
  SKIP_WITHOUT("io-accounting");
  const auto reads = [] {
    ProcessTree tree;
    Spawn([] { Spawn(); });
    const int before = ReadCalls();
    tree.Kill(std::nullopt);
    const int count = ReadCalls() - before;
    CHECK(CountEndedBy(SIGKILL, tree) == 2);
    return count < 255 ? count : 255;
  };
  constexpr int kCrowd = 100;
  std::vector<ForkedChild> crowd;
  crowd.reserve(kCrowd);
  for (int i = 0; i < kCrowd; ++i) {
    crowd.push_back(ForkedChild::Start(Idle).value());
  }
  const int count = InChild(reads);
  EXPECT_GT(count, 0);
  EXPECT_LT(count, kCrowd);
}

// TSan has a thread in each process, which rules out a new user namespace.
#if !defined(__SANITIZE_THREAD__)
TEST(ProcessTreeTest, FindsTheChildrenOfEveryThread) {
  const auto terminated = [] {
    ProcessTree tree;
    Spawn([] {
      std::array<int, 2> spawned = {};
      CHECK(pipe(spawned.data()) == 0);
      std::thread([spawned] {
        Spawn();
        CHECK(write(spawned[1], "", 1) == 1);
        pause();
      }).detach();
      char byte = 0;
      CHECK(read(spawned[0], &byte, 1) == 1);
    });
    tree.Terminate(std::nullopt);
    return CountEndedBy(SIGTERM, tree);
  };
  EXPECT_EQ(InChild(terminated), 2);
}

TEST(ProcessTreeTest, TerminatesAProcessThatProcHides) {
  SKIP_WITHOUT("user-namespaces");
  const auto terminated = [] {
    ProcessTree tree;
    Spawn([] { Spawn(Hide); });
    tree.Terminate(std::nullopt);
    return CountEndedBy(SIGTERM, tree);
  };
  EXPECT_EQ(UnderHidepid(terminated), 2);
}

TEST(ProcessTreeTest, KillsTheDescendantsOfAHiddenProcess) {
  SKIP_WITHOUT("user-namespaces");
  const auto killed = [] {
    ProcessTree tree;
    Spawn([] {
      Hide();
      Spawn([] { Spawn(); });
    });
    return CountEndedBy(SIGKILL, tree, [&] { tree.Kill(std::nullopt); });
  };
  EXPECT_EQ(UnderHidepid(killed), 3);
}
#endif

}  // namespace
}  // namespace cachalot::tools
