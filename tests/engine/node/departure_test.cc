#include "engine/lifecycle/departure.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class DepartureTest : public PartTest {
 protected:
  using enum Departure::Verdict;
  Departure::Verdict Decide() {
    return departure_.Decide(core_, memory_, monitor_, router_, duties_);
  }

  Memory memory_;
  QuorumMonitor monitor_{core_.options.consensus};
  RequestRouter router_{now()};
  LeaderDuties duties_{now()};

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
  answering_ = {2};
  Commit();
  ASSERT_TRUE(consensus.leads());
  ASSERT_FALSE(consensus.configuration().IsJoint());
  EXPECT_FALSE(core_.HasOnlyVote());
}

TEST_F(DepartureTest, ALearnerWithPermissionDoesNotApplyItsBacklogFirst) {
  Follow({2});
  Receive(2, Append{.term = Term(1),
                    .previous_index = LogIndex(1),
                    .previous_term = Term(1),
                    .commit = LogIndex(2),
                    .entries = {Entry{.term = Term(1)}}});
  ASSERT_FALSE(core_.consensus.HasAppliedAll());
  departure_.Begin(core_, {});
  core_.client.GiveUp();
  EXPECT_EQ(Decide(), kWait);
  Receive(2,
          LeaveReply{.term = Term(1),
                     .asked_at = static_cast<uint64_t>(now().nanoseconds())});
  EXPECT_EQ(Decide(), kGo);
}

TEST_F(DepartureTest, CompletesAfterTheLastSave) {
  Lead();
  departure_.Part(core_, actions_, /*is_to_be_saved=*/true);
  departure_.FinishLeaving(core_, actions_, TimeAdvanced());
  EXPECT_TRUE(actions_.empty());
  departure_.FinishLeaving(core_, actions_,
                           StateSaved{core_.consensus.last_save()});
  EXPECT_TRUE(std::holds_alternative<LeaveCompleted>(actions_.at(0)));
  EXPECT_EQ(core_.membership.self().state, MemberState::kLeft);
  Pass(absl::Minutes(1));
  departure_.FinishLeaving(core_, actions_, TimeAdvanced());
  EXPECT_EQ(actions_.size(), 1);
}

TEST_F(DepartureTest, SaysNoGoodbyeThatItsDiskDoesNotKnowOf) {
  Lead();
  core_.phase = Phase::kLeft;
  departure_.Part(core_, actions_, /*is_to_be_saved=*/true);
  departure_.FinishLeaving(core_, actions_, StateSaved{SaveId(1)});
  EXPECT_TRUE(actions_.empty()) << "an earlier save";
  Pass(departure_.NextDeadline(core_) - now());
  departure_.FinishLeaving(core_, actions_, TimeAdvanced());
  EXPECT_EQ(actions_.size(), 1);
  EXPECT_EQ(core_.membership.self().state, MemberState::kAlive);
  EXPECT_EQ(departure_.NextDeadline(core_), kNever);
}

TEST_F(DepartureTest, AsksTenTimesASecondAndAtOnceWhenThereIsNews) {
  Follow({1, 2, 3});
  departure_.Begin(core_, {});
  const auto asks = [this] {
    Decide();
    return TakeReceivers<LeaveIntent>();
  };
  EXPECT_EQ(asks(), "2");
  EXPECT_EQ(asks(), "");
  Pass(absl::Milliseconds(100));
  EXPECT_EQ(asks(), "2");
  departure_.TakeChallenge(now(), 5);
  EXPECT_EQ(asks(), "2");
  LoseLeader();
  EXPECT_EQ(asks(), "");
  Receive(3, Append{.term = Term(2)});
  EXPECT_EQ(asks(), "3");
}

TEST_F(DepartureTest, RetractsItsIntentAtEachLeaderThatMayHaveIt) {
  Follow({1, 2, 3});
  departure_.Begin(core_, {});
  Decide();
  Receive(3, Append{.term = Term(2)});
  Pass(core_.options.lease.leave_timeout);
  ASSERT_EQ(Decide(), kStay);
  core_.out.sends.clear();
  departure_.Stay(core_, memory_, router_);
  EXPECT_EQ(TakeReceivers<LeaveIntent>(), "2 3");
  EXPECT_EQ(departure_.last_arrival(), now()) << "earlier permissions are void";
}

TEST_F(DepartureTest, ALeaderThatStaysDoesNotGiveItsVoteAwayLater) {
  Meet({2, 3});
  Lead({2, 3});
  departure_.Begin(core_, {});
  Decide();
  ASSERT_TRUE(core_.consensus.IsLeaving(kSelf));
  Pass(core_.options.lease.leave_timeout);
  departure_.Stay(core_, memory_, router_);
  EXPECT_FALSE(core_.consensus.IsLeaving(kSelf));
}

