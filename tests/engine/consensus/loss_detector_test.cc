#include "engine/consensus/loss_detector.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

class LossDetectorTest : public testing::Test {
 protected:
  void Stall(int count, absl::Duration every) {
    for (int i = 0; i < count; ++i) {
      now_ = now_ + every;
      detector_.NoteStall(now_ - absl::Milliseconds(150), now_);
    }
  }
  bool DelaysFailover() const {
    return detector_.LeaderSilenceMax(now_) > absl::ZeroDuration();
  }

  SlowInstant now_ = SlowInstant() + absl::Hours(1);
  LossDetector detector_;
};

TEST_F(LossDetectorTest, OccasionalStallsDoNotDelayAFailover) {
  Stall(1000, absl::Seconds(6));
  EXPECT_FALSE(DelaysFailover());
}

TEST_F(LossDetectorTest, OnePauseCountsOnceForAllStreams) {
  Stall(8, absl::Microseconds(10));
  EXPECT_FALSE(DelaysFailover());
}

TEST_F(LossDetectorTest, FailoverIsQuickAgainSoonAfterHoursOfLoss) {
  Stall(10000, absl::Seconds(1));
  EXPECT_TRUE(DelaysFailover());
  now_ = now_ + absl::Seconds(30);
  EXPECT_FALSE(DelaysFailover());
}

}  // namespace
}  // namespace cachalot
