#include "engine/core/voter_health.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

using VoterHealthTest = PartTest;

TEST_F(VoterHealthTest, ASoleVoterToleratesNoFailure) {
  Lead();
  const Survival survival = FindSurvival(core_);
  EXPECT_TRUE(survival.has_majority);
  EXPECT_EQ(survival.deaths, 0);
}

TEST_F(VoterHealthTest, AKickedVoterCountsAsLeaving) {
  Lead();
  EXPECT_NE(JudgeVoters(core_, NodeId()).at(0).state,
            VoterHealth::State::kLeaving);
  EXPECT_EQ(JudgeVoters(core_, kSelf).at(0).state,
            VoterHealth::State::kLeaving);
}

}  // namespace
}  // namespace cachalot
