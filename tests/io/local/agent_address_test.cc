#include "io/local/agent_address.h"

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using testing::ElementsAre;

constexpr absl::Duration kPatience = absl::Seconds(30);

Address At(const std::string& text) { return Address::Parse(text).value(); }

// Shared with the threads that resolve.
struct NameServer {
  std::vector<Address> addresses;  // set before the first failure
  absl::Notification may_answer;
  std::atomic<int> lookups = 0;
};

class AgentAddressTest : public testing::Test {
 protected:
  void SetUp() override { agent_.NoteReached(At("10.0.0.2:7947")); }

  // Fails to connect until a lookup has been taken into account.
  std::vector<Address> AfterALookup() {
    server_->may_answer.Notify();
    const absl::Time deadline = absl::Now() + kPatience;
    while (server_->lookups < 2 && absl::Now() < deadline) {
      EXPECT_TRUE(agent_.Candidates().ok());
      agent_.NoteUnreachable();
      std::this_thread::yield();
    }
    EXPECT_GE(server_->lookups, 2);
    return agent_.Candidates().value();
  }

  std::shared_ptr<NameServer> server_ = std::make_shared<NameServer>();
  AgentAddress agent_{
      "lock1:7947",
      [server = server_](
          const std::string&) -> absl::StatusOr<std::vector<Address>> {
        ++server->lookups;
        server->may_answer.WaitForNotificationWithTimeout(kPatience);
        if (server->addresses.empty()) return absl::UnavailableError("down");
        return server->addresses;
      }};
};

TEST_F(AgentAddressTest, FollowsANameThatHasMovedWithoutWaitingForIt) {
  server_->addresses = {At("10.0.0.9:1")};
  agent_.NoteUnreachable();
  EXPECT_THAT(agent_.Candidates().value(), ElementsAre(At("10.0.0.2:7947")));
  EXPECT_THAT(AfterALookup(), ElementsAre(At("10.0.0.9:7947")));
}

TEST_F(AgentAddressTest, KeepsItsAgentWhileTheNameStillHasIt) {
  server_->addresses = {At("10.0.0.1:1"), At("10.0.0.2:1")};
  EXPECT_THAT(AfterALookup(), ElementsAre(At("10.0.0.2:7947")));
}

TEST_F(AgentAddressTest, KeepsItsAgentIfTheNameServerFails) {
  EXPECT_THAT(AfterALookup(), ElementsAre(At("10.0.0.2:7947")));
}

}  // namespace
}  // namespace cachalot
