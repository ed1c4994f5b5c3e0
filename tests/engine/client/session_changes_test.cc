// What a Client sends and reports when its session begins or ends.

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/types/observer.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/client/lone_client.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Its client loses one grant in each step.
class SessionChangeTest : public testing::Test, public Observer {
 protected:
  SessionChangeTest() {
    LeaseOptions options = LoneClient::Options();
    options.losses_per_step = 1;
    client() = Client(options, NodeId{0, 1}, "one", this);
    lone_.AnswerKeepAlives(false);
  }

  void Note(absl::string_view /*decision*/) override {}
  void Observe(const Observation& event) override {
    if (const auto* opened = std::get_if<SessionOpened>(&event))
      events_.push_back(absl::StrCat("opened ", opened->session.number));
    if (const auto* lost = std::get_if<SessionLost>(&event))
      events_.push_back(absl::StrCat("lost ", lost->session.number));
    if (const auto* met = std::get_if<QuarantineMet>(&event))
      events_.push_back("quarantine " + absl::FormatDuration(met->remaining));
  }

  Client& client() { return lone_.client(); }
  void BeginOpening() {
    lone_.Lead(2);
    lone_.Join();
    lone_.Ignore();
  }
  void Quarantined() {
    Reply reply = lone_.ReplyOf(Reply::Kind::kQuarantined, 1);
    reply.session_remaining = absl::Seconds(30);
    lone_.Receive(reply);
  }
  void TakeThree() {
    for (uint64_t token = 11; token <= 13; ++token)
      lone_.Take(absl::StrCat(token), token, absl::Minutes(1));
  }
  void PassUntilExpiry() {
    lone_.Pass(client().session_belief_end() - lone_.now());
  }
  std::optional<OpenSession> Order(uint64_t floor) {
    lone_.Do([floor](Client& client, FastInstant now) {
      client.SendOrder(now, FencingToken(floor), /*ends_quarantine=*/true);
    });
    return lone_.Sent<OpenSession>();
  }

  LoneClient lone_;
  std::vector<std::string> events_;
};

TEST_F(SessionChangeTest, EachChangeIsObservedOnce) {
  lone_.Open();
  lone_.Opened(1);
  lone_.SessionGone();
  Quarantined();
  Quarantined();
  EXPECT_THAT(events_, ElementsAre("opened 1", "lost 1", "quarantine 30s"));
}

TEST_F(SessionChangeTest, ALateRefusalDoesNotEndAnOpenSession) {
  lone_.Open();
  Quarantined();
  EXPECT_TRUE(client().has_session());
}

TEST_F(SessionChangeTest, OnlyTheRefusalOfThePresentLeaderIsQuoted) {
  BeginOpening();
  Quarantined();
  for (const uint64_t leader : {2U, 3U}) {
    lone_.Lead(leader);
    const RequestId request = lone_.Try("a");
    lone_.Pass(LoneClient::Options().request_timeout);
    EXPECT_THAT(lone_.AnswerTo(request).value().text,
                HasSubstr(leader == 2 ? "quarantine" : "no leader"));
  }
}

TEST_F(SessionChangeTest, ANumberThatIsTakenIsReplacedAtOnce) {
  BeginOpening();
  lone_.SessionGone();
  EXPECT_EQ(lone_.Sent<OpenSession>().value().session.number, 2);
}

TEST_F(SessionChangeTest, ASlowOpeningIsFollowedByAKeepAliveAtOnce) {
  BeginOpening();
  lone_.Pass(absl::Seconds(4));
  lone_.Opened(1);
  EXPECT_EQ(lone_.CountOf<KeepAlive>(), 1);
}

TEST_F(SessionChangeTest, AKeepAliveMeasuresTheRoundTripOnce) {
  lone_.Open();
  lone_.Pass(absl::Milliseconds(3080));
  for (int copy = 0; copy < 2; ++copy) {
    lone_.Kept(1, 2);
    EXPECT_EQ(client().answer_time(), absl::Milliseconds(80) / 8);
  }
}

TEST_F(SessionChangeTest, EachSessionBeginsWithAFullRetryWindow) {
  BeginOpening();
  for (int i = 0; i < 70; ++i) lone_.Try("a");
  for (int session = 0; session < 2; ++session) {
    lone_.Ignore();
    lone_.Opened(1);
    EXPECT_EQ(lone_.CountOf<Acquire>(), 64);
    lone_.SessionGone();
  }
}

