// What a node does for the holder of a portable grant.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"
#include "engine/client/client.h"
#include "engine/types/command.h"
#include "engine/types/limits.h"
#include "engine/types/options.h"
#include "engine/types/portable.h"
#include "engine/types/request.h"
#include "gtest/gtest.h"
#include "tests/engine/client/lone_client.h"

namespace cachalot {
namespace {

constexpr uint64_t kHolder = 7;
constexpr Portable kFirstAttempt = {.holder = kHolder, .attempt = 1};
constexpr Portable kResume = {.holder = kHolder, .resumes = FencingToken(5)};

AcquireRequest Asking(Portable portable,
                      absl::Duration ttl = absl::Seconds(5)) {
  return {.key = "a", .ttl = ttl, .portable = portable};
}

ReleaseRequest Releasing(uint64_t holder) {
  return {.key = "a", .token = FencingToken(5), .holder = holder};
}

TEST(PromiseEndTest, IsTheLeaseUpToPromiseMaxFromTheLastKeepAlive) {
  LeaseOptions options;
  const FastInstant kept = FastInstant() + absl::Hours(1);
  const FastInstant session = kept + BeliefSpan(options.session_ttl, options);
  const FastInstant soon = kept + absl::Seconds(30);
  const FastInstant late = kept + absl::Hours(1);
  EXPECT_EQ(PromiseEnd(soon, session, options), soon);
  EXPECT_EQ(PromiseEnd(late, session, options),
            kept + BeliefSpan(options.promise_max, options));
  options.promise_max = absl::ZeroDuration();
  EXPECT_EQ(PromiseEnd(late, session, options), session);
}

class PortableClientTest : public testing::Test {
 protected:
  void Open() {
    lone_.AnswerKeepAlives(false);
    lone_.Lead(2);
    lone_.Join();
    Opened();
    lone_.Ignore();
  }
  void Opened() { lone_.Receive(lone_.ReplyOf(Reply::Kind::kOpened, 1)); }
  RequestId Take() {
    const RequestId request = lone_.Submit(Asking(kFirstAttempt));
    lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kOk, 5);
    return request;
  }

  LoneClient lone_;
};

TEST_F(PortableClientTest, OnlyTheTableSaysThatARecalledLockIsStillHeld) {
  Open();
  const auto refuse = [&](Sequence sequence) {
    Reply held = lone_.ReplyOf(Reply::Kind::kAnswered, 2);
    held.sequence = sequence;
    held.outcome = Outcome::kHeld;
    held.is_cached = true;
    lone_.Receive(held);
  };
  for (const bool answers : {true, false}) {
    const RequestId request = lone_.Submit(Asking(kFirstAttempt));
    refuse(lone_.Sent<Acquire>().value().sequence);
    lone_.Queued(lone_.Sent<Acquire>().value().sequence, 3);
    lone_.Pass(2 * LoneClient::Options().retry_min);
    ASSERT_FALSE(lone_.OutcomeOf(request).has_value()) << "it is still queued";
    Acquire last;
    while (const auto sent = lone_.Sent<Acquire>()) last = *sent;
    EXPECT_FALSE(last.waits);
    lone_.Answered(lone_.Sent<Withdraw>().value().sequence, Outcome::kOk);
    if (answers) {
      refuse(last.sequence);
    } else {
      lone_.Pass(LoneClient::Options().request_timeout);
    }
    EXPECT_EQ(lone_.OutcomeOf(request),
              answers ? Outcome::kHeld : Outcome::kUnavailable);
  }
}

TEST_F(PortableClientTest, ARefusalThatTheTableForgetsIsNotFinal) {
  Open();
  const RequestId request = lone_.Submit(Asking(kFirstAttempt));
  Reply busy = lone_.ReplyOf(Reply::Kind::kAnswered, 2);
  busy.sequence = lone_.Sent<Acquire>().value().sequence;
  busy.outcome = Outcome::kBusy;
  busy.limit = Limit::kRequestsPerSession;
  lone_.Receive(busy);
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kUnavailable);
}

TEST_F(PortableClientTest, ALentLockIsFreedOnlyByItsCaller) {
  Open();
  lone_.Submit(AcquireRequest{.key = "a",
                              .ttl = absl::Seconds(1),

                              .is_lent = true});
  lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kOk, 5);
  lone_.Pass(absl::Seconds(2));
  EXPECT_TRUE(lone_.client().held().empty());
  EXPECT_EQ(lone_.CountOf<Release>(), 0);
  lone_.Submit(ReleaseRequest{
      .key = "a", .token = FencingToken(5), .needs_custody = true});
  EXPECT_EQ(lone_.CountOf<Release>(), 1);
}

// The grant would outlive the session, and nobody would know of it.
TEST_F(PortableClientTest, ARefusedAcquireIsWithdrawnInTheNextSession) {
  Open();
  const RequestId request = lone_.Submit(Asking(kFirstAttempt));
  const Acquire sent = lone_.Sent<Acquire>().value();
  lone_.Withdraw(request);
  lone_.SessionGone();
  lone_.Ignore();
  Opened();
  const Withdraw withdrawal = lone_.Sent<Withdraw>().value_or(Withdraw());
  EXPECT_EQ(withdrawal.former_session, sent.session.number);
  EXPECT_EQ(withdrawal.acquire, sent.sequence);
}

