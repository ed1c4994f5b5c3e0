// When the library ends the process, and when it lets exit() do so.

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <stop_token>
#include <thread>

#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/recipes/election.h"
#include "tests/io/testing/members.h"

namespace cachalot {
namespace {

class ProcessEndTest : public testing::Test {
 protected:
  ProcessEndTest() { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  static void BeStuck() {
    absl::Notification().WaitForNotificationWithTimeout(LongWait());
    std::_Exit(EXIT_FAILURE);
  }
  static void LeadAndIgnoreTheSignal() {
    const auto member = StartFounder();
    Election election(member.get(), "scheduler", {.ttl = absl::Seconds(2)});
    const auto work = [&](const HeldLock& held, const std::stop_token&) {
      if (member->ForceRelease(held.key(), "a test").ok()) BeStuck();
    };
    election.Lead(work).IgnoreError();
  }
  // The static is newer than the member, as one within a function is.
  static void ExitBeside(void (*work)(const std::stop_token&)) {
    static const std::unique_ptr<Coordinator> member = StartFounder();
    static auto* const works = new absl::Notification();
    std::thread([work] {
      member
          ->RunUnderLock("stuck", {},
                         [work](const std::stop_token& stop) {
                           works->Notify();
                           work(stop);
                         })
          .IgnoreError();
    }).detach();
    works->WaitForNotificationWithTimeout(LongWait());
    std::exit(7);
  }
};

TEST_F(ProcessEndTest, LeadEndsAProcessWhoseWorkIgnoresItsSignal) {
  EXPECT_EXIT(LeadAndIgnoreTheSignal(), testing::ExitedWithCode(70),
              "election/scheduler has not returned.*ending the process");
}

TEST_F(ProcessEndTest, ExitDoesNotWaitForeverForStuckWork) {
  EXPECT_EXIT(ExitBeside([](const std::stop_token&) { BeStuck(); }),
              testing::ExitedWithCode(7), "waits for the holders of stuck");
}

TEST_F(ProcessEndTest, ExitStillWaitsForWorkThatStops) {
  const auto work = [](const std::stop_token& stop) {
    absl::Notification is_told;
    const std::stop_callback on_stop(stop, [&] { is_told.Notify(); });
    if (is_told.WaitForNotificationWithTimeout(LongWait()))
      std::fputs("the work has finished", stderr);
  };
  EXPECT_EXIT(ExitBeside(work), testing::ExitedWithCode(7),
              "the work has finished");
}

}  // namespace
}  // namespace cachalot
