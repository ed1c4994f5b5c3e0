#include "engine/consensus/progress.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(ProgressTest, PatienceIsFourTimesTheDelayAndAtLeastTheElectionTimeout) {
  const absl::Duration timeout = absl::Milliseconds(300);
  const SlowInstant began = SlowInstant() + absl::Hours(1);
  Progress progress;
  progress.NoteDelay(began, began + absl::Milliseconds(10), timeout);
  EXPECT_EQ(progress.Patience(timeout), timeout);
  progress.NoteDelay(began, began + absl::Milliseconds(200), timeout);
  EXPECT_EQ(progress.Patience(timeout), absl::Milliseconds(800));
}

}  // namespace
}  // namespace cachalot