TEST_F(PortableClientTest, AMoveThatReachesNoLeaderIsUnavailable) {
  Open();
  lone_.Lead(0);
  const RequestId move = lone_.Submit(Asking(kResume));
  lone_.Pass(LoneClient::Options().request_timeout);
  EXPECT_EQ(lone_.OutcomeOf(move), Outcome::kUnavailable);
}

// The table notifies only other sessions of a release.
TEST_F(PortableClientTest, AReleaseEndsAGrantThatHasMovedHereSinceItWasSent) {
  Open();
  lone_.Submit(Asking(kResume));
  const Sequence move = lone_.Sent<Acquire>().value().sequence;
  const RequestId release = lone_.Submit(Releasing(kHolder));
  const Sequence releasing = lone_.Sent<Release>().value().sequence;
  lone_.Answered(move, Outcome::kOk, 5);
  ASSERT_EQ(lone_.client().held_count(), 1);
  lone_.Answered(releasing, Outcome::kOk);
  EXPECT_EQ(lone_.OutcomeOf(release), Outcome::kOk);
  EXPECT_EQ(lone_.client().held_count(), 0);
}

TEST_F(PortableClientTest, AGrantThatExpiresIsNotReportedAsMoved) {
  Open();
  const RequestId request = Take();
  lone_.Pass(absl::Seconds(5));
  EXPECT_EQ(lone_.Told(request).back(), "LOST expired");
}

TEST_F(PortableClientTest, ARefusedMoveNamesItsCause) {
  Open();
  const RequestId move = lone_.Submit(Asking(kResume));
  lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kNotHeld);
  EXPECT_TRUE(
      lone_.AnswerTo(move).value().text.starts_with("the lock has ended"));
}

TEST_F(PortableClientTest, EachLeaseCarriesItsPromise) {
  Open();
  const RequestId request = lone_.Submit(Asking(kFirstAttempt));
  const Acquire sent = lone_.Sent<Acquire>().value();
  EXPECT_EQ(sent.promise, absl::Seconds(5));
  lone_.Answered(sent.sequence, Outcome::kOk, 5);
  EXPECT_TRUE(lone_.AnswerTo(request).value().is_portable);
  lone_.Renew("a", FencingToken(5), absl::Hours(1));
  EXPECT_EQ(lone_.Sent<Renew>().value().promise, LeaseOptions().promise_max);
}

TEST_F(PortableClientTest, WithoutItsHolderTheNodeOnlyStopsFollowingIt) {
  Open();
  const RequestId request = Take();
  EXPECT_EQ(lone_.OutcomeOf(lone_.Submit(Releasing(0))), Outcome::kNotHeld);
  EXPECT_FALSE(lone_.Find(request).has_value());
  EXPECT_EQ(lone_.CountOf<Release>(), 0);
}

TEST_F(PortableClientTest, AReleaseIsSentAgainInTheNextSession) {
  Open();
  lone_.Submit(Releasing(kHolder));
  lone_.Ignore();
  lone_.SessionGone();
  Opened();
  EXPECT_EQ(lone_.Sent<Release>().value().holder, kHolder);
}

TEST_F(PortableClientTest, ALeaverWithdrawsWhatItHasNotHandedOut) {
  Open();
  lone_.Submit(Asking(kFirstAttempt));
  lone_.Do([](Client& client, FastInstant now) {
    client.Leave(now, LossReason::kLeft);
  });
  EXPECT_EQ(lone_.CountOf<Withdraw>(), 1);
}

TEST_F(PortableClientTest, ReleasesOfGrantsElsewhereAreBounded) {
  Open();
  Take();
  ReleaseRequest elsewhere = Releasing(kHolder);
  elsewhere.key = "b";
  for (size_t i = 0; i < limits::kHoldersRequestsMax; ++i) {
    lone_.Submit(elsewhere);
  }
  EXPECT_EQ(lone_.OutcomeOf(lone_.Submit(elsewhere)), Outcome::kBusy);
  EXPECT_EQ(lone_.OutcomeOf(lone_.Submit(Releasing(kHolder))), std::nullopt);
}

// Nobody else gets a revoked lock before it is released.
TEST_F(PortableClientTest, AGrantWhoseRenewalIsRefusedIsLostAndReleased) {
  Open();
  const RequestId request = Take();
  const FencingToken token = lone_.Find(request).value().token;
  const RequestId renewal = lone_.Renew("a", token);
  lone_.Answered(lone_.Sent<Renew>().value().sequence, Outcome::kNotHeld);
  EXPECT_EQ(lone_.OutcomeOf(renewal), Outcome::kNotHeld);
  EXPECT_FALSE(lone_.Find(request).has_value());
  EXPECT_EQ(lone_.Sent<Release>().value().token, token);
}

}  // namespace
}  // namespace cachalot
