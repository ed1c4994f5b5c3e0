#include "engine/requests/request_router.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class RequestRouterTest : public PartTest {
 protected:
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

}  // namespace
}  // namespace cachalot
