#ifndef TESTS_IO_TESTING_THREE_MEMBERS_H_
#define TESTS_IO_TESTING_THREE_MEMBERS_H_

#include <memory>
#include <string>
#include <utility>

#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "tests/io/testing/members.h"

namespace cachalot {

// While this lives the member's thread does nothing: to the others it is cut
// off, and so they are to it.
class Silenced {
 public:
  explicit Silenced(Coordinator& member) {
    absl::Notification has_begun;
    member.GetAsync("any", {.local = true}, [&has_begun, end = end_](auto) {
      has_begun.Notify();
      end->WaitForNotification();
    });
    has_begun.WaitForNotification();
  }
  ~Silenced() { end_->Notify(); }

 private:
  const std::shared_ptr<absl::Notification> end_ =
      std::make_shared<absl::Notification>();
};

// Three members of this process. Ann leads at first.
class ThreeMembers : public testing::Test {
 protected:
  // Looks again and again, for LongWait() at most.
  template <typename Condition>
  static bool Eventually(Condition is_so) {
    const absl::Time end = absl::Now() + LongWait();
    while (!is_so()) {
      if (absl::Now() > end) return false;
      absl::SleepFor(absl::Milliseconds(2));
    }
    return true;
  }

  // From here on any two go on without the third.
  void AwaitVoters() {
    ASSERT_TRUE(Eventually([this] {
      return eve_->GetStatus()->survival.deaths == 1 &&
             bob_->GetStatus()->survival.deaths == 1;
    }));
  }
  void AwaitWaiters(const std::string& key, size_t count) {
    ASSERT_TRUE(Eventually(
        [&] { return ann_->Get(key).value().waiters.size() == count; }));
  }

  static std::unique_ptr<Coordinator> Start(std::string name,
                                            CoordinatorOptions options) {
    options.name = std::move(name);
    options.lease.request_timeout = absl::Seconds(2);
    return StartFounder(std::move(options));
  }

  std::unique_ptr<Coordinator> ann_ = Start("ann", Founder());
  std::unique_ptr<Coordinator> bob_ =
      Start("bob", Member({ann_->address().ToString()}));
  std::unique_ptr<Coordinator> eve_ =
      Start("eve", Member({ann_->address().ToString()}));
};

}  // namespace cachalot

#endif  // TESTS_IO_TESTING_THREE_MEMBERS_H_
