// What becomes of a request at its timeout and at the end of its session.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "tests/engine/client/lone_client.h"

namespace cachalot {
namespace {

class UnansweredRequestTest : public testing::Test {
 protected:
  static constexpr FencingToken kToken{5};
  static constexpr absl::Duration kShortestWait = absl::Milliseconds(1);
  static constexpr Portable kAttempt = {.holder = 7, .attempt = 1};
  static constexpr Portable kMove = {.holder = 7, .resumes = kToken};

  void Open() {
    lone_ = LoneClient(options_);
    lone_.Open();
  }
  RequestId Ask(Portable portable, absl::Duration wait = absl::ZeroDuration()) {
    return lone_.Submit(AcquireRequest{.key = "a",
                                       .ttl = absl::Seconds(5),
                                       .wait = wait,
                                       .portable = portable});
  }
  // Another member has cached the lock.
  Sequence ReplyCached(Reply::Kind kind) {
    Reply reply = lone_.ReplyOf(kind, 2);
    reply.sequence = lone_.Sent<Acquire>().value().sequence;
    reply.outcome = Outcome::kHeld;
    reply.token = kToken;
    reply.is_cached = true;
    lone_.Receive(reply);
    return reply.sequence;
  }
  void ReplaceSession() {
    lone_.SessionGone();
    lone_.Lead(2);
    lone_.Ignore();
    lone_.Opened(3);
    lone_.Pass(options_.retry_min / 2);
  }

  LeaseOptions options_ = LoneClient::Options();
  LoneClient lone_;
};

TEST_F(UnansweredRequestTest, ATryForALockThatStaysCachedNamesItsToken) {
  Open();
  const RequestId request = Ask({});
  ReplyCached(Reply::Kind::kAnswered);
  ReplyCached(Reply::Kind::kQueued);
  lone_.Pass(2 * options_.retry_min);
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kHeld);
  EXPECT_EQ(lone_.AnswerTo(request).value().token, kToken);
}

TEST_F(UnansweredRequestTest, APortableRecallWithoutAReplyIsUnavailable) {
  Open();
  const RequestId request = Ask(kAttempt);
  ReplyCached(Reply::Kind::kAnswered);
  lone_.Pass(2 * options_.retry_min);
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kUnavailable);
  EXPECT_EQ(lone_.CountOf<Withdraw>(), 1);
}

TEST_F(UnansweredRequestTest, AWaitDoesNotNameAHolderThatHasGone) {
  Open();
  const RequestId request = Ask(kAttempt, absl::Seconds(1));
  lone_.Queued(ReplyCached(Reply::Kind::kQueued), 3);
  lone_.Pass(absl::Seconds(1));
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kTimedOut);
  EXPECT_FALSE(lone_.AnswerTo(request).value().holder.has_value());
}

TEST_F(UnansweredRequestTest, TheShortestWaitGetsAFreeLock) {
  Open();
  const RequestId request = Ask({}, kShortestWait);
  lone_.Pass(absl::Seconds(1));
  lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kOk, 10);
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kOk);
}

TEST_F(UnansweredRequestTest, TheShortestWaitTimesOutOnceItIsQueued) {
  Open();
  const RequestId request = Ask({}, kShortestWait);
  lone_.Pass(absl::Seconds(1));
  EXPECT_EQ(lone_.OutcomeOf(request), std::nullopt);
  lone_.Queued(lone_.Sent<Acquire>().value().sequence, 10);
  lone_.Pass(absl::Microseconds(1));
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kTimedOut);
  EXPECT_EQ(lone_.CountOf<Withdraw>(), 1);
}

TEST_F(UnansweredRequestTest, AWaitWithoutAnAnswerLastsAsLongAsATry) {
  for (const absl::Duration wait :
       {kShortestWait, absl::Seconds(2), absl::Seconds(7)}) {
    SCOPED_TRACE(wait);
    Open();
    const RequestId request = Ask({}, wait);
    lone_.Pass(std::max(wait, options_.request_timeout) - kShortestWait);
    EXPECT_EQ(lone_.OutcomeOf(request), std::nullopt);
    lone_.Pass(kShortestWait);
    EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kUnavailable);
  }
}

TEST_F(UnansweredRequestTest, ALateTimerDoesNotProlongAnUnsentWait) {
  const RequestId request = Ask({}, kShortestWait);
  // The second change of leader postpones the sending beyond the wait.
  lone_.Lead(2);
  lone_.Lead(3);
  lone_.Sleep(absl::Seconds(1));
  lone_.Pass(options_.request_timeout - absl::Seconds(1));
  EXPECT_EQ(lone_.OutcomeOf(request), std::nullopt);
  lone_.Pass(kShortestWait);
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kUnavailable);
}

TEST_F(UnansweredRequestTest, TheShortestWaitOfANewMemberAwaitsItsSession) {
  const RequestId own = Ask({}, kShortestWait);
  const RequestId lent = lone_.Submit(AcquireRequest{.key = "b",
                                                     .ttl = absl::Seconds(5),
                                                     .wait = kShortestWait,
                                                     .is_lent = true});
  lone_.Pass(absl::Seconds(1));
  EXPECT_EQ(lone_.OutcomeOf(lent), Outcome::kUnavailable);
  lone_.Join();
  lone_.Lead(2);
  lone_.Opened(1);
  lone_.Answered(lone_.Sent<Acquire>().value().sequence, Outcome::kOk, 10);
  EXPECT_EQ(lone_.OutcomeOf(own), Outcome::kOk);
}

