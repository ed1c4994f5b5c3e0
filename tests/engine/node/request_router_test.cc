#include "engine/requests/request_router.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class RequestRouterTest : public PartTest {
 protected:
  std::string FlushEntry() {
    router_.FlushRequests(core_);
    const Consensus& consensus = core_.consensus;
    const absl::string_view payload =
        consensus.Find(consensus.last_index())->payload.view();
    return static_cast<std::string>(payload);
  }

  RequestRouter router_{core_.now.slow};
};

TEST_F(RequestRouterTest, ProposesOnlyTheSendersOwnCommands) {
  Lead();
  Forward forward = {
      .commands = {
          OpenSession{.session = {kOther, 1}, .ttl = absl::Seconds(5)},
          OpenSession{.session = {kSelf, 1}, .ttl = absl::Seconds(5)}}};
  EXPECT_TRUE(router_.OnForward(core_, kOther, forward));
  router_.FlushRequests(core_);
  Commit();
  EXPECT_EQ(core_.table().session_count(), 1);
  EXPECT_EQ(core_.stats.impersonations, 1);
}

TEST_F(RequestRouterTest, RetransmissionsDoNotLengthenASlowLog) {
  const auto appends = [this](NodeId node, uint64_t sequence) {
    const LogIndex before = core_.consensus.last_index();
    Pass(core_.options.lease.retry_min);
    router_.Propose(Release{
        .session = {node, 1}, .sequence = Sequence(sequence), .key = "k"});
    router_.FlushRequests(core_);
    return core_.consensus.last_index() > before;
  };
  Lead({2, 3});
  EXPECT_TRUE(appends(kOther, 1));
  EXPECT_TRUE(appends(kOther, 2));
  EXPECT_FALSE(appends(kOther, 2));
  EXPECT_TRUE(appends(kSelf, 2));
  EXPECT_FALSE(appends(kOther, 2));
  // The reply may have been lost.
  Commit();
  EXPECT_TRUE(appends(kOther, 2));
}

TEST_F(RequestRouterTest, AFollowerRedirectsCommands) {
  Join();
  Forward forward;
  EXPECT_FALSE(router_.OnForward(core_, kOther, forward));
  EXPECT_EQ(TakeSent<Redirect>().size(), 1);
}

TEST_F(RequestRouterTest, IgnoresANodeThatWasNotAsked) {
  Join();
  EXPECT_FALSE(router_.OnRedirect(core_, kOther, {.was_kicked = true},
                                  /*is_relayed=*/false));
  router_.OnReplies(core_, kOther, {}, /*is_relayed=*/false);
  EXPECT_EQ(core_.stats.unasked, 2);
  EXPECT_TRUE(core_.leader().IsNone());
}

// A leader answers a watch only when something happens.
TEST_F(RequestRouterTest, ExpectsAnAnswerToAReadButNotToAWatch) {
  Join();
  core_.consensus.Receive(core_.now.slow, kOther, Append{.term = Term(1)},
                          core_.out);
  router_.UpdateLeader(core_);
  ASSERT_EQ(router_.FindTarget(core_), kOther);

  router_.ForwardRead({.number = 1, .what = WatchRequest{.key = "k"}});
  router_.FlushRequests(core_);
  EXPECT_EQ(TakeSent<Forward>().size(), 1);
  EXPECT_EQ(router_.NextDeadline(core_), SlowInstant::Never());

  router_.ForwardRead({.number = 2, .what = GetRequest{"k"}});
  router_.FlushRequests(core_);
  EXPECT_NE(router_.NextDeadline(core_), SlowInstant::Never());
}

TEST_F(RequestRouterTest, AGuessIsAskedForLittleUntilItAnswers) {
  const auto forwarded = [this] {
    std::vector<LockCommand> commands(10, KeepAlive());
    router_.Submit(core_, commands);
    for (int i = 0; i < 10; ++i) router_.ForwardRead({});
    router_.FlushRequests(core_);
    size_t count = 0;
    for (const Forward& sent : TakeSent<Forward>())
      count += sent.commands.size() + sent.reads.size();
    return count;
  };
  Join();
  EXPECT_EQ(forwarded(), 0);
  Meet({2});
  core_.client.Join(core_.now.fast, FencingToken());
  router_.UpdateLeader(core_);
  core_.client.Take();
  EXPECT_EQ(forwarded(), 8);
  Pass(absl::Milliseconds(50));
  router_.OnReplies(core_, kOther, {}, /*is_relayed=*/false);
  EXPECT_TRUE(core_.client.has_output());
  EXPECT_EQ(router_.NextDeadline(core_), kNever);
  EXPECT_EQ(router_.path().leader(), kOther);
  EXPECT_EQ(forwarded(), 20);
  Pass(absl::Seconds(1));
  router_.UpdateLeader(core_);
  EXPECT_EQ(forwarded(), 8) << "it has fallen silent";
}

