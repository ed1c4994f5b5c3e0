#include <cstdint>

#include "gtest/gtest.h"
#include "sim/run/plan.h"
#include "sim/run/runner.h"

namespace cachalot::sim {
namespace {

class DisasterTest : public testing::TestWithParam<Disaster> {};

TEST_P(DisasterTest, TheLastValueStaysInService) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    ChoiceSource choices(seed);
    const RunResult result =
        RunPlan(Plan::ForDisaster(&choices, GetParam()), &choices);
    ASSERT_EQ(result.violation.value_or(Violation()).sentence, "")
        << "seed " << seed;
    EXPECT_GE(result.grants, 3U);
  }
}

INSTANTIATE_TEST_SUITE_P(Disasters, DisasterTest,
                         testing::Values(Disaster::kLostMachinesReturn,
                                         Disaster::kClonedDisks,
                                         Disaster::kRevertedDisks,
                                         Disaster::kMovedMachine,
                                         Disaster::kMissingVolumes));

}  // namespace
}  // namespace cachalot::sim
