#include "tests/tools/simulation/mistakes.h"

#include <cstdint>

#include "tests/tools/simulation/helpers.h"

namespace cachalot {
namespace {

constexpr uint64_t kSeedsToFindAMistake = 20;

SimulationResult FindMistake(DepositMistake mistake) {
  return Simulate({.seeds = kSeedsToFindAMistake},
                  [&](Simulation& sim) { RunDeposits(sim, mistake); });
}

SimulationResult FindMistake(LeaderMistake mistake) {
  return Simulate({.seeds = kSeedsToFindAMistake, .faults = {.pauses = false}},
                  [&](Simulation& sim) { RunLeaders(sim, mistake); });
}

TEST(MistakesTest, AWriteWithoutATokenShrinksToOnePause) {
  const SimulationResult result = FindMistake(DepositMistake::kNoToken);
  EXPECT_EQ(result.failure, "an update was lost");
  EXPECT_THAT(result.faults, testing::ElementsAre(HasSubstr("is paused"),
                                                  HasSubstr("resumes")));
}

TEST(MistakesTest, ATokenThatIsCheckedOnlyAtTheWrite) {
  EXPECT_EQ(FindMistake(DepositMistake::kTokenOnlyAtTheWrite).failure,
            "an update was lost");
}

TEST(MistakesTest, ACheckDirectlyBeforeTheWrite) {
  EXPECT_EQ(FindMistake(DepositMistake::kCheckInsteadOfToken).failure,
            "an update was lost");
}

TEST(MistakesTest, AReleaseBeforeTheWrite) {
  EXPECT_EQ(FindMistake(DepositMistake::kReleaseBeforeTheWrite).failure,
            "an update was lost");
}

TEST(MistakesTest, AnIgnoredStopSignal) {
  EXPECT_THAT(
      FindMistake(LeaderMistake::kIgnoresStopInLead).failure,
      HasSubstr("has not returned, and its leadership is about to end"));
  EXPECT_EQ(FindMistake(LeaderMistake::kIgnoresStopUnderLock).failure,
            "two leaders work at a time");
}

TEST(MistakesTest, AShutdownAfterAPlainCampaignIsNoMistake) {
  EXPECT_EQ(FindMistake(LeaderMistake::kShutdownAfterCampaign).failure, "");
}

TEST(MistakesTest, TheCorrectedDepositRaisesNoAlarm) {
  const uint64_t seeds = SeedsOfCorrectProgram();
  int64_t deposits = 0;
  ExpectPasses({.seeds = seeds}, [&](Simulation& sim) {
    deposits += RunDeposits(sim, DepositMistake::kNone);
  });
  EXPECT_GT(deposits, 100 * seeds);
}

TEST(MistakesTest, TheCorrectedLeaderRaisesNoAlarm) {
  const uint64_t seeds = SeedsOfCorrectProgram();
  int64_t ticks = 0;
  ExpectPasses(
      {.seeds = seeds, .faults = {.pauses = false}},
      [&](Simulation& sim) { ticks += RunLeaders(sim, LeaderMistake::kNone); });
  EXPECT_GT(ticks, 100 * seeds);
}

}  // namespace
}  // namespace cachalot
