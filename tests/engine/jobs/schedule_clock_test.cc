#include "engine/jobs/schedule_clock.h"

#include <cstdint>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

// All errors are seconds by which a clock is ahead.
class ScheduleClockTest : public testing::Test {
 protected:
  absl::Time RightTime() const {
    return absl::FromUnixSeconds(1'800'000'000) + (now_ - FastInstant());
  }
  JobTime Host(int error) const {
    return {now_, RightTime() + absl::Seconds(error)};
  }
  // Returns the error of the jobs' time.
  int64_t Compare(int host, const std::vector<int>& voters,
                  absl::Duration delay = absl::ZeroDuration()) {
    const FastInstant asked_at = now_;
    std::vector<int64_t> clocks;
    clocks.reserve(voters.size());
    for (const int error : voters)
      clocks.push_back(absl::ToUnixNanos(Host(error).wall));
    now_ = now_ + delay;
    log_ += clock_.Compare(Host(host), asked_at, clocks);
    now_ = now_ + absl::Seconds(5);
    const JobTime time = clock_.Correct(Host(host));
    trust_ = time.trust;
    return absl::ToInt64Seconds(time.wall - RightTime());
  }
  int64_t CompareFirst(int host, const std::vector<int>& voters) {
    clock_ = {};
    return Compare(host, voters);
  }

  FastInstant now_ = FastInstant() + absl::Hours(1);
  ScheduleClock clock_;
  JobTime::Trust trust_ = JobTime::Trust::kUnchecked;
  std::string log_;
};

TEST_F(ScheduleClockTest, OneWrongMachineAmongThreeVotersHasNoEffect) {
  for (const int error : {-100'000'000, -3600, -3, 3, 3600, 100'000'000}) {
    EXPECT_EQ(CompareFirst(error, {0, 0, 0}), 0) << error;
    EXPECT_EQ(CompareFirst(error, {0, 0}), 0) << error;
    EXPECT_EQ(CompareFirst(0, {0, 0, error}), 0) << error;
    EXPECT_EQ(CompareFirst(error, {0, 0, error}), 0) << error;
    EXPECT_EQ(CompareFirst(error, {error, 0, 0, 0}), 0) << error;
    EXPECT_EQ(trust_, JobTime::Trust::kAccepted);
  }
}

TEST_F(ScheduleClockTest, TheHostsClockCountsWhileItAgrees) {
  EXPECT_EQ(Compare(2, {0, 0, 0}), 2);
  EXPECT_EQ(log_, "");
  EXPECT_EQ(Compare(3600, {}), 3600);
}

TEST_F(ScheduleClockTest, WithoutAMajorityTheEarliestClockCounts) {
  EXPECT_EQ(CompareFirst(3600, {0}), 0);
  EXPECT_EQ(CompareFirst(0, {3600}), 0);
  EXPECT_EQ(CompareFirst(3600, {0, 3600}), 0);
  EXPECT_EQ(CompareFirst(0, {-3600}), -3600);
  EXPECT_EQ(trust_, JobTime::Trust::kDisputed);
  EXPECT_THAT(log_, testing::HasSubstr("1h ahead of that of a voter"));
  EXPECT_EQ(CompareFirst(10, {0}), 0);
  EXPECT_EQ(trust_, JobTime::Trust::kAccepted);
}

TEST_F(ScheduleClockTest, WithoutAMajorityAClockThatWasSetIsTheWrongOne) {
  for (const int error : {-3600, 3600}) {
    EXPECT_EQ(CompareFirst(0, {0}), 0);
    EXPECT_EQ(Compare(0, {error}), 0) << error;
    EXPECT_EQ(Compare(0, {0, error}), 0) << error;
    EXPECT_EQ(Compare(error, {0}), 0) << error;
    EXPECT_EQ(trust_, JobTime::Trust::kAccepted);
    EXPECT_EQ(Compare(error, {error}), error);
  }
}

TEST_F(ScheduleClockTest, ALeaderWithoutClocksConfirmsNothing) {
  EXPECT_EQ(Compare(3600, {}), 3600);
  EXPECT_EQ(Compare(3600, {0}), 0);
}

TEST_F(ScheduleClockTest, ASetClockCountsOnlyAfterAComparison) {
  Compare(0, {0, 0, 0});
  EXPECT_GT(clock_.due(), now_);
  EXPECT_EQ(clock_.Correct(Host(3600)).wall, RightTime());
  EXPECT_EQ(clock_.due(), now_);
  EXPECT_EQ(Compare(3600, {3600, 3600, 3600}), 3600);
}

TEST_F(ScheduleClockTest, ALateAnswerNeitherBlamesNorExcusesAClock) {
  EXPECT_EQ(Compare(0, {0, 0, 0}, absl::Seconds(4)), 0);
  EXPECT_EQ(log_, "");
  clock_ = {};
  Compare(50, {0, 0, 0}, absl::Minutes(1));
  EXPECT_EQ(trust_, JobTime::Trust::kUnchecked);
  EXPECT_LE(clock_.due(), now_);
}

}  // namespace
}  // namespace cachalot