TEST_F(UnansweredRequestTest, AWaitEndsInTimeIfThereIsNoLeader) {
  Open();
  lone_.Lead(0);
  const RequestId request = Ask({}, kShortestWait);
  lone_.Pass(kShortestWait);
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kUnavailable);
}

TEST_F(UnansweredRequestTest, AWaitAndATryInAQuarantineNameIt) {
  lone_.Join();
  lone_.Lead(2);
  Reply reply = lone_.ReplyOf(Reply::Kind::kQuarantined, 1);
  reply.session_remaining = absl::Seconds(12);
  lone_.Receive(reply);
  for (const absl::Duration wait : {kShortestWait, absl::ZeroDuration()}) {
    const RequestId request = Ask({}, wait);
    lone_.Pass(wait == kShortestWait ? wait : options_.request_timeout);
    const Answer answer = lone_.AnswerTo(request).value();
    EXPECT_EQ(answer.outcome, Outcome::kUnavailable);
    EXPECT_NE(answer.text.find("quarantine"), std::string::npos) << answer.text;
  }
}

TEST_F(UnansweredRequestTest, AQueuedWaitThatEndsInAnOutageNamesNoHolder) {
  for (const bool has_leader : {false, true}) {
    SCOPED_TRACE(has_leader);
    Open();
    const absl::Duration wait = absl::Seconds(has_leader ? 60 : 1);
    const RequestId request = Ask({}, wait);
    ReplyCached(Reply::Kind::kQueued);
    lone_.AnswerKeepAlives(false);
    if (!has_leader) lone_.Lead(0);
    lone_.Pass(wait);
    EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kUnavailable);
    EXPECT_FALSE(lone_.AnswerTo(request).value().holder.has_value());
  }
}

TEST_F(UnansweredRequestTest, ATryIsUnavailableHoweverShortItsTimeout) {
  options_.request_timeout = options_.retry_min / 2;
  Open();
  const RequestId request = Ask({});
  lone_.Pass(options_.request_timeout);
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kUnavailable);
}

TEST_F(UnansweredRequestTest, ARequestThatWasRefusedIsNeverSent) {
  Open();
  lone_.Lead(0);
  const RequestId move = Ask(kMove);
  const RequestId revoke = lone_.Submit(RevokeRequest{"a", kToken, "why"});
  lone_.Pass(options_.request_timeout);
  EXPECT_EQ(lone_.OutcomeOf(move), Outcome::kUnavailable);
  EXPECT_EQ(lone_.OutcomeOf(revoke), Outcome::kUnavailable);
  lone_.Lead(2);
  EXPECT_EQ(lone_.CountOf<Acquire>() + lone_.CountOf<Revoke>(), 0);
}

TEST_F(UnansweredRequestTest, TheNextSessionWithdrawsOnlyASentPortableAttempt) {
  const struct {
    const char* name;
    Portable portable;
    bool is_sent;
    size_t withdrawals;
  } cases[] = {{"attempt", kAttempt, true, 1},
               {"unsent", kAttempt, false, 0},
               {"move", kMove, true, 0},
               {"ordinary", {}, true, 0}};
  for (const auto& each : cases) {
    SCOPED_TRACE(each.name);
    Open();
    if (!each.is_sent) lone_.Lead(0);
    Ask(each.portable);
    ReplaceSession();
    EXPECT_EQ(lone_.CountOf<Withdraw>(), each.withdrawals);
    EXPECT_EQ(lone_.CountOf<Acquire>(), 1);
  }
}

TEST_F(UnansweredRequestTest, AWithdrawalOutlivesSeveralSessions) {
  Open();
  lone_.Withdraw(Ask(kAttempt));
  ReplaceSession();
  ReplaceSession();
  const Withdraw withdrawal = lone_.Sent<Withdraw>().value();
  EXPECT_EQ(withdrawal.former_session, 1);
  lone_.Answered(withdrawal.sequence, Outcome::kOk);
  EXPECT_EQ(lone_.client().requests_in_flight(), 0);
}

TEST_F(UnansweredRequestTest, AReleaseThatNeedsCustodyEndsWithItsSession) {
  Open();
  const RequestId release = lone_.Submit(ReleaseRequest{
      .key = "a", .token = kToken, .holder = 7, .needs_custody = true});
  ReplaceSession();
  EXPECT_EQ(lone_.OutcomeOf(release), Outcome::kNotHeld);
  EXPECT_EQ(lone_.CountOf<Release>(), 0);
}

TEST_F(UnansweredRequestTest, AnUnsentRevocationOutlivesItsSession) {
  Open();
  lone_.Lead(0);
  lone_.Submit(RevokeRequest{"a", kToken, "why"});
  ReplaceSession();
  EXPECT_EQ(lone_.Sent<Revoke>().value().session.number, 2);
}

TEST_F(UnansweredRequestTest, TheCloseOfTheSessionUndoesOrdinaryRequests) {
  Open();
  lone_.Withdraw(Ask({}));
  const RequestId request = Ask({});
  lone_.Ignore();
  lone_.Do([](Client& client, FastInstant now) { client.Leave(now); });
  EXPECT_EQ(lone_.OutcomeOf(request), Outcome::kLeaving);
  EXPECT_FALSE(lone_.OutcomeOf(RequestId()).has_value());
  EXPECT_EQ(lone_.CountOf<Withdraw>(), 0);
  EXPECT_EQ(lone_.client().requests_in_flight(), 0);
}

}  // namespace
}  // namespace cachalot