TEST_F(DepartureTest, OnlyALeavingLeaderChallengesAnIntentThatMayBeOld) {
  Lead({2, 3});
  LeaveIntent intent = {.present = 9, .may_be_retracted = true};
  const auto counts = [&](int from) {
    departure_.TakeIntent(core_, duties_, Id(from), intent);
    return core_.consensus.IsLeavingWith(Id(from), 9, SlowInstant());
  };
  EXPECT_FALSE(counts(2));
  EXPECT_EQ(TakeReceivers<LeaveReply>(), "");
  departure_.Begin(core_, {});
  EXPECT_FALSE(counts(2));
  intent.challenge = TakeSent<LeaveReply>().at(0).challenge;
  EXPECT_TRUE(counts(2));
  intent = {.present = 9};
  EXPECT_TRUE(counts(3)) << "a forced departure is final";
  Receive(2, Append{.term = Term(2)});
  intent.may_be_retracted = true;
  counts(3);
  EXPECT_EQ(TakeReceivers<LeaveReply>(), "");
}

TEST_F(DepartureTest, TellsTheOtherVotersOfAFewAbsentMembers) {
  Follow({1, 2, 3});
  departure_.Begin(core_, {});
  Decide();
  EXPECT_EQ(TakeReceivers<Gossip>(), "");
  for (int n = 4; n < 10; ++n) HearOf(Fact(n, MemberState::kFailed));
  Pass(absl::Milliseconds(100));
  Decide();
  EXPECT_EQ(TakeSent<Gossip>().at(0).facts.size(), Gossip::kAbsentMax);
  Receive(2, LeaveReply{Term(1), static_cast<uint64_t>(now().nanoseconds())});
  EXPECT_EQ(Decide(), kGo);
  EXPECT_EQ(TakeReceivers<Gossip>(), "2 3");
}

TEST_F(DepartureTest, ALeaderProbesMembersThatMayTakeItsVote) {
  Lead();
  Meet({2});
  HearOf(Fact(3));
  HearOf(Fact(4, MemberState::kFailed));
  HearOf({Id(5), At(1), "its predecessor"});
  departure_.Begin(core_, {});
  EXPECT_EQ(Decide(), kWait);
  EXPECT_EQ(TakeReceivers<Ping>(), "3 4");
}

TEST_F(DepartureTest, AForcedLeaderWaitsOnlyForMembersThatMayReturn) {
  Lead({}, {.kicked = {Id(3)}});
  Meet({3});
  HearOf(Fact(2, MemberState::kFailed));
  departure_.Begin(core_, {.is_forced = true});
  EXPECT_EQ(Decide(), kWait);
  departure_.NoteDeserted(At(2));
  EXPECT_EQ(Decide(), kGo);
  departure_.NoteListening(At(2));
  EXPECT_EQ(Decide(), kWait);
}

TEST_F(DepartureTest, AVoterCountsBeforeTheMemberListHasIt) {
  Lead({2, 3});
  departure_.Begin(core_, {.is_forced = true});
  EXPECT_EQ(Decide(), kWait);
  Pass(absl::Seconds(2));
  EXPECT_EQ(Decide(), kGo) << "they no longer answer";
  Receive(2, Append{.term = Term(2)});
  EXPECT_EQ(Decide(), kWait) << "a follower cannot tell";
}

TEST_F(DepartureTest, APausingLeaderTriesOneHandover) {
  core_.options.keeps_log = true;
  Lead({2, 3});
  core_.consensus.AllowSessions(now(), absl::Minutes(1));
  departure_.Begin(core_, {.comes_back = true});
  EXPECT_EQ(Decide(), kWait) << "for the configuration";
  Commit();
  EXPECT_EQ(Decide(), kWait);
  EXPECT_EQ(Decide(), kWait);
  EXPECT_EQ(TakeReceivers<TimeoutNow>(), "2");
  Replicate(absl::Seconds(1));
  EXPECT_EQ(Decide(), kGo);
}

TEST_F(DepartureTest, APausingLeaderDoesNotWaitForSilentVoters) {
  core_.options.keeps_log = true;
  Lead({2, 3});
  Pass(absl::Seconds(1));
  departure_.Begin(core_, {.comes_back = true});
  EXPECT_EQ(Decide(), kGo);
  core_.ended.emplace();
  EXPECT_EQ(Decide(), kWait) << "its members must hear of the merge";
}

TEST_F(DepartureTest, APausingMemberClosesItsSessionUnlessNobodyLeads) {
  core_.options.keeps_log = true;
  Follow({1, 2, 3});
  OpenOwnSession();
  departure_.Begin(core_, {.comes_back = true});
  EXPECT_EQ(Decide(), kWait);
  monitor_.NoteLeadership(core_);
  LoseLeader();
  EXPECT_EQ(Decide(), kWait);
  Pass(absl::Seconds(1));
  EXPECT_EQ(Decide(), kGo);
}

