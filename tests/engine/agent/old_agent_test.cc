// engine/legacy. tests/engine/holder has what a LeaseHolder makes of it.

#include <cstddef>
#include <cstdint>
#include <utility>

#include "engine/holder/lease_holder.h"
#include "engine/legacy/old_agent_adapter.h"
#include "engine/legacy/old_agent_link.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr FencingToken kToken{1};
constexpr absl::Duration kLease = absl::Seconds(30);
constexpr absl::Duration kListenAfter = absl::Milliseconds(20);

// A holder has acquired kToken at an old agent.
class OldAgentAdapterTest : public testing::Test {
 protected:
  OldAgentAdapterTest() {
    holder_.Submit(now_, RequestId(1), AcquireRequest{"key", kLease});
    connection_ = Turn().opens.at(0).link;
    holder_.OnConnected(now_, connection_, {});
    for (int i = 0; i < 3; ++i) {
      for (const SendRequest& send : Turn().sends) Serve(send.request);
    }
  }

  HolderOutput Turn() {
    adapter_.OnTime(now_, holder_);
    return std::exchange(holder_.output(), {});
  }
  void Serve(const ClientRequest& request) {
    AgentReply reply = {.id = request.id,
                        .answer = {Outcome::kOk, kToken},
                        .belief = kLease,
                        .is_portable = true};
    if (request.is_greeting) {
      reply.greeting.Make() = {.member = {0, 1},
                               .cluster = {0, 1},
                               .has_leader = true,
                               .has_session = true};
    }
    adapter_.OnReply(now_, connection_, std::move(reply), holder_);
  }

  FastInstant now_ = FastInstant() + absl::Seconds(1);
  LeaseHolder holder_{{.secret = 7}};
  OldAgentAdapter adapter_;
  LinkId connection_;
};

TEST_F(OldAgentAdapterTest, AReplyReachesTheHolderAtOnce) {
  holder_.Submit(now_, RequestId(2), ListMembersRequest());
  Serve(Turn().sends.at(0).request);
  EXPECT_EQ(holder_.output().answers.size(), 1);
}

TEST_F(OldAgentAdapterTest, AnAgentThatIsNoLongerUsedGetsNoListener) {
  holder_.PassOver(now_);
  now_ = now_ + kListenAfter;
  for (const SendRequest& send : Turn().sends)
    EXPECT_FALSE(send.request.is<GrantRequest::AwaitLoss>());
}

// Plays both sides of a second link, which only reads the holder's leases.
class OldAgentLinkTest : public OldAgentAdapterTest {
 protected:
  void Send(RequestBody what) {
    link_.for_holder().clear();
    link_.Send(now_, holder_, {.id = ++last_id_, .what = std::move(what)});
    link_.OnTime(now_, holder_);
  }
  const ClientRequest& Last() {
    return link_.for_agent().at(link_.for_agent().size() - 1);
  }
  // Answers the last request to the agent.
  void Reply(Outcome outcome, absl::Duration promise = absl::ZeroDuration()) {
    const uint64_t id = Last().id;
    link_.for_agent().pop_back();
    link_.OnReply(now_, holder_,
                  {.id = id, .answer = {outcome}, .belief = promise});
    link_.OnTime(now_, holder_);
  }
  // Returns whether the agent was asked for a renewal, and not for a check.
  bool Renew(FencingToken token = kToken, absl::Duration ttl = kLease) {
    Send(RenewBatch{{{"key", token, ttl}}});
    const bool is_renewal = Last().is<GrantRequest::Renew>();
    Reply(Outcome::kOk, ttl);
    return is_renewal;
  }
  void OpenListeners() {
    now_ = now_ + kListenAfter;
    link_.OnTime(now_, holder_);
  }

  uint64_t last_id_ = 0;
  OldAgentLink link_;
};

TEST_F(OldAgentLinkTest, ABatchBecomesOneRequestForEachLock) {
  Send(RenewBatch{{{"key", kToken}, {"other", FencingToken(2), kLease}}});
  ASSERT_TRUE(Last().is<GrantRequest::Renew>());
  EXPECT_EQ(Last().as<GrantRequest::Renew>()->terms.ttl, kLease);
  Reply(Outcome::kNotHeld);
  Reply(Outcome::kOk, kLease);
  const AgentReply& reply = link_.for_holder().at(0).reply;
  EXPECT_EQ(reply.leases.at(0).belief, kLease);
  EXPECT_EQ(reply.leases.at(1).outcome, Outcome::kNotHeld);
}

TEST_F(OldAgentLinkTest, ARenewalWithoutAPromiseIsFollowedByOneCheck) {
  for (const FencingToken token : {kToken, FencingToken(2)}) {
    Send(RenewBatch{{{"key", token, kLease}}});
    Reply(Outcome::kOk);
    EXPECT_TRUE(Last().is<GrantRequest::Check>());
    EXPECT_EQ(Last().is_portable, token == kToken);
    Reply(Outcome::kOk);
    EXPECT_EQ(link_.for_holder().size(), 1);
  }
}

TEST_F(OldAgentLinkTest, ANoticeWaitsForTheHoldersListener) {
  Renew();
  OpenListeners();
  Reply(Outcome::kNotHeld);
  Send(AwaitNotices());
  EXPECT_EQ(link_.for_holder().at(0).reply.leases.at(0).token, kToken);
}

TEST_F(OldAgentLinkTest, TheEndOfAReleasedLockIsNoNotice) {
  Renew();
  OpenListeners();
  Send(GrantRequest{"key", kToken, "", GrantRequest::Release()});
  Reply(Outcome::kOk);
  Reply(Outcome::kNotHeld);
  Send(AwaitNotices());
  EXPECT_TRUE(link_.for_holder().empty());
}

TEST_F(OldAgentLinkTest, ALockThatTheHolderLacksIsForgottenWithoutAListener) {
  const FencingToken gone(2);
  Renew(gone);
  EXPECT_FALSE(Renew(gone, kLease / 2));
  OpenListeners();
  EXPECT_TRUE(link_.for_agent().empty());
  EXPECT_TRUE(Renew(gone, kLease / 2));
}

TEST_F(OldAgentLinkTest, NothingIsRememberedOfLocksThatMayHaveMoved) {
  Renew();
  OpenListeners();
  Reply(Outcome::kNotHeld);
  Renew();
  link_.ForgetGrants();
  EXPECT_EQ(link_.NextDeadline(), FastInstant::Never());
  Send(AwaitNotices());
  EXPECT_TRUE(link_.for_holder().empty());
  EXPECT_TRUE(Renew(kToken, kLease / 2));
}

TEST_F(OldAgentLinkTest, ALockPastTheLimitOfListenersGetsOneWhenThereIsRoom) {
  constexpr size_t kListenersMax = 4096;
  // The listener of a forgotten grant stays open at the agent.
  for (size_t i = 0; i <= kListenersMax; ++i) {
    link_.ForgetGrants();
    Renew();
    OpenListeners();
  }
  EXPECT_EQ(link_.for_agent().size(), kListenersMax);
  Renew();
  EXPECT_EQ(link_.NextDeadline(), now_ + kListenAfter);
  Reply(Outcome::kOk);
  OpenListeners();
  EXPECT_EQ(link_.for_agent().size(), kListenersMax);
}

}  // namespace
}  // namespace cachalot
