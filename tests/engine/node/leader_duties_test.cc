#include "engine/core/leader_duties.h"

#include "engine/core/upgrade.h"
#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class LeaderDutiesTest : public PartTest {
 protected:
  const Configuration& Review() {
    Replicate(absl::Milliseconds(200));
    duties_.ReviewVoters(core_);
    return core_.consensus.configuration();
  }

  size_t SessionsAfter(absl::Duration time) {
    Pass(time);
    duties_.ProposeExpiry(core_);
    Commit();
    return core_.table().session_count();
  }

  void ProposeUpgradeHold() {
    core_.consensus.Propose(
        now(),
        EncodeCommands({RestoreValues{
            .source = 1, .total = 1, .values = {{kUpgradeHoldKey, "held"}}}}));
  }

  LeaderDuties duties_{core_.now.slow};
};

// The leader runs the next release.
class UpgradeDutiesTest : public LeaderDutiesTest {
 protected:
  UpgradeDutiesTest() {
    core_.options.features = core_.profile.features = kNextFeatures;
  }

  const Profile newer_ = Announced({.features = kNextFeatures});
};

TEST_F(LeaderDutiesTest, ExpiresASessionWhenItIsDue) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(5));
  Commit();
  EXPECT_EQ(SessionsAfter(absl::Seconds(4)), 1);
  EXPECT_EQ(SessionsAfter(absl::Seconds(2)), 0);
}

TEST_F(LeaderDutiesTest, AStallPostponesExpiry) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(5));
  Commit();
  Pass(absl::Seconds(6));
  duties_.NoteStall(core_, absl::Seconds(2));
  EXPECT_EQ(SessionsAfter(absl::Seconds(1)), 1);
  EXPECT_EQ(SessionsAfter(absl::Seconds(1)), 0);
}

TEST_F(LeaderDutiesTest, AFollowerRedirectsALeaver) {
  Join();
  duties_.OnLeaveIntent(core_, kOther, {});
  EXPECT_EQ(TakeSent<Redirect>().size(), 1);
}

TEST_F(LeaderDutiesTest, ProposesOneSmallEntryOfExpiriesAtATime) {
  core_.options.consensus.portions.entry_bytes = 160;
  Lead();
  for (int n = 2; n < 7; ++n) OpenSessionOf(Id(n), absl::Seconds(5));
  Commit();
  Pass(absl::Seconds(6));
  duties_.ProposeExpiry(core_);
  EXPECT_EQ(SessionsAfter(absl::ZeroDuration()), 3);
  ASSERT_EQ(Observed<ExpiryProposed>().size(), 1);
  EXPECT_EQ(Observed<ExpiryProposed>()[0].sessions.size(), 2);
  OpenSessionOf(Id(9), absl::Seconds(5));
  Save();
  EXPECT_EQ(SessionsAfter(absl::ZeroDuration()), 4) << "it applies first";
}

TEST_F(LeaderDutiesTest, AVoterThatHasMovedGetsItsNewAddressInTheLog) {
  Lead({2, 3}, {.features = kAllFeatures});
  HearOf({kOther, At(9)});
  EXPECT_EQ(Review().voters[1].address, At(2)) << "hearsay does not count";
  core_.membership.NoteSpeaker(now(), kOther, StreamFrom(9));
  duties_.NoteStall(core_, absl::Seconds(1));
  EXPECT_EQ(Review().voters[1].address, At(2)) << "it reads its messages first";
  EXPECT_TRUE(duties_.NextDeadline(core_) > now());
  EXPECT_EQ(Review().voters[1].address, At(9));
}

TEST_F(LeaderDutiesTest, AVoteGoesOnlyToMembersThatAnswerAfterTheIntent) {
  Meet({2, 3, 4, 5});
  core_.options.consensus.voters_max = 3;
  Lead({2, 3}, {.features = kAllFeatures});
  answering_ = {2, 3, 4};
  Review();
  Review();
  duties_.OnLeaveIntent(core_, Id(6), {});
  EXPECT_EQ(TakeReceivers<Append>(), "") << "that member has no vote";
  duties_.OnLeaveIntent(core_, kSelf, {});
  EXPECT_EQ(TakeReceivers<Append>(), "2 3 4");
  EXPECT_EQ(duties_.NextDeadline(core_), now());
  duties_.ReviewVoters(core_);
  EXPECT_FALSE(core_.consensus.configuration().IsJoint());
  EXPECT_EQ(TakeReceivers<Gossip>(), "");
  EXPECT_TRUE(Review().voters == Voters({2, 3, 4}));
  EXPECT_EQ(TakeSent<Gossip>().at(2).facts.at(0).id, Id(5));
}