TEST_F(RequestRouterTest, FollowsARedirectUnlessItKnowsBetter) {
  const auto target_after = [this](int from, const Redirect& redirect) {
    router_.ForwardRead({});
    router_.FlushRequests(core_);
    router_.OnRedirect(core_, Id(from), redirect, /*is_relayed=*/false);
    router_.UpdateLeader(core_);
    return router_.FindTarget(core_).low;
  };
  Join();
  Meet({2});
  router_.UpdateLeader(core_);
  EXPECT_EQ(target_after(2, {}), 2);
  EXPECT_EQ(target_after(2, {.leader = kSelf}), 2);
  EXPECT_EQ(target_after(2, {.leader = Id(3), .busy = true}), 2);
  Pass(absl::Seconds(1));
  EXPECT_EQ(target_after(2, {.leader = Id(3)}), 3);
  EXPECT_EQ(target_after(2, {.leader = Id(4)}), 4);
  EXPECT_EQ(router_.path().leader(), Id(4));
  router_.OnReplies(core_, Id(3), {}, /*is_relayed=*/false);
  EXPECT_EQ(target_after(2, {.leader = Id(4)}), 3);
  EXPECT_EQ(target_after(3, {.leader = Id(4)}), 4);
  EXPECT_FALSE(core_.is_served());
  router_.OnReplies(core_, Id(4), {}, /*is_relayed=*/false);
  Follow({1, 2, 3});
  EXPECT_EQ(target_after(2, {.leader = Id(4)}), 2);
  LoseLeader();
  EXPECT_TRUE(core_.leader().IsNone() && router_.FindTarget(core_).IsNone());
}

TEST_F(RequestRouterTest, InALargeClusterScoutsLookForTheLeaderForSeconds) {
  Join();
  for (int n = 2; n < 100; ++n) Meet({n});
  std::vector<LockCommand> commands = {KeepAlive()};
  router_.Submit(core_, commands);
  router_.UpdateLeader(core_);
  const NodeId scout = core_.out.sends.at(2).to;
  router_.OnRedirect(core_, scout, {.leader = Id(500)}, /*is_relayed=*/false);
  EXPECT_EQ(router_.FindTarget(core_), Id(500));
  Pass(absl::Seconds(3));
  router_.UpdateLeader(core_);
  EXPECT_EQ(TakeSent<Forward>().size(), 3);
}

TEST_F(RequestRouterTest, TheLeaderSetsTheFieldsThatItDecides) {
  Lead();
  router_.Propose(Acquire{.key = "k", .keeps_place = true});
  router_.Propose(Acquire{.key = "k", .portable = {.attempt = 1}});
  router_.Propose(SetValue{.is_per_holder = true});
  router_.Propose(SetValue{.number = 1});
  router_.Propose(Revoke());
  EXPECT_EQ(
      FlushEntry(),
      EncodeCommands({Acquire{.key = "k", .is_fair = true},
                      Acquire{.key = "k",
                              .is_fair = true,
                              .portable = {.attempt = 1},
                              .keeps_place = true},
                      SetValue(), SetValue{.number = 1, .is_per_holder = true},
                      Revoke{.ends_within = absl::Seconds(10)}}));
}

TEST_F(RequestRouterTest, NewRulesOfTheTableWaitForTheirFeatures) {
  const Acquire permit = {.key = "k", .demand = {.permits = 2, .takes = 1}};
  Lead({}, {.features = kBaseFeatures});
  for (const bool is_final : {false, true}) {
    if (is_final) core_.consensus.EnableFeatures(now(), kAllFeatures);
    router_.Propose(Acquire(permit));
    router_.Propose(SetValue());
    Acquire expected = permit;
    expected.is_fair = true;
    expected.is_resizable = is_final;
    EXPECT_EQ(FlushEntry(),
              EncodeCommands({expected, SetValue{.keeps_staying = is_final}}));
  }
}

TEST_F(RequestRouterTest, AKickedMemberMayOnlyGiveThingsBack) {
  Lead({}, {.kicked = {kOther}});
  const SessionId session = {kOther, 1};
  Forward forward = {{KeepAlive{session}, Release{session}}, {Read()}};
  router_.OnForward(core_, kOther, forward);
  EXPECT_TRUE(TakeSent<Redirect>().at(0).was_kicked);
  EXPECT_TRUE(forward.reads.empty());
  EXPECT_EQ(FlushEntry(), EncodeCommands({Release{session}}));
}

