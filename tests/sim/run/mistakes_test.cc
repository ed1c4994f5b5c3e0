#include "sim/run/mistakes.h"

#include <cstdint>

#include "gtest/gtest.h"
#include "sim/run/plan.h"
#include "sim/run/runner.h"

namespace cachalot::sim {
namespace {

using Mistake = MistakeTrial::Mistake;

class MistakeTest : public testing::TestWithParam<Mistake> {};

TEST_P(MistakeTest, NoValueIsLost) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    ChoiceSource choices(seed);
    const RunResult result =
        RunPlan(Plan::ForMistakes({.machines = seed >= 4 ? 2U : 3U,
                                   .all_found = seed == 3 || seed == 5,
                                   .mistakes = {GetParam()}}),
                &choices);
    ASSERT_EQ(result.violation.value_or(Violation()).sentence, "")
        << "seed " << seed;
    EXPECT_EQ(result.faults.At(Fault::kMistake).applied, 1U);
  }
}

INSTANTIATE_TEST_SUITE_P(
    Mistakes, MistakeTest,
    testing::Values(Mistake::kNewcomer, Mistake::kWrongOrder,
                    Mistake::kStaleDirectory, Mistake::kEmptyMajority,
                    Mistake::kLateSurvivor, Mistake::kForcedBootstrap,
                    Mistake::kAllLeave, Mistake::kLateBackup,
                    Mistake::kRollback));

}  // namespace
}  // namespace cachalot::sim
