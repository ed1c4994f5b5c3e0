#include <string>
#include <variant>

#include "absl/strings/match.h"
#include "absl/time/time.h"
#include "engine/wire/codec.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"

namespace cachalot {
namespace {

class RefusedLeaveTest : public DurableClusterTest {
 protected:
  bool Leaves(int node, LeaveRequested how = {}) {
    cluster_.Deliver(node, how);
    cluster_.Run(absl::Seconds(6));
    EXPECT_FALSE(cluster_.node(node).is_leaving());
    return cluster_.has_left(node);
  }
  void RefuseStream(int from, int to) {
    cluster_.Deliver(from, LinkChanged{.peer = TestCluster::AddressOf(to),
                                       .is_refused = true});
  }
};

TEST_F(RefusedLeaveTest, TheOnlyVoterStaysUntilALearnerTakesItsVote) {
  StartMembers(2);
  Store(1, "kept", "stored");
  cluster_.CutOff(2);
  EXPECT_FALSE(Leaves(1));
  EXPECT_EQ(ValueOf(1, "kept"), "stored");
  cluster_.Run(absl::Minutes(2));
  EXPECT_TRUE(absl::StrContains(cluster_.node(1).FindLeaveObstacle(), "n2"));
  EXPECT_FALSE(Leaves(1)) << "however long the learner has been silent";
  cluster_.Reconnect(2);
  cluster_.Run(absl::Seconds(10));
  EXPECT_TRUE(Leaves(1));
  EXPECT_EQ(ValueOf(2, "kept"), "stored");
}

TEST_F(RefusedLeaveTest, ARestartedVoterRemembersItsLearner) {
  StartMembers(2);
  cluster_.Kill(2);
  cluster_.Run(absl::Seconds(30));
  Restart(1);
  Take(1, "k");
  EXPECT_FALSE(Leaves(1));
}

TEST_F(RefusedLeaveTest, ASuccessorWaitsForAMemberThatFailedBeforeItJoined) {
  StartMembers(2);
  Store(1, "kept", "stored");
  cluster_.CutOff(2);
  cluster_.Run(absl::Minutes(2));
  StartEmpty(3);
  cluster_.Run(absl::Minutes(10));
  EXPECT_TRUE(Leaves(1));
  cluster_.Run(absl::Minutes(10));
  ASSERT_FALSE(Leaves(3));
  cluster_.Reconnect(2);
  EXPECT_EQ(ValueOf(2, "kept"), "stored");
}

TEST_F(RefusedLeaveTest, ARefusedStreamProvesNothingOnceTheMemberSpeaks) {
  cluster_.Start(1, {1});
  cluster_.Start(2, {1});
  cluster_.Run(absl::Seconds(5));
  RefuseStream(1, 2);  // opened before the process started
  cluster_.Run(absl::Seconds(5));
  cluster_.CutOff(2);
  cluster_.Run(absl::Seconds(30));
  EXPECT_FALSE(Leaves(1));
}

TEST_F(RefusedLeaveTest, ARefusedStreamProvesNothingOfALaterMember) {
  cluster_.Start(1, {1});
  cluster_.Start(2, {1});
  cluster_.Run(absl::Seconds(5));
  ASSERT_TRUE(Leaves(2));
  cluster_.Kill(2);
  cluster_.Start(3, {1});
  cluster_.Run(absl::Seconds(5));
  RefuseStream(1, 2);
  // Node 1 learns of the next process only through node 3.
  cluster_.filter = [](int from, const Address& to, const std::string&) {
    return from != 2 || to != TestCluster::AddressOf(1);
  };
  cluster_.Start(2, {3});
  ASSERT_TRUE(cluster_.RunUntil([&] {
    return cluster_.node(1).membership().others().contains(
        cluster_.node(2).id());
  }));
  cluster_.CutOff(2);
  cluster_.Run(absl::Seconds(30));
  ASSERT_TRUE(Leaves(3));
  EXPECT_FALSE(Leaves(1));
}

TEST_F(RefusedLeaveTest, AVoterWithoutAQuorumKeepsItsVote) {
  StartMembers(3);
  cluster_.Kill(1);
  cluster_.Kill(2);
  cluster_.Run(absl::Minutes(1));
  EXPECT_FALSE(Leaves(3));
  EXPECT_TRUE(absl::StrContains(cluster_.RefusalOf(3), "quorum"));
  Restart(2);
  Take(3, "k");
}

TEST_F(RefusedLeaveTest, VotersThatHaveLeftMayHavePassedTheirVotesOn) {
  for (int node = 1; node <= 5; ++node)
    edits_[node] = [](NodeOptions& options) {
      options.consensus.voters_max = 3;
    };
  StartMembers(3);
  StartEmpty(4);
  StartEmpty(5);
  cluster_.Run(absl::Seconds(10));
  // Node 3 hears only the gossip.
  cluster_.filter = [](int, const Address& to, const std::string& bytes) {
    return to != TestCluster::AddressOf(3) ||
           Decode(bytes).value().message.index() <= Message(PushPull()).index();
  };
  ASSERT_TRUE(Leaves(1));
  ASSERT_TRUE(Leaves(2));
  ASSERT_TRUE(cluster_.node(4).consensus().IsVoter(cluster_.node(3).id()));
  cluster_.Kill(5);
  ASSERT_FALSE(Leaves(3));
  cluster_.filter = nullptr;
  Take(4, "k");
}

TEST_F(RefusedLeaveTest, ForceOverridesTheRefusal) {
  StartMembers(2);
  cluster_.CutOff(2);
  EXPECT_TRUE(Leaves(1, {.is_forced = true}));
}

TEST_F(RefusedLeaveTest, TheLastMemberLeavesOnceTheMissingOneIsKicked) {
  StartMembers(2);
  const NodeId missing = cluster_.node(2).id();
  cluster_.Kill(2);
  cluster_.Run(absl::Seconds(30));
  EXPECT_EQ(cluster_.Ask(1, KickRequest{missing}).outcome, Outcome::kOk);
  EXPECT_TRUE(Leaves(1));
}

TEST_F(RefusedLeaveTest, AMemberThatTheLeaderHasNeverKnownCanBeKicked) {
  StartMembers(3);
  StartEmpty(4);
  cluster_.Run(absl::Seconds(10));
  const NodeId missing = cluster_.node(4).id();
  cluster_.Kill(4);
  cluster_.Run(absl::Minutes(2));
  // A restart forgets the members without a vote.
  Restart(1);
  cluster_.Run(absl::Seconds(10));
  ASSERT_EQ(cluster_.Ask(2, TransferLeaderRequest{.to = cluster_.node(1).id()})
                .outcome,
            Outcome::kOk);
  ASSERT_EQ(cluster_.node(1).Members().size(), 3);
  ASSERT_EQ(cluster_.node(2).Members().size(), 4);
  EXPECT_EQ(cluster_.Ask(2, KickRequest{missing}).outcome, Outcome::kOk);
}

TEST_F(RefusedLeaveTest, TheLastMemberLeavesOnceTheMissingOneIsForgotten) {
  edits_[1] = [](NodeOptions& options) {
    options.membership.reap_after = absl::Minutes(1);
  };
  StartMembers(2);
  cluster_.Kill(2);
  cluster_.Run(absl::Seconds(30));
  EXPECT_FALSE(Leaves(1));
  cluster_.Run(absl::Minutes(1));
  EXPECT_TRUE(Leaves(1));
}

TEST_F(RefusedLeaveTest, ARollCallNoticesAVoterThatHasJustFailed) {
  StartMembers(3);
  cluster_.Kill(3);
  EXPECT_EQ(cluster_.Ask(2, RollCallRequest()).outcome, Outcome::kRefused);
}

TEST_F(RefusedLeaveTest, AVoterThatMayStopCountsAsStopped) {
  StartMembers(3);
  EXPECT_EQ(cluster_.Ask(2, RollCallRequest()).outcome, Outcome::kOk);
  EXPECT_EQ(cluster_.Ask(3, RollCallRequest()).outcome, Outcome::kRefused);
}

TEST_F(RefusedLeaveTest, VotersThatStopAtOnceDoNotCountOnEachOther) {
  StartMembers(3);
  cluster_.Submit(2, RollCallRequest());
  EXPECT_EQ(cluster_.Ask(3, RollCallRequest()).outcome, Outcome::kRefused);
  EXPECT_EQ(cluster_.Ask(3, RollCallRequest()).outcome, Outcome::kOk);
}

TEST_F(RefusedLeaveTest, AKickGivesNoVoteToAMemberThatHasJustFailed) {
  StartMembers(2);
  cluster_.Kill(2);
  EXPECT_EQ(cluster_.Ask(1, KickRequest{cluster_.node(1).id()}).outcome,
            Outcome::kRefused);
  Take(1, "k");
}

TEST_F(RefusedLeaveTest, TheLeaderDoesNotCountOnAnOldIntentToLeave) {
  edits_[2] = [](NodeOptions& options) {
    options.lease.leave_timeout = absl::Seconds(1);
  };
  StartMembers(2);
  cluster_.Deliver(2, LeaveRequested());
  // Its intent arrives, but neither the permission nor its retraction does.
  cluster_.filter = [&](int, const Address&, const std::string&) {
    return !cluster_.node(1).consensus().HasLeavers();
  };
  cluster_.Run(absl::Milliseconds(1200));
  ASSERT_NE(cluster_.RefusalOf(2), "");
  EXPECT_FALSE(Leaves(1));
}

TEST_F(RefusedLeaveTest, AMemberThatStaysRetractsAnIntentThatArrivesLate) {
  edits_[2] = [](NodeOptions& options) {
    options.lease.leave_timeout = absl::Seconds(1);
  };
  StartMembers(2);
  std::string late;
  cluster_.filter = [&](int, const Address&, const std::string& bytes) {
    const Envelope envelope = Decode(bytes).value();
    const auto* intent = std::get_if<LeaveIntent>(&envelope.message);
    if (intent != nullptr && !intent->is_retracted) late = bytes;
    return intent == nullptr;
  };
  ASSERT_FALSE(Leaves(2));
  cluster_.filter = nullptr;
  cluster_.Deliver(
      1, FrameReceived{.from = TestCluster::AddressOf(2), .bytes = late});
  cluster_.Run(absl::Milliseconds(100));
  EXPECT_FALSE(cluster_.node(1).consensus().HasLeavers());
}

TEST_F(RefusedLeaveTest, TheLeaderDoesNotCountOnAnIntentThatArrivesLate) {
  edits_[2] = [](NodeOptions& options) {
    options.lease.leave_timeout = absl::Seconds(1);
  };
  StartMembers(2);
  Store(1, "kept", "stored");
  std::string late;
  cluster_.filter = [&](int, const Address&, const std::string& bytes) {
    const Envelope envelope = Decode(bytes).value();
    const auto* intent = std::get_if<LeaveIntent>(&envelope.message);
    if (intent != nullptr && !intent->is_retracted) late = bytes;
    return intent == nullptr;
  };
  ASSERT_FALSE(Leaves(2));
  cluster_.filter = nullptr;
  cluster_.CutOff(2);
  cluster_.Deliver(1, LeaveRequested());
  cluster_.Deliver(
      1, FrameReceived{.from = TestCluster::AddressOf(2), .bytes = late});
  cluster_.Run(absl::Milliseconds(100));
  ASSERT_FALSE(cluster_.has_left(1));
  cluster_.Reconnect(2);
  EXPECT_EQ(ValueOf(2, "kept"), "stored");
}

TEST_F(RefusedLeaveTest, AllMembersCanLeaveAtOnce) {
  StartMembers(3);
  for (int node : {1, 2, 3}) cluster_.Deliver(node, LeaveRequested());
  cluster_.Run(absl::Milliseconds(50));
  for (int node : {1, 2, 3}) EXPECT_TRUE(cluster_.has_left(node)) << node;
}

}  // namespace
}  // namespace cachalot