TEST_F(RequestRouterTest, ARedirectNamesTheLeaderExceptToTheLeader) {
  Follow({1, 2, 3});
  Forward forward;
  router_.OnForward(core_, Id(3), forward);
  EXPECT_EQ(TakeSent<Redirect>().at(0).address, At(2));
  router_.OnForward(core_, kOther, forward);
  EXPECT_TRUE(TakeSent<Redirect>().at(0).leader.IsNone());
}

TEST_F(RequestRouterTest, AFullTurnTellsTheNextSenderToBackOff) {
  core_.options.consensus.portions.proposals_per_turn = 1;
  Lead();
  Forward forward = {std::vector<LockCommand>(2, KeepAlive{{kOther, 1}})};
  EXPECT_TRUE(router_.OnForward(core_, kOther, forward));
  EXPECT_FALSE(router_.OnForward(core_, Id(3), forward));
  EXPECT_TRUE(TakeSent<Redirect>().at(0).busy);
}

TEST_F(RequestRouterTest, TheFirstSenderOfATurnMaySendInParts) {
  core_.options.consensus.portions.proposals_per_turn = 1;
  Lead();
  const auto takes = [this](size_t count) {
    Forward part = {std::vector<LockCommand>(count, KeepAlive{{kOther, 1}})};
    return router_.OnForward(core_, kOther, part);
  };
  EXPECT_TRUE(takes(1));
  EXPECT_TRUE(takes(limits::kProposalsPerTurnMax - 1));
  EXPECT_FALSE(takes(1));
}

TEST_F(RequestRouterTest, ForwardsCommandsInAsFewPartsAsTheirSizesAllow) {
  const auto parts = [this](size_t part_bytes) {
    core_.options.consensus.portions.entry_bytes =
        static_cast<uint32_t>(part_bytes);
    std::vector<LockCommand> commands(5, KeepAlive());
    router_.Submit(core_, commands);
    router_.FlushRequests(core_);
    std::string sizes;
    for (const Forward& sent : TakeSent<Forward>())
      sizes += std::to_string(sent.commands.size());
    return sizes;
  };
  Follow({1, 2, 3});
  const size_t bytes = EncodedSizeMax(LockCommand(KeepAlive()));
  EXPECT_EQ(parts(5 * bytes), "5");
  EXPECT_EQ(parts(2 * bytes), "221");
  EXPECT_EQ(parts(bytes - 1), "11111");
}

TEST_F(RequestRouterTest, AcceptsAnswersOfTheLastSixteenLeadersThatItAsked) {
  const auto ask = [this](int leader) {
    Receive(leader, Append{.term = core_.consensus.term().Next()});
    router_.ForwardRead({});
    router_.FlushRequests(core_);
  };
  Join();
  for (int leader = 2; leader <= 17; ++leader) ask(leader);
  ask(17);
  router_.OnReplies(core_, Id(2), {}, /*is_relayed=*/false);
  EXPECT_EQ(core_.stats.unasked, 0);
  ask(18);
  router_.OnReplies(core_, Id(2), {}, /*is_relayed=*/false);
  EXPECT_EQ(core_.stats.unasked, 1);
}

// B7 of engine/birth/README.md.
TEST_F(RequestRouterTest, OnlyAStoredLogRaisesTheTokensWithEachSession) {
  Lead();
  Pass(absl::Seconds(1));
  OpenSession open = {.session = {kOther, 1}, .ttl = absl::Seconds(5)};
  router_.Propose(open);
  EXPECT_EQ(FlushEntry(), EncodeCommands({open}));
  core_.options.keeps_log = true;
  router_.Propose(open);
  open.token_floor =
      FencingToken(core_.WallClock(core_.now.fast) + core_.token_lead);
  EXPECT_EQ(FlushEntry(), EncodeCommands({open}));
}

TEST_F(RequestRouterTest, IntroducesOnlyAFailedMemberBeforeItsKick) {
  Follow({1, 2, 3});
  Meet({3});
  HearOf(Fact(4, MemberState::kFailed));
  for (const int member : {3, 4, 5})
    router_.ForwardRead({.what = KickRequest{Id(member)}});
  router_.FlushRequests(core_);
  const std::vector<Gossip> sent = TakeSent<Gossip>();
  ASSERT_EQ(sent.size(), 1);
  EXPECT_EQ(sent[0].facts.at(0).id, Id(4));
}

