// What can be seen of a node from outside.

#include <string>

#include "gtest/gtest.h"
#include "tests/engine/node/scripted_node_test.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

using NodeViewsTest = ScriptedNodeTest;

TEST_F(NodeViewsTest, LocksAndTheirLimitsNeedACopyOfTheTable) {
  Start();
  EXPECT_EQ(node_->LocalLocks({}, core_.now).outcome, Outcome::kUnavailable);
  std::string names;
  for (const LimitUse& use : node_->ListLimits()) names += use.name + " ";
  EXPECT_EQ(names, "watches member_watches ");

  StartAsLeader();
  Submit(Try("a"));
  EXPECT_EQ(node_->LocalLocks({}, core_.now).locks.size(), 1);
  EXPECT_GT(node_->ListLimits().size(), 2);
}

TEST_F(NodeViewsTest, AVotersCopyCountsUntilALeaderServesItWithoutTheLog) {
  StartAsFollower();
  RefuseStream(2);
  EXPECT_TRUE(node_->has_table_copy());
  GrantSession();
  EXPECT_FALSE(node_->has_table_copy());
}

TEST_F(NodeViewsTest, AFailedMemberIsAnObstacleUnlessItsAddressIsDeserted) {
  core_.options.keeps_log = false;
  StartAsLeader();
  Greet(2);
  Hear(2, Gossip{{Fact(3, MemberState::kFailed), Fact(2, MemberState::kLeft)}});
  EXPECT_NE(node_->FindLeaveObstacle(), "");
  RefuseStream(3);
  EXPECT_EQ(node_->FindLeaveObstacle(), "");
  Deliver(LinkChanged{At(3), /*up=*/true});
  EXPECT_NE(node_->FindLeaveObstacle(), "");
}

TEST_F(NodeViewsTest, NamesakesAreLiveAgentsOfOneNameThatBothKeepALog) {
  const Profile agent = {.keeps_log = true, .is_agent = true};
  const auto namesakes = [this](const Profile& own, const Profile& other,
                                const std::string& name) {
    core_.options.keeps_log = own.keeps_log;
    core_.options.is_agent = own.is_agent;
    StartAsFollower();
    Envelope hello = From(4, PushPull{.members = {{Id(4), At(4), name}}});
    hello.profile = Announced(other);
    Deliver(Frame(hello));
    return node_->Diagnose().namesakes.size();
  };
  for (const Profile& lesser :
       {Profile{.keeps_log = true}, Profile{.is_agent = true}}) {
    EXPECT_EQ(namesakes(lesser, agent, "n1"), 0);
    EXPECT_EQ(namesakes(agent, lesser, "n1"), 0);
  }
  EXPECT_EQ(namesakes(agent, agent, "n4"), 0);
  EXPECT_EQ(namesakes(agent, agent, "n1"), 1);
  Hear(2, Gossip{{{Id(4), At(4), "n1", 0, MemberState::kSuspect}}});
  EXPECT_TRUE(node_->Diagnose().namesakes.empty());
}

}  // namespace
}  // namespace cachalot
