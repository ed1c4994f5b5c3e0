#include "sim/jobs/tick_sum.h"

#include <cstdint>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/jobs/job_stage.h"

namespace cachalot::sim {
namespace {

using testing::HasSubstr;

// The job has a tick each second. Those of the seconds 1 and 4 have run.
class TickSumTest : public testing::Test {
 protected:
  void SetUp() override {
    for (const int64_t second : {1, 4}) {
      const absl::Time tick = absl::FromUnixSeconds(second);
      judge_.Add({.order = {.job = "job", .tick = tick}});
      status_.current = JobRun{.tick = tick};
      status_.EndRun(0, absl::ZeroDuration());
    }
  }
  void Drop(int64_t first, int64_t last, uint64_t count, const char* reason) {
    const JobDrop drop = {absl::FromUnixSeconds(first),
                          absl::FromUnixSeconds(last), count, 1, reason};
    judge_.NoteMessage({.job = "job", .drop = drop});
    status_.AddDrop(drop);
  }
  std::string OfLog() { return sum_.CheckLog(judge_).value_or(""); }
  std::string OfHistory() { return sum_.CheckHistory(status_).value_or(""); }

 private:
  TickSum sum_ = {"job", Every(absl::Seconds(1)), absl::UnixEpoch()};
  JobJudge judge_;
  JobStatus status_;
};

TEST_F(TickSumTest, EachTickNeedsATrace) {
  Drop(2, 2, 1, JobDrop::kOverlap);
  EXPECT_THAT(OfLog(), HasSubstr("neither started nor been dropped"));
  EXPECT_THAT(OfHistory(), HasSubstr("00:00:03+00:00 0 times"));
  Drop(3, 3, 1, JobDrop::kMissed);
  EXPECT_EQ(OfLog() + OfHistory(), "");
}

TEST_F(TickSumTest, ATickThatHasStartedIsNotDropped) {
  Drop(2, 4, 3, JobDrop::kMissed);
  EXPECT_THAT(OfLog(), HasSubstr("2 times"));
  EXPECT_THAT(OfHistory(), HasSubstr("2 times"));
}

TEST_F(TickSumTest, OnlyTheLogMayHaveARunAsUnreportedToo) {
  Drop(2, 4, 3, JobDrop::kUnreported);
  EXPECT_EQ(OfLog(), "");
  EXPECT_THAT(OfHistory(), HasSubstr("2 times"));
}

TEST_F(TickSumTest, ADropCountsItsTicks) {
  Drop(2, 3, 1, JobDrop::kMissed);
  EXPECT_THAT(OfLog(), HasSubstr("has 2 ticks"));
  EXPECT_THAT(OfHistory(), HasSubstr("has 2 ticks"));
}

}  // namespace
}  // namespace cachalot::sim
