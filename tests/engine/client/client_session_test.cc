#include "engine/client/client_session.h"

#include <cstdint>
#include <variant>

#include "engine/client/lease_validity.h"
#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using testing::HasSubstr;

class ClientSessionTest : public testing::Test {
 protected:
  void Open(const Reply& reply = {}) {
    session_.OpenNext(now_);
    session_.Send(now_, Sequence(1));
    session_.OnOpened(now_, reply);
  }
  // Sends a keep-alive a second later, and returns its reply.
  Reply SendKeepAlive() {
    now_ = now_ + absl::Seconds(1);
    session_.SendAt(now_);
    const uint64_t number =
        std::get<KeepAlive>(session_.Send(now_, Sequence(1))).renewal;
    return {.renewal = number, .index = LogIndex(number)};
  }
  void Quarantine(absl::Duration left) {
    session_.OpenNext(now_);
    session_.OnQuarantined(
        now_, {.token = FencingToken(70), .session_remaining = left});
  }

  const LeaseOptions options_ = {.session_ttl = absl::Seconds(9)};
  FastInstant now_ = FastInstant() + absl::Hours(1);
  ClientSession session_{options_, NodeId{0, 1}, "one"};
};

TEST_F(ClientSessionTest, TheNextSessionInheritsNoValidity) {
  Open();
  const Reply late = SendKeepAlive();
  session_.OpenNext(now_);
  EXPECT_EQ(session_.valid_until(), now_);
  EXPECT_EQ(session_.LatestTimeBefore(LogIndex(99), FastInstant()),
            FastInstant());
  Open();
  EXPECT_EQ(session_.valid_until(),
            now_ + BeliefSpan(options_.session_ttl, options_));
  EXPECT_FALSE(session_.OnKept(now_, late).has_value());
}

TEST_F(ClientSessionTest, ValidityEndsWithTheCluster) {
  Open();
  session_.Reset(now_, NodeId{0, 2});
  EXPECT_EQ(session_.valid_until(), now_);
  EXPECT_EQ(session_.LatestTimeBefore(LogIndex(99), FastInstant()),
            FastInstant());
  session_.BeginClose(now_);
  EXPECT_EQ(session_.state(), ClientSession::State::kClosed);
}

TEST_F(ClientSessionTest, TheClusterMayShortenItsValidity) {
  Open({.validity_max = absl::Seconds(3)});
  EXPECT_EQ(session_.valid_until(),
            now_ + BeliefSpan(absl::Seconds(3), options_));
  EXPECT_EQ(session_.NextSend(), now_ + absl::Seconds(1));
  Open();
  EXPECT_EQ(session_.validity_max(), limits::ValidityMax());
}

TEST_F(ClientSessionTest, PollsAQuarantineUnderNewNumbers) {
  Quarantine(absl::Milliseconds(4500));
  EXPECT_EQ(session_.id().number, 2);
  EXPECT_EQ(session_.NextSend(), now_ + absl::Seconds(1));
  EXPECT_EQ(session_.quarantine_end(), now_ + absl::Milliseconds(4500));
  EXPECT_EQ(session_.tokens_seen(), FencingToken(70));
  EXPECT_THAT(session_.refusal(), HasSubstr("quarantine for another 5s"));
  Quarantine(absl::Milliseconds(300));
  EXPECT_EQ(session_.NextSend(), session_.quarantine_end());
}

TEST_F(ClientSessionTest, AQuarantineEndsWithAnOpeningOrWithItsCluster) {
  for (const bool opens : {true, false}) {
    Quarantine(absl::Minutes(1));
    session_.SendOpen(now_, FencingToken(), /*ends_quarantine=*/true);
    opens ? session_.OnOpened(now_, {}) : session_.Reset(now_, NodeId{0, 2});
    EXPECT_LE(session_.quarantine_end(), now_);
    EXPECT_EQ(session_.refusal(), "");
  }
}

TEST_F(ClientSessionTest, ARefusalConcernsOneSession) {
  session_.OpenNext(now_);
  session_.set_refusal("too many sessions");
  session_.OpenNext(now_);
  EXPECT_EQ(session_.refusal(), "");
}

TEST_F(ClientSessionTest, SkipsFarAheadWhenFourNumbersInARowAreTaken) {
  for (int round = 0; round < 2; ++round) {
    Open();
    session_.OpenNext(now_);
    for (int i = 0; i < 3; ++i) {
      const uint64_t taken = session_.id().number;
      session_.OnNumberTaken(now_);
      EXPECT_EQ(session_.id().number, taken + 1);
      EXPECT_EQ(session_.NextSend(), now_);
    }
  }
  session_.OnNumberTaken(now_);
  EXPECT_GT(session_.id().number, limits::kNumberMax / 2);
  EXPECT_LT(session_.id().number, limits::kNumberMax);
  EXPECT_EQ(session_.NextSend(), now_ + options_.retry_min);
}

TEST_F(ClientSessionTest, AReplyToAKeepAliveCountsOnce) {
  Open();
  Reply reply = SendKeepAlive();
  reply.token = FencingToken(70);
  EXPECT_EQ(session_.OnKept(now_ + absl::Seconds(1), reply), absl::Seconds(1));
  EXPECT_EQ(session_.tokens_seen(), reply.token);
  EXPECT_FALSE(session_.OnKept(now_ + absl::Seconds(1), reply).has_value());
}

TEST_F(ClientSessionTest, IsNotExtendedWhileItIsEnding) {
  Open();
  const FastInstant end = session_.valid_until();
  const Reply reply = SendKeepAlive();
  session_.set_ending(LossReason::kExpired);
  session_.OnKept(now_, reply);
  EXPECT_EQ(session_.valid_until(), end);
}

TEST_F(ClientSessionTest, RemembersOnlyTheLatestKeepAlives) {
  Open();
  const FastInstant opened = now_;
  const Reply first = SendKeepAlive();
  for (int i = 0; i < 100; ++i) SendKeepAlive();
  EXPECT_FALSE(session_.OnKept(now_, first).has_value());
  for (int i = 0; i < 100; ++i) {
    const Reply reply = SendKeepAlive();
    session_.OnKept(now_, reply);
  }
  EXPECT_EQ(session_.LatestTimeBefore(LogIndex(110), opened), opened);
  EXPECT_EQ(session_.LatestTimeBefore(LogIndex(999), opened), now_);
}

TEST(LimitValidityTest, ShortensOnlyWhatExceedsTheLimit) {
  const LeaseOptions options = {.session_ttl = absl::Seconds(9),
                                .promise_max = absl::Seconds(40)};
  EXPECT_EQ(LimitValidity(options, absl::Seconds(3)).session_ttl,
            absl::Seconds(3));
  const LeaseOptions limited = LimitValidity(options, absl::Seconds(20));
  EXPECT_EQ(limited.session_ttl, absl::Seconds(9));
  EXPECT_EQ(limited.promise_max, absl::Seconds(20));
}

}  // namespace
}  // namespace cachalot
