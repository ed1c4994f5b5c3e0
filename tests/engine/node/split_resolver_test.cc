#include "engine/lifecycle/split_resolver.h"

#include <algorithm>
#include <cstdint>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class SplitResolverTest : public PartTest {
 protected:
  using enum ClusterUse::Stake;

  bool Meets(const PushPull& list, NodeId to = kSelf) {
    return resolver_.MeetOtherCluster(
        core_, monitor_, admission_,
        {.cluster = kForeign, .from = Id(9), .to = to}, list, StreamFrom(9));
  }
  bool MeetLedCluster() { return Meets({.is_reply = true, .is_led = true}); }
  void FromMember(int member, const MergeMessage& message) {
    resolver_.OnMergeMessage(core_, router_, Id(member), StreamFrom(member),
                             message);
  }
  void FromForeigner(const Message& message, NodeId to = kSelf) {
    resolver_.TakeFromOtherLeader(
        core_, router_,
        {.cluster = kForeign, .from = Id(9), .to = to, .message = message},
        StreamFrom(9));
  }
  // Commits what was proposed. Whether the node goes to a successor now.
  bool Settle() {
    router_.FlushRequests(core_);
    Commit();
    return resolver_.SettleMerge(core_);
  }

  // What this leader asks when a member has met `host`.
  MergeQuestion Ask(ClusterId host = kForeign) {
    Pass(Merge::AnswerPatience());
    FromMember(3, ClusterMet{host, At(9)});
    return TakeSent<MergeQuestion>().at(0);
  }
  // Whether an answer to a new question ends this cluster.
  bool EndsFor(uint32_t voters, ClusterUse::Stake stake) {
    FromMember(
        3, MergeAnswer{
               kCluster, kForeign, Ask().number, voters, 1, {.stake = stake}});
    Settle();
    return core_.ended.has_value();
  }
  // The other cluster, a small one, asks to end for this one.
  void HearGuest(ClusterUse::Stake stake = kRanked) {
    FromMember(3, MergeQuestion{.guest = kForeign,
                                .host = kCluster,
                                .use = {.age = 1, .stake = stake}});
  }
  const Merge::Contact& contact() const {
    return resolver_.merge().contacts().at(kForeign);
  }

  QuorumMonitor monitor_{core_.options.consensus};
  Admission admission_{core_.options, core_.now.slow};
  SplitResolver resolver_;
  RequestRouter router_{now()};
};

TEST_F(SplitResolverTest, ALeaderlessClusterGivesWayUnlessTheOtherHasEnded) {
  Join();
  EXPECT_TRUE(MeetLedCluster());
  resolver_.RememberEnd(kForeign);
  EXPECT_FALSE(MeetLedCluster());
}

TEST_F(SplitResolverTest, ALeaderAsksTheOtherCluster) {
  Lead();
  monitor_.NoteLeadership(core_);
  EXPECT_FALSE(MeetLedCluster());
  EXPECT_EQ(TakeSent<MergeQuestion>().at(0).host, kForeign);
}

