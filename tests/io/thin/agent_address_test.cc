#include "io/thin/agent_address.h"

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr absl::Duration kPatience = absl::Seconds(30);

Address At(const std::string& text) { return Address::Parse(text).value(); }

// Shared with the threads that resolve.
struct NameServer {
  absl::Mutex mutex;  // held: it does not answer
  std::vector<Address> addresses;
  int lookups = 0;
};

class AgentAddressTest : public testing::Test {
 protected:
  void Publish(const std::vector<Address>& addresses) {
    absl::MutexLock lock(&server_->mutex);
    server_->addresses = addresses;
    server_->lookups = 0;
  }
  int lookups() {
    absl::MutexLock lock(&server_->mutex);
    return server_->lookups;
  }
  // The zero address if there is none yet.
  Address Next() {
    const auto next = agent_.Next();
    return next.has_value() ? next->value_or(Address()) : Address();
  }
  static bool Eventually(const std::function<bool()>& is_so) {
    const absl::Time deadline = absl::Now() + kPatience;
    while (!is_so()) {
      if (absl::Now() > deadline) return false;
      std::this_thread::yield();
    }
    return true;
  }
  void Learn(const std::string& host) {
    Publish({At(host + ":1")});
    ASSERT_TRUE(Eventually([&] { return Next() == At(host + ":7947"); }));
  }

  std::shared_ptr<NameServer> server_ = std::make_shared<NameServer>();
  AgentAddress agent_{"lock1:7947",
                      [server = server_](const std::string&)
                          -> absl::StatusOr<std::vector<Address>> {
                        absl::MutexLock lock(&server->mutex);
                        ++server->lookups;
                        if (server->addresses.empty())
                          return absl::UnavailableError("down");
                        return server->addresses;
                      }};
};

TEST_F(AgentAddressTest, FollowsANameThatHasMovedWithoutWaitingForIt) {
  Learn("10.0.0.2");
  {
    absl::MutexLock silent(&server_->mutex);
    for (int i = 0; i < 3; ++i) EXPECT_EQ(Next(), At("10.0.0.2:7947"));
  }
  Learn("10.0.0.9");
}

TEST_F(AgentAddressTest, TriesEachAddressOfANameInTurn) {
  Publish({At("10.0.0.2:1"), At("10.0.0.1:1")});
  ASSERT_TRUE(Eventually([&] { return Next() == At("10.0.0.1:7947"); }));
  EXPECT_EQ(Next(), At("10.0.0.2:7947"));
  EXPECT_EQ(Next(), At("10.0.0.1:7947"));
}

TEST_F(AgentAddressTest, KnowsASpareAgentBeforeTheNameServerFails) {
  Publish({At("10.0.0.2:1")});
  agent_.Prefetch();
  ASSERT_TRUE(Eventually([&] { return lookups() == 1; }));
  Publish({});
  EXPECT_TRUE(Eventually([&] { return Next() == At("10.0.0.2:7947"); }));
}

TEST_F(AgentAddressTest, KeepsItsAgentIfTheNameServerFails) {
  Learn("10.0.0.2");
  Publish({});
  EXPECT_TRUE(Eventually([&] {
    EXPECT_EQ(Next(), At("10.0.0.2:7947"));
    return lookups() >= 2;
  }));
}

}  // namespace
}  // namespace cachalot