TEST_F(DepartureTest, AKickTurnsAPauseIntoADepartureAndIsReportedOnce) {
  core_.options.keeps_log = true;
  departure_.NoteKicked(core_);
  EXPECT_FALSE(departure_.was_kicked()) << "it has no cluster";
  Follow({1, 2, 3});
  departure_.Begin(core_, {.comes_back = true});
  departure_.NoteKicked(core_);
  departure_.NoteKicked(core_);
  EXPECT_FALSE(departure_.comes_back());
  EXPECT_EQ(Observed<Kicked>().size(), 1);
}

TEST_F(DepartureTest, OnlyTheSoleVoterOfALiveClusterIsRefusedInAdvance) {
  HearOf(Fact(2, MemberState::kFailed));
  Join();
  EXPECT_EQ(departure_.FindObstacle(core_, memory_), "");
  Lead();
  EXPECT_EQ(departure_.FindObstacle(core_, memory_),
            "no other member can take its vote (n2 does not answer)");
  core_.ended.emplace();
  EXPECT_EQ(departure_.FindObstacle(core_, memory_), "");
}

TEST_F(DepartureTest, AfterARestartOnlyItsMetadataNamesAbsentMembers) {
  const absl::btree_set<Address> deserted;
  const VoteNeed need = {core_, memory_, deserted};
  EXPECT_FALSE(need.MayBeNeeded());
  Lead();
  memory_ = {.cluster = kCluster, .peers = {At(1), At(2)}};
  EXPECT_EQ(need.FindAbsentMember(), "") << "without a log";
  core_.options.keeps_log = true;
  EXPECT_EQ(need.FindAbsentMember(), "10.0.0.2:7946");
  memory_.cluster = kForeign;
  EXPECT_EQ(need.FindAbsentMember(), "");
  memory_.cluster = kCluster;
  Meet({3});
  EXPECT_EQ(need.FindAbsentMember(), "");
  core_.profile.declines = true;
  EXPECT_FALSE(need.MayBeNeeded());
}

TEST_F(DepartureTest, ANodeWithoutAClusterGoesAtOnceAndWithoutAGoodbye) {
  Meet({2});
  departure_.Begin(core_, {});
  EXPECT_EQ(Decide(), kGo);
  departure_.Part(core_, actions_, /*is_to_be_saved=*/false);
  EXPECT_EQ(core_.membership.self().state, MemberState::kAlive);
}

TEST_F(DepartureTest, TheLastMemberAppliesItsLogBeforeItGoes) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(5));
  Save();
  departure_.Begin(core_, {});
  EXPECT_EQ(Decide(), kWait);
  Commit();
  EXPECT_EQ(Decide(), kGo);
}

TEST_F(DepartureTest, APausingLeaderStaysToVoteForItsSuccessor) {
  core_.options.keeps_log = true;
  Lead({2, 3});
  monitor_.NoteLeadership(core_);
  departure_.Begin(core_, {.comes_back = true});
  Decide();
  Receive(2, VoteRequest{.term = Term(2), .is_transfer = true});
  EXPECT_EQ(Decide(), kWait);
  Receive(2, Append{.term = Term(2)});
  EXPECT_EQ(Decide(), kGo);
}

TEST_F(DepartureTest, ASoleVoterPausesWithoutAHandover) {
  core_.options.keeps_log = true;
  Lead();
  departure_.Begin(core_, {.comes_back = true});
  EXPECT_EQ(Decide(), kGo);
}

TEST_F(DepartureTest, ALeaderThatStayedTriesAHandoverAtItsNextPause) {
  core_.options.keeps_log = true;
  Lead({2, 3});
  departure_.Begin(core_, {.comes_back = true});
  Decide();
  departure_.Begin(core_, {});
  Replicate(absl::Seconds(1));
  departure_.Stay(core_, memory_, router_);
  departure_.Begin(core_, {.comes_back = true});
  core_.client.GiveUp();
  EXPECT_EQ(Decide(), kWait);
  EXPECT_TRUE(core_.consensus.is_handing_over());
}

TEST_F(DepartureTest, AVoterWhoseQuorumHasLeftIsNeededOnlyBesideOtherMembers) {
  const absl::btree_set<Address> deserted;
  const VoteNeed need = {core_, memory_, deserted};
  Meet({2, 3});
  Follow({1, 2, 3});
  HearOf(Fact(2, MemberState::kLeft));
  HearOf(Fact(3, MemberState::kLeft));
  departure_.Begin(core_, {});
  EXPECT_EQ(Decide(), kGo);
  Meet({4});
  EXPECT_TRUE(need.MayBeNeeded());
}

TEST_F(DepartureTest, AFailedMemberIsAbsentUntilAnotherHasItsAddress) {
  const absl::btree_set<Address> deserted;
  const VoteNeed need = {core_, memory_, deserted};
  HearOf(Fact(2, MemberState::kFailed));
  Meet({3});
  EXPECT_EQ(need.FindAbsentMember(), "n2");
  HearOf({Id(4), At(2)});
  EXPECT_EQ(need.FindAbsentMember(), "");
}

}  // namespace
}  // namespace cachalot
