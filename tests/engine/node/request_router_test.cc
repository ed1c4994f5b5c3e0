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

// R13 of engine/membership/README.md.
TEST_F(RequestRouterTest, TheLogGetsNothingThatAnOlderReleaseWouldMisread) {
  Lead();
  Acquire acquire = {.key = "k",
                     .is_fair = true,
                     .client = SharedBytes(std::string("c")),
                     .keeps_place = true};
  for (const LockCommand& command : std::vector<LockCommand>{
           acquire, Release{.needs_custody = true, .attempt = 1},
           SetValue{.number = 1}, Withdraw{.former_session = 1},
           Revoke{.ends_within = absl::Seconds(1)}, RestoreValues(),
           OpenSession{.ends_quarantine = true}}) {
    router_.Propose(command);
  }
  EXPECT_EQ(FlushEntry(), EncodeCommands({Acquire{.key = "k"}, Release(),
                                          SetValue(), Withdraw(), Revoke()}));
  core_.consensus.EnableFeatures(now(), kFeaturesOfRelease0100);
  router_.Propose(RestoreValues{.source = 1, .needs_quarantine = true});
  router_.Propose(RestoreValues{.source = 2});
  router_.Propose(SetValue{.number = 1, .is_per_holder = true});
  router_.Propose(Acquire{.key = "k", .portable = {.former_holder = 1}});
  EXPECT_EQ(FlushEntry(),
            EncodeCommands({RestoreValues(), RestoreValues{.source = 2},
                            SetValue{.number = 1},
                            Acquire{.key = "k", .is_fair = true}}));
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
  EXPECT_FALSE(router_.OnForward(core_, kOther, forward));
  EXPECT_TRUE(TakeSent<Redirect>().at(0).busy);
}

}  // namespace
}  // namespace cachalot