TEST_F(SessionChangeTest, AnOrderCarriesTheHighestKnownToken) {
  lone_.Open();
  const OpenSession order = Order(50).value();
  EXPECT_EQ(order.session, client().session());
  EXPECT_EQ(order.token_floor, FencingToken(50));
  EXPECT_TRUE(order.ends_quarantine);
  Reply reply = lone_.ReplyOf(Reply::Kind::kOpened, 2);
  reply.token = FencingToken(90);
  lone_.Receive(reply);
  EXPECT_EQ(Order(50).value().token_floor, reply.token);
}

TEST_F(SessionChangeTest, AnOrderNeedsALeaderAndAValidSession) {
  lone_.Open();
  lone_.Lead(0);
  EXPECT_FALSE(Order(50).has_value());
  lone_.Lead(2);
  PassUntilExpiry();
  EXPECT_FALSE(Order(50).has_value());
}

TEST_F(SessionChangeTest, AMemberThatStaysBeginsASessionWithoutGrants) {
  lone_.Open();
  TakeThree();
  lone_.Do([](Client& client, FastInstant now) { client.Leave(now); });
  ASSERT_EQ(client().held_count(), 2);
  lone_.Do([](Client& client, FastInstant now) { client.Stay(now); });
  EXPECT_EQ(client().held_count(), 0);
  EXPECT_EQ(lone_.Sent<OpenSession>().value().session.number, 2);
  EXPECT_EQ(client().NextDeadline(),
            lone_.now() + LoneClient::Options().retry_min);
}

TEST_F(SessionChangeTest, TheLeaderEndsWithItsCluster) {
  lone_.Open();
  lone_.Do([](Client& client, FastInstant now) {
    client.Dissolve(now, NodeId{0, 9});
  });
  lone_.Join();
  EXPECT_TRUE(lone_.commands().empty());
}

TEST_F(SessionChangeTest, RepliesDoNotDisturbASessionThatIsEnding) {
  lone_.Open();
  TakeThree();
  const RequestId waiter = lone_.Wait("a", absl::Minutes(1));
  PassUntilExpiry();
  lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kWithdrawn);
  lone_.SessionGone();
  EXPECT_EQ(client().held_count(), 2);
  EXPECT_EQ(client().session().number, 1);
  lone_.Pass(absl::Milliseconds(2));
  EXPECT_EQ(client().session().number, 2);
  EXPECT_FALSE(lone_.OutcomeOf(waiter).has_value());
}

TEST_F(SessionChangeTest, ASessionWithALentLockIsLeftToExpire) {
  lone_.Open();
  for (const bool is_lent : {true, false}) {
    TakeThree();
    lone_.Submit(AcquireRequest{
        .key = "a", .ttl = absl::Minutes(1), .is_lent = is_lent});
    lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kOk, 20);
    lone_.Pass(LoneClient::Options().session_ttl);
    EXPECT_EQ(client().held_count(), 0);
    EXPECT_EQ(lone_.CountOf<CloseSession>(), is_lent ? 0 : 1);
    lone_.Opened(1);
  }
}

TEST_F(SessionChangeTest, ALentLockThatExpiredEarlierCountsToo) {
  lone_.Open();
  TakeThree();
  lone_.Submit(
      AcquireRequest{.key = "a", .ttl = absl::Seconds(1), .is_lent = true});
  lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kOk, 20);
  lone_.Pass(absl::Seconds(1));
  ASSERT_EQ(client().held_count(), 3);
  lone_.Pass(LoneClient::Options().session_ttl);
  EXPECT_THAT(events_, ElementsAre("opened 1", "lost 1"));
  EXPECT_EQ(lone_.CountOf<CloseSession>(), 0);
}

TEST_F(SessionChangeTest, ALentLockOfAFormerSessionDoesNotCount) {
  lone_.Open();
  lone_.Submit(
      AcquireRequest{.key = "a", .ttl = absl::Seconds(1), .is_lent = true});
  lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kOk, 2);
  lone_.Pass(absl::Seconds(1));
  lone_.Do([](Client& client, FastInstant now) {
    client.Dissolve(now, client.session().node);
  });
  lone_.Open();
  TakeThree();
  lone_.Pass(LoneClient::Options().session_ttl);
  EXPECT_EQ(lone_.CountOf<CloseSession>(), 1);
}

TEST_F(SessionChangeTest, AForgottenRequestDoesNotFreeALentLock) {
  lone_.Open();
  lone_.Submit(
      AcquireRequest{.key = "a", .ttl = absl::Minutes(1), .is_lent = true});
  lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kOk, 20);
  lone_.Wait("b", absl::Minutes(1));
  lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kWithdrawn);
  EXPECT_THAT(events_, ElementsAre("opened 1", "lost 1"));
  EXPECT_EQ(lone_.CountOf<CloseSession>(), 0);
}

}  // namespace
}  // namespace cachalot
