#include "sim/recovery/election.h"

#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

// The leader has begun to hand all votes to a voter that is then forced out.
class InterruptedHandoverTest : public testing::Test {
 protected:
  const NodeId heir_ = {1, 1};
  const NodeId leader_ = {2, 2};
  const NodeId follower_ = {3, 3};
  const Configuration before_ = {.voters = {{heir_}, {leader_}, {follower_}}};
  const Configuration joint_ = {.voters = {{heir_}},
                                .outgoing = before_.voters};
};

TEST_F(InterruptedHandoverTest, TheChangeInOneLogBlocksEveryElection) {
  EXPECT_FALSE(CanElect({{leader_, Term(2), LogIndex(72), joint_},
                         {follower_, Term(2), LogIndex(71), before_}}));
}

TEST_F(InterruptedHandoverTest, ALaterTermOutvotesTheChange) {
  EXPECT_TRUE(CanElect({{leader_, Term(2), LogIndex(72), joint_},
                        {follower_, Term(3), LogIndex(71), before_}}));
}

TEST_F(InterruptedHandoverTest, TheHeirWouldHaveCompletedIt) {
  EXPECT_TRUE(CanElect({{leader_, Term(2), LogIndex(72), joint_},
                        {heir_, Term(2), LogIndex(51), before_}}));
}

}  // namespace
}  // namespace cachalot::sim
