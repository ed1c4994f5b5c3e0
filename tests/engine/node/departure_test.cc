#include "engine/lifecycle/departure.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class DepartureTest : public PartTest {
 protected:
  Departure departure_{core_.now.slow};
  Actions actions_;
};

TEST_F(DepartureTest, OnlyANodeWithALogComesBack) {
  EXPECT_TRUE(departure_.Begin(core_, {.comes_back = true}));
  EXPECT_EQ(core_.phase, Phase::kLeaving);
  EXPECT_FALSE(departure_.comes_back());
}

TEST_F(DepartureTest, APauseCanBecomeADeparture) {
  core_.options.keeps_log = true;
  departure_.Begin(core_, {.comes_back = true});
  EXPECT_TRUE(departure_.comes_back());
  EXPECT_FALSE(departure_.Begin(core_, {}));
  EXPECT_FALSE(departure_.comes_back());
}

// It leads until that change is committed, but may no longer end the cluster.
TEST_F(DepartureTest, ALeaderThatGivesTheOnlyVoteAwayNoLongerHasIt) {
  Lead();
  EXPECT_TRUE(core_.HasOnlyVote());
  Consensus& consensus = core_.consensus;
  consensus.ChangeVoters(core_.now.slow, {{kOther, At(2)}});
  Save();
  const AppendReply reply = {.term = consensus.term(),
                             .accepted = true,
                             .index = consensus.last_index()};
  consensus.Receive(core_.now.slow, kOther, reply, core_.out);
  Commit();
  ASSERT_TRUE(consensus.leads());
  ASSERT_FALSE(consensus.configuration().IsJoint());
  EXPECT_FALSE(core_.HasOnlyVote());
}

TEST_F(DepartureTest, CompletesAfterTheLastSave) {
  Lead();
  departure_.Part(core_, actions_, /*is_to_be_saved=*/true);
  departure_.FinishLeaving(core_, actions_, TimeAdvanced());
  EXPECT_TRUE(actions_.empty());
  departure_.FinishLeaving(core_, actions_,
                           StateSaved{core_.consensus.last_save()});
  EXPECT_TRUE(std::holds_alternative<LeaveCompleted>(actions_.at(0)));
}

}  // namespace
}  // namespace cachalot
