// What an agent tells systemd, whose part the test plays.

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "io/os/socket.h"
#include "tools/base/child_process.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

class ServiceTest : public testing::Test {
 protected:
  ServiceTest()
      : name_(absl::StrCat("@cachalot-test-", getpid())),
        fd_(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = {}};
    name_.copy(address.sun_path, sizeof(address.sun_path) - 1);
    address.sun_path[0] = '\0';  // a name in no file system
    const auto length =
        static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name_.size());
    is_bound_ = bind(fd_.get(), reinterpret_cast<const sockaddr*>(&address),
                     length) == 0;
    setenv("NOTIFY_SOCKET", name_.c_str(), 1);
    setenv("WATCHDOG_USEC", "200000", 1);
  }
  ~ServiceTest() override {
    unsetenv("NOTIFY_SOCKET");
    unsetenv("WATCHDOG_USEC");
  }

  // Whether something with `news` comes in time.
  bool Hears(const std::string& news,
             absl::Duration timeout = absl::Seconds(30)) {
    const absl::Time deadline = absl::Now() + timeout;
    while (absl::Now() < deadline) {
      pollfd wanted = {.fd = fd_.get(), .events = POLLIN, .revents = 0};
      if (poll(&wanted, 1, 100) < 1) continue;
      std::string heard(1000, '\0');
      const ssize_t size = recv(fd_.get(), heard.data(), heard.size(), 0);
      heard.resize(size < 0 ? 0 : static_cast<size_t>(size));
      if (absl::StrContains(heard, news)) return true;
    }
    return false;
  }

  const std::string name_;
  const FileDescriptor fd_;
  bool is_bound_ = false;
};

TEST_F(ServiceTest, HearsThatItIsReadyThatItLivesAndThatItStops) {
  ASSERT_TRUE(is_bound_);
  AgentCluster cluster = AgentCluster::Create({.size = 1}).value();
  ASSERT_TRUE(cluster.Start(0).ok());
  EXPECT_TRUE(Hears("READY=1"));
  EXPECT_TRUE(Hears("WATCHDOG=1"));
  EXPECT_TRUE(Hears("WATCHDOG=1"));
  // Its thread answers no more, though the process is there.
  cluster.ProcessOf(0).Signal(SIGSTOP);
  while (Hears("", absl::Milliseconds(300))) {
  }
  EXPECT_FALSE(Hears("WATCHDOG=1", absl::Seconds(1)));
  cluster.ProcessOf(0).Signal(SIGCONT);
  EXPECT_TRUE(Hears("WATCHDOG=1"));
  cluster.ProcessOf(0).Signal(SIGTERM);
  EXPECT_TRUE(Hears("STOPPING=1"));
}

TEST_F(ServiceTest, ReportsItsStatusBeforeItFindsACluster) {
  ASSERT_TRUE(is_bound_);
  AgentCluster cluster = AgentCluster::Create({.size = 3}).value();
  ASSERT_TRUE(cluster.Start(0).ok());
  EXPECT_TRUE(Hears("STATUS=looking for the cluster"));
}

}  // namespace
}  // namespace cachalot::tools