TEST_F(LeaderDutiesTest, ForgetsALeaverThatStopsAsking) {
  Lead();
  duties_.OnLeaveIntent(core_, kOther, {});
  Pass(absl::Seconds(4));
  Review();
  EXPECT_FALSE(core_.consensus.HasLeavers());
}

TEST_F(LeaderDutiesTest, OnlyAFounderWithMetadataLiftsTheValidityLimit) {
  Lead({}, {.features = kAllFeatures, .validity_max = absl::Seconds(10)});
  core_.options.memory.emplace();
  EXPECT_EQ(Review().validity_max, absl::Seconds(10));
  core_.options.is_own_seed = true;
  core_.options.memory.reset();
  EXPECT_EQ(Review().validity_max, absl::Seconds(10));
  core_.options.memory.emplace();
  EXPECT_EQ(Review().validity_max, limits::ValidityMax());
  core_.options.validity_max = absl::Seconds(20);
  EXPECT_EQ(Review().validity_max, limits::ValidityMax());
}

TEST_F(UpgradeDutiesTest, ANewClusterEnablesWhatAllCopiesOfItsLogCanRead) {
  Meet({2}, newer_);
  Lead({2, 3}, {.is_new = true});
  EXPECT_EQ(Review().features, kBaseFeatures)
      << "one voter's release is unknown";
  EXPECT_EQ(FindUpgradeStatus(core_, true).state,
            UpgradeStatus::State::kUnknown);
  Meet({3}, newer_);
  EXPECT_EQ(Review().features, kNextFeatures);
}

// Otherwise it would finalize its first upgrade without the waiting period.
TEST_F(UpgradeDutiesTest, AClusterWithAnOlderLearnerDoesNotRemainNew) {
  Meet({2, 3}, newer_);
  Meet({4});
  Lead({2, 3}, {.is_new = true});
  const Configuration reviewed = Review();
  EXPECT_EQ(reviewed.features, kAllFeatures);
  EXPECT_FALSE(reviewed.is_new);
}

TEST_F(UpgradeDutiesTest, AnUpgradeWaitsForOlderMembersAndSilentVoters) {
  const Profile older = Announced();
  core_.options.finalize_after = absl::Seconds(1);
  Meet({2, 3}, newer_);
  Lead({2, 3}, {.features = older.features});
  EXPECT_TRUE(Review().finalize_at != ClusterTime());
  Meet({4}, older);
  EXPECT_TRUE(Review().finalize_at == ClusterTime());
  HearOf(Fact(4, MemberState::kLeft));
  Review();
  answering_ = {2};
  Replicate(absl::Seconds(2));
  EXPECT_EQ(Review().features, older.features);
  answering_ = {2, 3};
  EXPECT_EQ(Review().features, kNextFeatures);
  EXPECT_TRUE(core_.consensus.configuration().finalize_at == ClusterTime());
}

TEST_F(UpgradeDutiesTest, TheUpgradeStatusOfALargeClusterListsVotersFirst) {
  for (int n = 10; n <= 60; ++n) Meet({n});
  HearOf(Fact(10, MemberState::kLeft));
  Lead({12, 60});
  const UpgradeStatus status = FindUpgradeStatus(core_, false);
  ASSERT_EQ(status.members.size(), UpgradeStatus::kMembersMax);
  ASSERT_EQ(status.older.size(), UpgradeStatus::kMembersMax);
  EXPECT_EQ(status.members[2].name + status.members[3].name, "n60n11");
  EXPECT_EQ(status.older[0] + status.older[2], "n11n13");
  EXPECT_EQ(status.state, UpgradeStatus::State::kUnknown);
}

TEST_F(LeaderDutiesTest, LeavesExpiriesToItsSuccessorDuringAHandover) {
  Lead({2, 3});
  OpenSessionOf(kOther, absl::Seconds(1));
  Replicate(absl::Seconds(2));
  core_.consensus.TransferTo(now(), kOther, core_.out);
  duties_.ProposeExpiry(core_);
  EXPECT_TRUE(Observed<ExpiryProposed>().empty());
}

TEST_F(LeaderDutiesTest, ReportsAFailingVoterAtItsNextReview) {
  Lead({2, 3}, {.features = kAllFeatures});
  answering_ = {2};
  Replicate(absl::Seconds(2));
  Review();
  ASSERT_EQ(core_.roster.FailingBy(kSelf).size(), 1);
  EXPECT_EQ(core_.roster.FailingBy(kSelf)[0], Id(3));
  answering_ = {2, 3};
  Commit();
  duties_.ReviewVoters(core_);
  EXPECT_EQ(core_.roster.FailingBy(kSelf).size(), 1) << "no review is due";
  Review();
  EXPECT_TRUE(core_.roster.FailingBy(kSelf).empty());
}