TEST_F(SplitResolverTest, AMergeKeepsWideTokensWithinASecondOfTheClock) {
  has_features_ = false;
  Lead();
  monitor_.NoteLeadership(core_);
  ASSERT_EQ(core_.table().token_step(), TokenCounter::kStep);
  MeetLedCluster();
  const uint64_t highest = std::max(core_.table().last_token().number(),
                                    core_.WallClock(core_.now.fast));
  EXPECT_LT(TakeSent<MergeQuestion>().at(0).token_floor.number(),
            highest + 1'000'000'000);
}

TEST_F(SplitResolverTest, GivesWayOnlyToAPlausibleAnswerToItsOwnId) {
  Join();
  EXPECT_FALSE(Meets({.token_base = FencingToken(UINT64_MAX), .is_led = true}));
  EXPECT_FALSE(Meets({.is_led = true}, Id(5)));
  EXPECT_FALSE(Meets({}));
  EXPECT_EQ(TakeReceivers<PushPull>(), "");
  EXPECT_FALSE(Meets({.is_led = true}, NodeId()));
  EXPECT_FALSE(Meets({.is_led = true}, NodeId()));
  const std::vector<PushPull> asked = TakeSent<PushPull>();
  ASSERT_EQ(asked.size(), 1);
  EXPECT_NE(asked[0].Find(kSelf), nullptr);
  EXPECT_TRUE(resolver_.merge().contacts().empty());
  EXPECT_TRUE(Meets({.is_led = true, .is_newcomer = true})) << "it has no log";
  core_.phase = Phase::kLeaving;
  EXPECT_FALSE(MeetLedCluster());
}

TEST_F(SplitResolverTest, AFollowerCarriesWhatTheTwoLeadersSay) {
  Follow({1, 2, 3});
  monitor_.NoteLeadership(core_);
  FromMember(3, ClusterMet{kForeign});
  FromMember(3, MergeQuestion{kForeign, kCluster});
  FromForeigner(MergeQuestion{kForeign, kCluster}, Id(5));
  EXPECT_TRUE(resolver_.merge().contacts().empty());
  FromForeigner(MergeQuestion{kForeign, kCluster});
  EXPECT_EQ(TakeReceivers<MergeQuestion>(), "2");
  FromMember(2, MergeAnswer{kForeign, kCluster});
  EXPECT_EQ(TakeReceivers<MergeAnswer>(), "9");
  MeetLedCluster();
  EXPECT_EQ(TakeReceivers<ClusterMet>(), "2");
  EXPECT_EQ(Observed<SplitFound>().size(), 1);
  Pass(resolver_.NextDeadline(core_) - now());
  Settle();
  EXPECT_EQ(Observed<SplitOver>().size(), 1);
}

TEST_F(SplitResolverTest, RepeatedOrdersKeepNoClusterKnown) {
  Lead();
  monitor_.NoteLeadership(core_);
  MeetLedCluster();
  Pass(Merge::Memory() / 2);
  resolver_.OrderDissolution(core_, kForeign);
  Pass(Merge::Memory() / 2);
  Settle();
  EXPECT_TRUE(resolver_.merge().contacts().empty());
}

TEST_F(SplitResolverTest, AHostAnswersOnceItsWelcomeIsCommitted) {
  Lead({2, 3});
  const auto answers = [this](uint64_t welcome) {
    FromMember(3, MergeQuestion{
                      .guest = kForeign, .host = kCluster, .welcome = welcome});
    Settle();
    return TakeReceivers<MergeAnswer>();
  };
  EXPECT_EQ(answers(2 * Merge::kWelcomeJumpMax), "");
  core_.options.on_split = OnSplit::kAlarm;
  EXPECT_EQ(answers(0), "");
  EXPECT_EQ(core_.table().succession().welcome, 0);
  core_.options.on_split = OnSplit::kMerge;
  EXPECT_EQ(answers(0), "3");
  resolver_.RememberEnd(kForeign);
  EXPECT_EQ(answers(0), "");
  FromMember(3, ClusterMet{kForeign});
  EXPECT_EQ(TakeReceivers<MergeQuestion>(), "");
}

TEST_F(SplitResolverTest, AGuestsLeaderGoesWhenItsMembersKnowOrHaveLeft) {
  Meet({2, 3, 4});
  Lead({2, 3});
  FromMember(3, ClusterMet{kForeign, At(9)});
  const uint64_t number = TakeSent<MergeQuestion>().at(0).number;
  FromMember(3, MergeAnswer{kCluster, kForeign, number + 1, 5, 1});
  core_.phase = Phase::kLeaving;
  FromMember(3, MergeAnswer{kCluster, kForeign, number, 5, 1});
  core_.phase = Phase::kMember;
  FromMember(3, ClusterEnded{kForeign});
  Settle();
  ASSERT_FALSE(core_.ended.has_value());

  FromMember(3, MergeAnswer{kCluster, kForeign, number, 5, 1});
  EXPECT_FALSE(Settle());
  EXPECT_EQ(TakeReceivers<ClusterEnded>(), "2 3 4");
  FromMember(3, ClusterEnded{kForeign});
  Settle();
  Pass(absl::Milliseconds(100));
  EXPECT_FALSE(Settle());
  EXPECT_EQ(TakeReceivers<ClusterEnded>(), "2 4");
  SplitResolver waiting = resolver_;
  HearOf(Fact(4, MemberState::kLeft));
  FromMember(2, ClusterEnded{kForeign});
  EXPECT_TRUE(Settle());
  Pass(absl::Seconds(3));
  EXPECT_TRUE(waiting.SettleMerge(core_)) << "it does not wait for ever";
}

TEST_F(SplitResolverTest, AFollowerBelievesTheEndOnlyFromAKnownVoter) {
  Meet({2, 4});
  Follow({1, 2, 3});
  FromMember(3, ClusterEnded{kForeign});
  FromMember(4, ClusterEnded{kForeign});
  FromMember(2, ClusterEnded());
  EXPECT_FALSE(Settle());
  FromMember(2, ClusterEnded{kForeign});
  EXPECT_TRUE(Settle());
  EXPECT_EQ(TakeReceivers<ClusterEnded>(), "2");
}

TEST_F(SplitResolverTest, AFollowerThatAppliesTheEndTellsItsLeaderAndGoes) {
  Follow({1, 2, 3});
  const SharedBytes end(EncodeCommands({EndCluster{kForeign, 1}}));
  Receive(2, Append{.term = Term(1),
                    .previous_index = LogIndex(1),
                    .previous_term = Term(1),
                    .commit = LogIndex(2),
                    .entries = {{.term = Term(1), .payload = end}}});
  EXPECT_TRUE(Settle());
  EXPECT_EQ(TakeReceivers<ClusterEnded>(), "2");
}

TEST_F(SplitResolverTest, ASoleVoterCountsASecondMemberOfItsOwnKind) {
  Lead();
  const auto counted = [this](bool keeps_log) {
    core_.options.keeps_log = keeps_log;
    Pass(Merge::AnswerPatience());
    FromMember(2, ClusterMet{kForeign});
    return TakeSent<MergeQuestion>().at(0).voters;
  };
  core_.options.memory = {.cluster = kCluster, .peers = {At(1), At(2)}};
  EXPECT_EQ(counted(/*keeps_log=*/true), 2);
  EXPECT_EQ(counted(/*keeps_log=*/false), 0);
  Meet({2});
  EXPECT_EQ(counted(/*keeps_log=*/true), 0);
  EXPECT_EQ(counted(/*keeps_log=*/false), 2);
}

// Otherwise a recovery would wait to join a cluster that has merged into this
// one since.
TEST_F(SplitResolverTest, ANewcomerOfOneOutageIsForgottenBeforeTheNext) {
  core_.options.keeps_log = true;
  Follow({1, 2, 3});
  LoseLeader();
  EXPECT_FALSE(Meets({.is_led = true, .is_newcomer = true}));
  Settle();
  EXPECT_EQ(resolver_.FindNewcomer(core_).cluster, kForeign);
  Follow({1, 2, 3});
  Settle();
  LoseLeader();
  EXPECT_TRUE(resolver_.FindNewcomer(core_).cluster.IsNone());
}

TEST_F(SplitResolverTest, ALeaderlessSuccessorDoesNotReturnToItsPredecessor) {
  Join();
  core_.AddPredecessor({kForeign});
  EXPECT_FALSE(MeetLedCluster());
}

TEST_F(SplitResolverTest, ARefusedNewcomerIsNoSplit) {
  core_.options.keeps_log = true;
  Follow({1, 2, 3});
  LoseLeader();
  Meets({.is_led = true, .is_newcomer = true});
  EXPECT_TRUE(Observed<SplitFound>().empty());
}

TEST_F(SplitResolverTest, ALeaderUsesTheLatestWayAndRemembersAProtection) {
  Lead();
  FromMember(2, ClusterMet{kForeign, At(8), /*is_protected=*/true});
  Pass(absl::Seconds(1));
  FromMember(3, ClusterMet{kForeign, At(9)});
  EXPECT_EQ(contact().id, Id(3));
  EXPECT_EQ(contact().address, At(9));
  EXPECT_EQ(contact().met, now());
  EXPECT_TRUE(contact().is_protected);
}

TEST_F(SplitResolverTest, ALastingSplitIsVisitedAndOnlyFreshNewsIsPassedOn) {
  Lead({2, 3});
  FromMember(3, ClusterMet{{5, 5}, At(5)});  // merges by itself
  core_.options.on_split = OnSplit::kAlarm;
  FromMember(3, ClusterMet{{6, 6}});  // has no address
  FromMember(3, ClusterMet{kForeign, At(9)});
  for (const char* const told : {"2 3", ""}) {
    core_.out.sends.clear();
    Pass(absl::Seconds(2));
    resolver_.SettleMerge(core_);
    EXPECT_EQ(core_.out.sends.at(0).address, At(9));
    EXPECT_EQ(TakeReceivers<ClusterMet>(), told);
  }
}

TEST_F(SplitResolverTest, VisitsASuccessorUnlessItIsAmongTheLastEightEnds) {
  const auto visits = [this] {
    FromMember(
        2, ClusterMet{
               .cluster = kForeign, .address = At(9), .is_successor = true});
    return !TakeSent<PushPull>().empty();
  };
  Join();
  resolver_.RememberEnd(kForeign);
  for (uint64_t n = 10; n < 18; ++n) {
    EXPECT_FALSE(visits());
    resolver_.RememberEnd({n, n});
  }
  EXPECT_TRUE(visits());
}

TEST_F(SplitResolverTest, AnOrderGoesToTheLeaderIfItNamesAKnownCluster) {
  const auto order = [this] {
    resolver_.OrderDissolution(core_, kForeign);
    return TakeReceivers<ClusterMet>();
  };
  Follow({1, 2, 3});
  EXPECT_EQ(order(), "");
  FromMember(2, ClusterMet{kForeign, At(9)});
  EXPECT_EQ(order(), "2");
  LoseLeader();
  EXPECT_EQ(order(), "");
}

TEST_F(SplitResolverTest, AnOrderLowersTheRankBesideOneClusterForAWhile) {
  Lead({2, 3});
  core_.options.on_split = OnSplit::kAlarm;
  FromMember(3, ClusterMet{.cluster = kForeign, .is_chosen = true});
  EXPECT_EQ(contact().met, now());
  const MergeQuestion question = TakeSent<MergeQuestion>().at(0);
  EXPECT_EQ(question.voters, 0);
  EXPECT_EQ(question.use.stake, kAbandoned);
  core_.options.on_split = OnSplit::kMerge;
  EXPECT_EQ(Ask({5, 5}).voters, 3);
  Pass(DissolutionOrdered::Timeout());
  EXPECT_EQ(Ask().voters, 3);
}

TEST_F(SplitResolverTest, ASuccessorOutranksItsPredecessorDespiteAnAlarm) {
  core_.options.on_split = OnSplit::kAlarm;
  Lead();
  core_.AddPredecessor({kForeign});
  HearGuest();
  Settle();
  const MergeAnswer answer = TakeSent<MergeAnswer>().at(0);
  EXPECT_EQ(answer.voters, limits::kVotersMax);
  EXPECT_EQ(answer.use.stake, kSuccessor);
}

TEST_F(SplitResolverTest, AnAbandonedClusterIsWelcomeDespiteAnAlarm) {
  core_.options.on_split = OnSplit::kAlarm;
  Lead();
  HearGuest(kAbandoned);
  Settle();
  EXPECT_EQ(TakeReceivers<MergeAnswer>(), "3");
}

TEST_F(SplitResolverTest, ALeaderThatLeavesDoesNotSpeakForItsCluster) {
  Lead({2, 3});
  HearGuest();
  core_.phase = Phase::kLeaving;
  HearGuest();
  Settle();
  EXPECT_EQ(core_.table().succession().welcome, 1);
  EXPECT_EQ(TakeReceivers<MergeAnswer>(), "");
  FromMember(3, ClusterMet{kForeign});
  EXPECT_EQ(TakeReceivers<MergeQuestion>(), "");
}

TEST_F(SplitResolverTest, ADeposedLeaderForgetsItsGuests) {
  Lead({2, 3});
  HearGuest();
  ASSERT_TRUE(resolver_.merge().has_guests());
  Receive(2, Append{.term = Term(2)});
  resolver_.SettleMerge(core_);
  EXPECT_FALSE(resolver_.merge().has_guests());
}

TEST_F(SplitResolverTest, AGuestThatWasForgottenMeanwhileGetsNoAnswer) {
  Lead({2, 3});
  HearGuest();
  Pass(Merge::Memory());
  Settle();
  EXPECT_EQ(TakeReceivers<MergeAnswer>(), "");
}

TEST_F(SplitResolverTest, EndsForAnUnprovenSuccessorOnlyByOrder) {
  Lead({2, 3});
  EXPECT_FALSE(EndsFor(1, kRanked)) << "that cluster is smaller";
  EXPECT_FALSE(EndsFor(5, kSuccessor));
  resolver_.OrderDissolution(core_, kForeign);
  EXPECT_TRUE(EndsFor(5, kSuccessor));
}

TEST_F(SplitResolverTest, AValueOnItsWayIntoTheLogAlreadyProtectsTheCluster) {
  core_.profile.keeps_log = true;
  Lead({2, 3}, {.features = kAllFeatures});
  router_.Propose(
      RestoreValues{.source = 1, .total = 1, .values = {{"a", "1"}}});
  EXPECT_FALSE(EndsFor(5, kRanked));
  HearGuest();
  Settle();
  EXPECT_EQ(TakeSent<MergeAnswer>().at(0).use.stake, kProtected);
}

}  // namespace
}  // namespace cachalot
