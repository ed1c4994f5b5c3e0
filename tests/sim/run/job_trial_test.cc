#include <cstdint>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/run/runner.h"

namespace cachalot::sim {
namespace {

// Its violation; empty if it has none.
std::string RunJobTrial(uint64_t seed, absl::Duration latency) {
  ChoiceSource choices(seed);
  Plan plan = Plan::ForJobTrial(&choices);
  plan.agents.latency.max += latency;
  return RunPlan(plan, &choices, {}).violation.value_or(Violation()).sentence;
}

TEST(JobTrialTest, TheSchedulerMeetsItsBounds) {
  for (uint64_t seed = 1; seed <= 10; ++seed)
    EXPECT_EQ(RunJobTrial(seed, absl::ZeroDuration()), "") << seed;
}

TEST(JobTrialTest, ALateRunIsCaught) {
  EXPECT_THAT(RunJobTrial(1, absl::Milliseconds(200)),
              testing::HasSubstr("a job trial expects"));
}

TEST(JobTrialTest, EachEpisodeHasItsResult) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    ChoiceSource choices(seed);
    const RunResult result = RunPlan(Plan::ForJobEpisodes(&choices), &choices);
    EXPECT_EQ(result.violation.value_or(Violation()).sentence, "") << seed;
  }
}

}  // namespace
}  // namespace cachalot::sim
