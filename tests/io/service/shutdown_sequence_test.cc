#include "io/service/shutdown_sequence.h"

#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "tests/io/service/fake_driver.h"

namespace cachalot {
namespace {

class ShutdownSequenceTest : public testing::Test {
 protected:
  bool Begin(bool comes_back) {
    return shutdown_.Begin(
        [this](Answer&& answer) { outcomes_.push_back(answer.outcome); },
        LossReason::kLeft, {.comes_back = comes_back},
        /*hands_over=*/comes_back);
  }

  FakeDriver driver_;
  GrantTable grants_;
  ShutdownSequence shutdown_{driver_};
  std::vector<Outcome> outcomes_;
};

TEST_F(ShutdownSequenceTest, WaitsForAHolderUntilTheTimeout) {
  grants_.Add({.request = RequestId(1)}, FastInstant::Never(), nullptr,
              /*releases_itself=*/true);
  ASSERT_TRUE(Begin(/*comes_back=*/false));
  shutdown_.LeaveIfDue(driver_.now, grants_);
  EXPECT_TRUE(driver_.events.empty());
  ASSERT_EQ(shutdown_.NextDeadline(),
            driver_.now + driver_.node.lease.leave_timeout);
  shutdown_.LeaveIfDue(shutdown_.NextDeadline(), grants_);
  EXPECT_EQ(driver_.events.size(), 1u);
}

TEST_F(ShutdownSequenceTest, ALeaveDuringARestartIsFinalAndBothAreAnswered) {
  ASSERT_TRUE(Begin(/*comes_back=*/true));
  shutdown_.LeaveIfDue(driver_.now, grants_);
  EXPECT_FALSE(Begin(/*comes_back=*/false));
  ASSERT_EQ(driver_.events.size(), 2u);
  EXPECT_TRUE(std::get<LeaveRequested>(driver_.events[0]).comes_back);
  EXPECT_FALSE(std::get<LeaveRequested>(driver_.events[1]).comes_back);
  shutdown_.OnLeft();
  EXPECT_EQ(outcomes_, std::vector(2, Outcome::kOk));
}

TEST_F(ShutdownSequenceTest, ALeaveAfterARestartHasEndedIsRefused) {
  ASSERT_TRUE(Begin(/*comes_back=*/true));
  shutdown_.OnLeft();
  EXPECT_FALSE(Begin(/*comes_back=*/false));
  EXPECT_EQ(outcomes_.back(), Outcome::kRefused);
}

TEST_F(ShutdownSequenceTest, AShutdownGoesOnWhenALeaveIsRefused) {
  ASSERT_TRUE(Begin(/*comes_back=*/false));
  shutdown_.LeaveIfDue(driver_.now, grants_);
  Begin(/*comes_back=*/true);
  EXPECT_EQ(shutdown_.OnRefused().size(), 1u);
  EXPECT_TRUE(shutdown_.has_begun());
  EXPECT_TRUE(std::get<LeaveRequested>(driver_.events.back()).comes_back);
}

}  // namespace
}  // namespace cachalot
