#include "io/service/shutdown_sequence.h"

#include <vector>

#include "gtest/gtest.h"
#include "tests/io/service/fake_driver.h"

namespace cachalot {
namespace {

class ShutdownSequenceTest : public testing::Test {
 protected:
  bool Begin(bool comes_back) {
    return shutdown_.Add(
        [this](Answer&& answer) { outcomes_.push_back(answer.outcome); },
        {.comes_back = comes_back});
  }

  FakeDriver driver_;
  ShutdownSequence shutdown_{driver_};
  std::vector<Outcome> outcomes_;
};

TEST_F(ShutdownSequenceTest, ALeaveDuringARestartIsFinalAndBothAreAnswered) {
  ASSERT_TRUE(Begin(/*comes_back=*/true));
  ASSERT_TRUE(Begin(/*comes_back=*/false));
  shutdown_.OnRequested({.comes_back = false});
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
  Begin(/*comes_back=*/true);
  EXPECT_EQ(shutdown_.OnRefused().size(), 1u);
  EXPECT_TRUE(shutdown_.has_begun());
}

// The engine has stopped by then, and only waits for its last save.
TEST_F(ShutdownSequenceTest, ALeaveThatCameTooLateToEndTheVoteIsRefused) {
  driver_.node.keeps_log = true;
  driver_.members = {{.role = MemberRole::kVoter}};
  Begin(/*comes_back=*/true);
  Begin(/*comes_back=*/false);
  shutdown_.OnRequested({.comes_back = false});
  shutdown_.OnLeft();
  Begin(/*comes_back=*/false);
  EXPECT_EQ(outcomes_,
            (std::vector{Outcome::kOk, Outcome::kRefused, Outcome::kRefused}));
}

}  // namespace
}  // namespace cachalot
