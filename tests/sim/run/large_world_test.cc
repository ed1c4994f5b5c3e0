#include "sim/run/large_world.h"

#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

class LargeWorldTest : public testing::TestWithParam<uint64_t> {};

TEST_P(LargeWorldTest, NoHealthyMemberIsCalledFailedAndAllLearnOfCrashes) {
  const LargeWorldResult result =
      RunLargeWorld(GetParam(), /*seed=*/GetParam());
  ASSERT_FALSE(result.violation.has_value()) << result.violation->sentence;
  ASSERT_EQ(result.stages.size(), 7);
  EXPECT_GT(result.stages[1].settled_after, absl::ZeroDuration());
  EXPECT_LT(result.stages[1].settled_after, absl::Seconds(8));   // one crash
  EXPECT_LT(result.stages[2].settled_after, absl::Seconds(20));  // 30 %
  EXPECT_GT(result.grants, 50);
}

INSTANTIATE_TEST_SUITE_P(Members, LargeWorldTest, testing::Values(20, 50, 70));

}  // namespace
}  // namespace cachalot::sim
