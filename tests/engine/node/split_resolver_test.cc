#include "engine/lifecycle/split_resolver.h"

#include <algorithm>
#include <cstdint>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class SplitResolverTest : public PartTest {
 protected:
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

}  // namespace
}  // namespace cachalot