TEST_F(RequestRouterTest, AsksAgainWhenTheLogConfirmsAGuess) {
  Join();
  Meet({2});
  core_.client.Join(core_.now.fast, FencingToken());
  router_.UpdateLeader(core_);
  core_.client.Take();
  Pass(absl::Milliseconds(50));
  Follow({1, 2, 3});
  router_.UpdateLeader(core_);
  EXPECT_TRUE(core_.client.has_output());
}

TEST_F(RequestRouterTest, RepliesAboutASessionNameTheEnabledFeatures) {
  Lead({}, {.features = kAllFeatures});
  for (const Reply::Kind kind : {Reply::Kind::kOpened, Reply::Kind::kKept}) {
    router_.Deliver(core_, {Reply{.kind = kind, .session = {kOther, 1}}});
    router_.FlushReplies(core_);
    EXPECT_EQ(TakeSent<Replies>().at(0).replies.at(0).features, kAllFeatures);
  }
}

TEST_F(RequestRouterTest, AReplyOfItsOwnTableEndsTheWaitOfALeader) {
  Lead();
  std::vector<LockCommand> commands = {KeepAlive{{kSelf, 1}}};
  router_.Submit(core_, commands);
  EXPECT_EQ(router_.unanswered_since(), now());
  router_.Deliver(core_, {Reply{.session = {kSelf, 1}}});
  EXPECT_EQ(router_.unanswered_since(), kNever);
}

TEST_F(RequestRouterTest, ARedirectProvesThePathButDoesNotOverruleTheLog) {
  Follow({1, 2, 3});
  router_.UpdateLeader(core_);
  router_.ForwardRead({});
  router_.FlushRequests(core_);
  router_.OnRedirect(core_, kOther, {.leader = Id(3)}, /*is_relayed=*/false);
  EXPECT_EQ(router_.NextDeadline(core_), kNever);
  EXPECT_EQ(router_.path().leader(), kOther);
}

TEST_F(RequestRouterTest, ALeaderHasNoPathToItself) {
  Lead();
  router_.UpdateLeader(core_);
  EXPECT_TRUE(router_.path().leader().IsNone());
}

TEST_F(RequestRouterTest, AFormerLeaderDropsItsProposals) {
  Lead({2, 3});
  router_.Propose(KeepAlive());
  Receive(2, Append{.term = Term(2)});
  router_.FlushRequests(core_);
  EXPECT_FALSE(router_.NeedsFlush(core_));
  EXPECT_TRUE(TakeSent<Forward>().empty());
}

// Rule 32 of engine/consensus/README.md.
TEST_F(RequestRouterTest, OnlyKeepAlivesWaitForTheHeartbeat) {
  core_.options.consensus.portions.many_sessions = 1;
  Lead();
  OpenSessionOf(kOther, absl::Seconds(10));
  Commit();
  const LogIndex before = core_.consensus.last_index();
  router_.Propose(KeepAlive());
  router_.FlushRequests(core_);
  EXPECT_EQ(core_.consensus.last_index(), before);
  router_.FlushKeepAlives(core_);
  EXPECT_EQ(core_.consensus.last_index(), before.Next());
  router_.Propose(Release());
  router_.FlushKeepAlives(core_);
  router_.Propose(KeepAlive());
  EXPECT_EQ(FlushEntry(), EncodeCommands({Release(), KeepAlive()}));
}

TEST_F(RequestRouterTest, DropsALongerSessionWhileTheConfigurationChanges) {
  Lead();
  core_.consensus.AllowSessions(now(), absl::Minutes(1));
  const OpenSession allowed = {.ttl = absl::Minutes(1)};
  router_.Propose(OpenSession{.ttl = absl::Minutes(2)});
  router_.Propose(allowed);
  EXPECT_EQ(FlushEntry(), EncodeCommands({allowed}));
}

// Another leader may have replaced the entry in between.
TEST_F(RequestRouterTest, ACommandOfAnEarlierTermIsNotPending) {
  Lead({2, 3});
  std::vector<LockCommand> commands = {Release{{kOther, 1}, Sequence(1)}};
  OpenSessionOf(kOther, absl::Seconds(10));
  Pass(core_.options.lease.retry_min);
  core_.consensus.Propose(now(), EncodeCommands(commands));
  PendingCommands pending;
  pending.NoteAppended(core_, commands);
  Receive(2, Append{.term = Term(2)});
  Receive(2, TimeoutNow{Term(2)});
  Save();
  Receive(2, VoteReply{Term(3), true});
  ASSERT_TRUE(core_.consensus.leads());
  pending.DropCopies(core_, commands);
  EXPECT_EQ(commands.size(), 1);
}

}  // namespace
}  // namespace cachalot
