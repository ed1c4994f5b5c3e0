#include "engine/core/voter_clocks.h"

#include <cstdint>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr NodeId kAnn = {1, 1};
constexpr NodeId kBob = {2, 2};
constexpr NodeId kEve = {3, 3};

TEST(VoterClocksTest, AFollowerReportsOnceASecondAndToEachNewLeader) {
  VoterClocks clocks;
  const FastInstant now;
  EXPECT_TRUE(clocks.TakeDueReport(now, kAnn));
  EXPECT_FALSE(clocks.TakeDueReport(now + VoterClocks::kInterval / 2, kAnn));
  EXPECT_TRUE(clocks.TakeDueReport(now + VoterClocks::kInterval, kAnn));
  EXPECT_TRUE(clocks.TakeDueReport(now + VoterClocks::kInterval, kBob));
}

TEST(VoterClocksTest, TheLastReportOfEachVoterAdvancesUntilItIsTooOld) {
  const std::vector<Voter> voters = {{.id = kAnn}, {.id = kBob}};
  VoterClocks clocks;
  const FastInstant now;
  clocks.Hear(now, kAnn, 100, voters);
  clocks.Hear(now, kAnn, 200, voters);
  clocks.Hear(now, kBob, 300, voters);
  clocks.Hear(now, kEve, 400, voters);
  EXPECT_THAT(clocks.Read(now + absl::Nanoseconds(5), voters),
              testing::ElementsAre(205, 305));
  EXPECT_THAT(clocks.Read(now, {{.id = kBob}, {.id = kEve}}),
              testing::ElementsAre(300));
  EXPECT_THAT(clocks.Read(now + 2 * VoterClocks::kAgeMax, voters),
              testing::IsEmpty());
}

}  // namespace
}  // namespace cachalot
