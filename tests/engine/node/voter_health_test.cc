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

// Its time of last answer starts at the present, but it may have failed.
TEST_F(VoterHealthTest, AVoterIsSilentUntilItsFirstAnswer) {
  Lead();
  Consensus& consensus = core_.consensus;
  consensus.ChangeVoters(core_.now.slow, {{kSelf, At(1)}, {kOther, At(2)}});
  Save();
  ASSERT_TRUE(core_.AnsweredLately(kOther));
  EXPECT_EQ(JudgeVoters(core_, NodeId()).at(1).state,
            VoterHealth::State::kSilent);
  const AppendReply reply = {.term = consensus.term(),
                             .accepted = true,
                             .index = consensus.last_index()};
  consensus.Receive(core_.now.slow, kOther, reply, core_.out);
  EXPECT_EQ(JudgeVoters(core_, NodeId()).at(1).state,
            VoterHealth::State::kPresent);
}

}  // namespace
}  // namespace cachalot
