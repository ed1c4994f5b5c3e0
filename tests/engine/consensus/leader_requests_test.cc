// What a leader does on request: settings, polls, handovers and departures.

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/consensus/consensus.h"
#include "engine/types/limits.h"
#include "gtest/gtest.h"
#include "tests/engine/consensus/lone_consensus.h"
#include "tests/engine/consensus/parts.h"

namespace cachalot {
namespace {

class LeaderRequestsTest : public testing::Test {
 protected:
  void Commit() {
    lone_.SaveAll();
    lone_.AcknowledgeAll({2, 3});
  }
  const Configuration& configuration() const { return leader_.configuration(); }

  LoneConsensus lone_ = LeaderOfThree();
  Consensus& leader_ = lone_.machine();
};

TEST_F(LeaderRequestsTest, EachLimitIsSetInOneStepAndChangesNothingElse) {
  Configuration expected = configuration();
  expected.session_ttl_max = absl::Minutes(5);
  leader_.AllowSessions(lone_.now(), expected.session_ttl_max);
  EXPECT_EQ(configuration(), expected);
  Commit();
  expected.validity_max = absl::Seconds(7);
  leader_.LimitValidity(lone_.now(), expected.validity_max);
  EXPECT_EQ(configuration(), expected);
}

TEST_F(LeaderRequestsTest, FeaturesAddUpAndCountOnceTheyAreCommitted) {
  leader_.EnableFeatures(lone_.now(), 1);
  Commit();
  leader_.EnableFeatures(lone_.now(), 4);
  EXPECT_EQ(leader_.committed_features(), 1);
  Commit();
  EXPECT_EQ(leader_.committed_features(), 5);
}

TEST_F(LeaderRequestsTest, EnablingFeaturesEndsAScheduledFinalization) {
  leader_.ScheduleFinalization(lone_.now(), ClusterTime(99));
  EXPECT_EQ(configuration().finalize_at, ClusterTime(99));
  EXPECT_EQ(configuration().scheduled_in, leader_.term());
  Commit();
  leader_.EnableFeatures(lone_.now(), 1);
  EXPECT_EQ(configuration().finalize_at, ClusterTime());
}

TEST_F(LeaderRequestsTest, AClusterIsNewUntilItEnablesFeatures) {
  lone_ = LoneConsensus();
  lone_.Restore(1, {.voters = VotersOf({1, 2, 3}), .is_new = true}, {});
  lone_.WinElection({2});
  Commit();
  EXPECT_TRUE(configuration().is_new);
  leader_.EnableFeatures(lone_.now(), 1);
  EXPECT_FALSE(configuration().is_new);
}

TEST_F(LeaderRequestsTest, AVoterMovesWithoutAJointConfiguration) {
  std::vector<Voter> voters = configuration().voters;
  voters[1].address = VoterOf(9).address;
  leader_.MoveVoters(lone_.now(), voters);
  EXPECT_TRUE(leader_.AddressOf(IdOf(2)) == VoterOf(9).address);
  EXPECT_FALSE(configuration().IsJoint());
}

TEST_F(LeaderRequestsTest, VotersAreSortedWhateverOrderTheyComeIn) {
  lone_ = LoneConsensus();
  lone_.Lead({3, 1, 2});
  EXPECT_EQ(configuration(), Voting({1, 2, 3}));
  Commit();
  leader_.ChangeVoters(lone_.now(), VotersOf({4, 2, 1}));
  EXPECT_EQ(configuration(), Joint({1, 2, 4}, {1, 2, 3}));
}

TEST_F(LeaderRequestsTest, AFullListOfKickedMembersDropsTheOldest) {
  Configuration full = Voting({1, 2, 3});
  for (uint64_t i = 0; i < limits::kKickedMax; ++i)
    full.kicked.push_back(IdOf(100 + i));
  lone_ = LoneConsensus();
  lone_.Restore(1, full, {});
  lone_.WinElection({2});
  Commit();
  leader_.ChangeVoters(lone_.now(), full.voters, IdOf(4));
  Commit();
  EXPECT_TRUE(leader_.WasKicked(IdOf(4)));
  EXPECT_FALSE(leader_.WasKicked(IdOf(100)));
  EXPECT_TRUE(leader_.WasKicked(IdOf(101)));
}

TEST_F(LeaderRequestsTest, APollReachesTheFollowersWhoseLogsAgree) {
  leader_.NoteLinkDown(IdOf(3));
  leader_.NoteLinkDown(IdOf(9));  // not a follower
  Outbox out;
  leader_.PollFollowers(lone_.now(), out);
  ASSERT_EQ(out.sends.size(), 1);
  EXPECT_EQ(out.sends[0].to, IdOf(2));
}

TEST_F(LeaderRequestsTest, TheReplyToAChunkConfirmsARead) {
  leader_.RequestRead(7);
  lone_.Flush();
  lone_.Receive(
      2, SnapshotReply{.term = Term(1), .read_round = leader_.last_round()});
  EXPECT_EQ(leader_.TakeReads().size(), 1);
}

TEST_F(LeaderRequestsTest, OnlyALeaderHasASuccessorAndItIsAVoter) {
  leader_.SetLearners(lone_.now(), VotersOf({4}));
  lone_.Propose("a");
  lone_.AcknowledgeAll({3, 4});
  lone_.Propose("b");
  lone_.AcknowledgeAll({4});
  EXPECT_EQ(leader_.FindHeir(), IdOf(3));
  lone_.Receive(2, Append{.term = Term(2)});
  EXPECT_TRUE(leader_.FindHeir().IsNone());
}

TEST_F(LeaderRequestsTest, ASuccessorHasItsPatienceAgainAfterCatchingUp) {
  const auto wait = [this](int heartbeats) {
    for (int i = 0; i < heartbeats; ++i) {
      lone_.Pass(absl::Milliseconds(50));
      lone_.AcknowledgeAll({2});
    }
  };
  lone_.Propose("a");
  lone_.SaveAll();
  lone_.TransferTo(3);
  wait(4);
  lone_.AcknowledgeAll({3});
  wait(4);
  EXPECT_TRUE(leader_.is_handing_over());
  wait(1);
  EXPECT_FALSE(leader_.is_handing_over());
}

TEST_F(LeaderRequestsTest, ALeaderIgnoresWhatIsMeantForAFollower) {
  lone_.Receive(2, TimeoutNow{Term(1)});
  lone_.Receive(
      2, LeaveReply{Term(1), static_cast<uint64_t>(lone_.now().nanoseconds())});
  leader_.NoteEnded(lone_.now(), IdOf(1));
  EXPECT_EQ(leader_.leader(), IdOf(1));
  lone_.Pass(absl::Seconds(1));
  ASSERT_FALSE(leader_.leads());
  EXPECT_FALSE(leader_.MayGo());
}

TEST_F(LeaderRequestsTest, ARetractionCancelsOnlyAnEarlierIntentToLeave) {
  lone_.Receive(4, LeaveIntent{.asked_at = 1, .is_retracted = true});
  lone_.Receive(4, LeaveIntent{.asked_at = 3});
  lone_.Receive(4, LeaveIntent{.asked_at = 2, .is_retracted = true});
  EXPECT_TRUE(leader_.IsLeaving(IdOf(4)));
  lone_.Receive(4, LeaveIntent{.asked_at = 4, .is_retracted = true});
  EXPECT_FALSE(leader_.HasLeavers());
}

TEST_F(LeaderRequestsTest, CompactsAShortLogOfLargeEntriesButNotDeferredOnes) {
  lone_ = LoneConsensus(1, {.compact_after_bytes = 1000});
  lone_.Lead({1, 2, 3});
  Commit();
  const LogIndex sent_to_all = leader_.last_index();
  lone_.Propose(std::string(1000, 'x'));
  lone_.SaveAll();
  lone_.AcknowledgeAll({2});
  EXPECT_FALSE(leader_.wants_compaction()) << "nothing is applied";
  lone_.Apply();
  EXPECT_TRUE(leader_.wants_compaction());
  lone_.StoreSnapshot("table");
  EXPECT_EQ(leader_.log().base_index(), sent_to_all);
  lone_.PassToDeadline();
  EXPECT_EQ(leader_.log().dropped_count(), 0);
}

}  // namespace
}  // namespace cachalot