TEST_F(LeaderDutiesTest, AFollowerKeepsTheReportOfItsLeader) {
  Follow({1, 2, 3});
  core_.roster.Report(kOther, {.failing = {Id(3)}});
  duties_.ReviewVoters(core_);
  EXPECT_EQ(core_.roster.FailingBy(kOther).size(), 1);
}

TEST_F(LeaderDutiesTest, ALeaderWithoutLearnersIntroducesNobodyWhenItLeaves) {
  Lead({2, 3});
  core_.consensus.ChangeVoters(now(), Voters({2, 3}));
  duties_.ReviewVoters(core_);
  EXPECT_EQ(TakeReceivers<Gossip>(), "");
}

TEST_F(LeaderDutiesTest, AFounderImposesNoValidityLimitLater) {
  Lead({}, {.features = kAllFeatures});
  core_.options.memory.emplace();
  core_.options.is_own_seed = true;
  core_.options.validity_max = absl::Seconds(20);
  EXPECT_EQ(Review().validity_max, absl::ZeroDuration());
}

TEST_F(UpgradeDutiesTest, AMissingFounderDoesNotDelayTheFeatures) {
  Meet({2}, newer_);
  Lead({2, 3}, {.is_new = true});
  answering_ = {2};
  core_.consensus.MoveVoters(
      now(), {{kSelf, At(1)}, {kOther, At(2)}, {Id(3), Address()}});
  EXPECT_EQ(Review().features, kNextFeatures);
}

TEST_F(UpgradeDutiesTest, AHoldThatIsCommittedAtTheLastMomentCancelsAnUpgrade) {
  core_.options.finalize_after = absl::Seconds(1);
  Lead({}, {.features = kAllFeatures});
  Review();
  Replicate(absl::Seconds(2));
  ProposeUpgradeHold();
  Save();
  duties_.ReviewVoters(core_);
  EXPECT_TRUE(Review().finalize_at == ClusterTime());
  EXPECT_EQ(Review().features, kAllFeatures);
}

TEST_F(UpgradeDutiesTest, ALeaderWithoutNewFeaturesCancelsTheWaitingPeriod) {
  Lead({}, {.features = kAllFeatures});
  ASSERT_TRUE(Review().finalize_at != ClusterTime());
  core_.options.features = kAllFeatures;
  EXPECT_TRUE(Review().finalize_at == ClusterTime());
}

// That leader may have run an older release.
TEST_F(UpgradeDutiesTest, AWaitingPeriodThatTheLastLeaderDidNotConfirmEnds) {
  Follow({1, 2, 3}, {.features = kAllFeatures,
                     .finalize_at = ClusterTime() + absl::Hours(1)});
  core_.consensus.SetOpening(
      EncodeCommands({BeginTerm{.token_base = FencingToken(1)}}));
  Receive(2, TimeoutNow{Term(1)});
  Receive(2, VoteReply{Term(2), true});
  answering_ = {2, 3};
  Commit();
  ASSERT_TRUE(core_.consensus.configuration().finalize_at != ClusterTime());
  EXPECT_TRUE(Review().finalize_at == ClusterTime());
}

TEST_F(UpgradeDutiesTest, TheUpgradeStatusSaysWhatTheUpgradeWaitsFor) {
  using enum UpgradeStatus::State;
  const auto status = [this] { return FindUpgradeStatus(core_, true); };
  Lead({}, {.features = kAllFeatures});
  EXPECT_EQ(status().state, kPending);
  EXPECT_EQ(status().finalizes_in, core_.options.finalize_after);
  ProposeUpgradeHold();
  Commit();
  EXPECT_EQ(status().state, kHeld);
  Meet({2});
  EXPECT_EQ(status().state, kMixed);
  EXPECT_TRUE(status().is_held);
}

TEST_F(LeaderDutiesTest, ALogWithoutATableShowsOnlyWhatIsPending) {
  EXPECT_TRUE(FindUpgradeStatus(core_, false).pending.empty()) << "no log";
  Follow({1, 2, 3});
  LoseLeader();
  const UpgradeStatus status = FindUpgradeStatus(core_, false);
  EXPECT_FALSE(status.pending.empty());
  EXPECT_EQ(status.state, UpgradeStatus::State::kUnknown);
}

}  // namespace
}  // namespace cachalot
