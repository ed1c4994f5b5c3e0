// The command for each lock request, and the effect of its reply.

#include <string>
#include <utility>

#include "engine/client/lease_validity.h"
#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/client/lone_client.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class LockRequestsTest : public testing::Test {
 protected:
  using enum Outcome;
  static constexpr absl::Duration kTtl = absl::Seconds(3);
  static constexpr FencingToken kToken{5};
  static constexpr Portable kAttempt = {.holder = 7, .attempt = 1};
  static constexpr Portable kMove = {.holder = 7, .resumes = kToken};

  LockRequestsTest() { lone_.Open(); }

  Client& client() { return lone_.client(); }
  RequestId Ask(AcquireRequest request = {}) {
    request.key = "a";
    request.ttl = kTtl;
    lone_.Ignore();
    return lone_.Submit(std::move(request));
  }
  // Replies to the oldest command of that type.
  template <typename Command>
  void ReplyTo(Reply reply) {
    reply.session = client().session();
    reply.sequence = lone_.Sent<Command>().value().sequence;
    lone_.Receive(reply);
  }
  RequestId Hold(Portable portable = {}) {
    const RequestId request = Ask({.portable = portable});
    ReplyTo<Acquire>({.token = kToken});
    return request;
  }
  void MustRelease(FencingToken token) {
    lone_.Receive(Reply{.kind = Reply::Kind::kMustRelease,
                        .session = client().session(),
                        .token = token,
                        .key = "a",
                        .text = "why"});
  }
  Answer AnswerTo(RequestId request) const {
    return lone_.AnswerTo(request).value();
  }
  FastInstant EndOfLease(absl::Duration ttl) const {
    return lone_.now() + BeliefSpan(ttl, LoneClient::Options());
  }

  LoneClient lone_;
};

TEST_F(LockRequestsTest, AnAcquireIsNormalized) {
  Ask({.holding = {FencingToken(9), kToken, FencingToken(9)},
       .delay = absl::Microseconds(1001),
       .client = SharedBytes(std::string(limits::kClientBytesMax + 1, 'c'))});
  const Acquire sent = lone_.Sent<Acquire>().value();
  EXPECT_THAT(sent.holding, ElementsAre(kToken, FencingToken(9)));
  EXPECT_EQ(sent.delay_ms, 2);
  EXPECT_EQ(sent.client.size(), limits::kClientBytesMax);
}

TEST_F(LockRequestsTest, ACachedGrantReservesItsTokens) {
  Ask({.is_cached = true});
  ReplyTo<Acquire>({.token = kToken});
  EXPECT_EQ(client().tokens_seen().number(),
            kToken.number() + limits::kCachedTokensMax);
}

TEST_F(LockRequestsTest, AMoveReplacesTheGrantAndLearnsItsOwner) {
  const RequestId first = Hold(kAttempt);
  const RequestId move = Ask({.portable = kMove});
  ReplyTo<Acquire>({.token = kToken, .owner = "job"});
  EXPECT_THAT(lone_.Told(first), ElementsAre("LOST moved"));
  EXPECT_EQ(client().Find(kToken).value().request, move);
  EXPECT_EQ(AnswerTo(move).holder.value().owner, "job");
  EXPECT_EQ(AnswerTo(move).lease_end, EndOfLease(kTtl));
}

TEST_F(LockRequestsTest, ARevokedGrantIsNotReportedAsMoved) {
  const RequestId request = Hold(kAttempt);
  MustRelease(kToken);
  lone_.Revoked("a", kToken);
  EXPECT_THAT(lone_.Told(request),
              ElementsAre("SUSPECT revoked (why)", "LOST revoked"));
}

TEST_F(LockRequestsTest, TimeInTheQueueIsNotARoundTrip) {
  Ask({.wait = absl::Minutes(1)});
  const Sequence sequence = lone_.Sent<Acquire>().value().sequence;
  lone_.Queued(sequence, 2);
  lone_.Pass(absl::Seconds(1));
  lone_.Answered(sequence, kOk, 5);
  EXPECT_EQ(client().answer_time(), absl::ZeroDuration());
}

TEST_F(LockRequestsTest, AConflictNamesTheHolderIfThereIsOne) {
  for (const Outcome outcome : {kHeld, kDeadlock}) {
    for (const FencingToken token : {kToken, FencingToken()}) {
      const RequestId request = Ask();
      ReplyTo<Acquire>({.outcome = outcome, .token = token});
      EXPECT_EQ(AnswerTo(request).outcome, outcome);
      EXPECT_EQ(AnswerTo(request).token, token);
      EXPECT_EQ(AnswerTo(request).holder.has_value(), !token.IsNone());
    }
  }
}

TEST_F(LockRequestsTest, ADeadlockEndsAWaitForACachedLock) {
  const RequestId request = Ask({.wait = kTtl});
  ReplyTo<Acquire>({.outcome = kDeadlock, .is_cached = true});
  EXPECT_EQ(AnswerTo(request).outcome, kDeadlock);
}

TEST_F(LockRequestsTest, OnlyAReplacedAttemptIsReportedAsUnavailable) {
  const struct {
    AcquireRequest request;
    Outcome refusal, told;
  } cases[] = {
      {{.portable = kAttempt}, kNotHeld, kUnavailable},
      {{.portable = kAttempt}, kInvalid, kInvalid},
      {{.holding = {kToken}, .portable = kAttempt}, kNotHeld, kNotHeld},
      {{}, kNotHeld, kNotHeld}};
  for (const auto& [request, refusal, told] : cases) {
    const RequestId id = Ask(request);
    ReplyTo<Acquire>({.outcome = refusal});
    EXPECT_EQ(AnswerTo(id).outcome, told);
    EXPECT_EQ(client().requests_in_flight(), 0);
  }
}

TEST_F(LockRequestsTest, AStaleGrantKeepsItsValuesUntilItIsConfirmed) {
  const RequestId request = Ask();
  lone_.Pass(kTtl * 2 / 3);
  ReplyTo<Acquire>({.token = kToken, .values = {SharedBytes("v")}});
  ReplyTo<Renew>({.outcome = kBusy});
  lone_.Pass(absl::Seconds(1));
  ReplyTo<Renew>({});
  EXPECT_THAT(AnswerTo(request).values, ElementsAre("v"));
}

TEST_F(LockRequestsTest, StrayRepliesDoNotDisturbAConfirmation) {
  const RequestId request = Ask();
  lone_.Pass(kTtl * 2 / 3);
  ReplyTo<Acquire>({.token = kToken});
  lone_.Try("b");
  MustRelease(FencingToken(4));
  const Sequence renewal = lone_.Sent<Renew>().value().sequence;
  lone_.Queued(renewal, 6);
  lone_.Answered(renewal, kOk);
  EXPECT_EQ(AnswerTo(request).token, kToken);
}

TEST_F(LockRequestsTest, ARenewalSetsTheLeaseAndItsSuspectThird) {
  const RequestId request = Hold();
  const RequestId renewal = lone_.Renew("a", kToken, absl::Seconds(30));
  ReplyTo<Renew>({});
  EXPECT_EQ(AnswerTo(renewal).token, kToken);
  EXPECT_EQ(AnswerTo(renewal).lease_end, EndOfLease(absl::Seconds(30)));
  lone_.Pass(absl::Seconds(19));
  EXPECT_THAT(lone_.Told(request), IsEmpty());
  lone_.Pass(absl::Seconds(1));
  EXPECT_THAT(lone_.Told(request), ElementsAre("SUSPECT"));
}

TEST_F(LockRequestsTest, ALateRefusalOfARenewalIsNotReported) {
  const RequestId request = lone_.Take("a", 5, absl::Minutes(1));
  lone_.Renew("a", kToken);
  lone_.Pass(LoneClient::Options().request_timeout);
  ReplyTo<Renew>({.outcome = kBusy});
  EXPECT_THAT(lone_.Told(request), IsEmpty());
}

TEST_F(LockRequestsTest, ASharedRenewalTakesOverOnlyPortableGrants) {
  const RequestId portable = Hold(kAttempt);
  const RequestId ordinary = lone_.Take("b", 6);
  lone_.Take("anchor", 9);
  RenewRequest request = {"anchor", FencingToken(9), kTtl};
  request.shared.Make().attach = {kToken, FencingToken(6), FencingToken(7)};
  const RequestId renewal = lone_.Submit(request);
  EXPECT_THAT(lone_.Told(portable), ElementsAre("LOST moved"));
  EXPECT_THAT(lone_.Told(ordinary), IsEmpty());
  Reply reply;
  reply.shared.Make().size = 2;
  ReplyTo<Renew>(reply);
  EXPECT_TRUE(AnswerTo(renewal).shared == reply.shared);
}

TEST_F(LockRequestsTest, ALockThatLeavesASharedLeaseIsReportedWithItsAnchor) {
  const FencingToken anchor(9);
  for (const bool is_revoked : {true, false}) {
    Reply reply = lone_.ReplyOf(
        is_revoked ? Reply::Kind::kMustRelease : Reply::Kind::kRevoked, 2);
    reply.token = kToken;
    reply.holder = SharedLeaseOf(anchor);
    client().Receive(lone_.now(), reply);
    const NotifyHolder notice = client().Take().notices.at(0);
    EXPECT_EQ(notice.token, kToken);
    EXPECT_EQ(notice.anchor, anchor);
    EXPECT_EQ(notice.belief, is_revoked ? Belief::kSuspect : Belief::kLost);
    EXPECT_EQ(notice.reason,
              is_revoked ? LossReason::kRevoked : LossReason::kMoved);
  }
}

TEST_F(LockRequestsTest, AnOrdinaryGrantIgnoresTheReleaseOfAHolder) {
  Hold();
  const RequestId release =
      lone_.Submit(ReleaseRequest{.key = "a", .token = kToken, .holder = 7});
  EXPECT_EQ(AnswerTo(release).outcome, kNotHeld);
  EXPECT_TRUE(client().Find(kToken).has_value());
}

TEST_F(LockRequestsTest, AGrantIsReleasedOnce) {
  const RequestId request = Hold(kAttempt);
  lone_.Submit(ReleaseRequest{.key = "a", .token = kToken, .holder = 7});
  ReplyTo<Release>({});
  EXPECT_FALSE(client().Find(kToken).has_value());
  EXPECT_EQ(AnswerTo(lone_.Release("a", kToken)).outcome, kNotHeld);
  EXPECT_THAT(lone_.Told(request), ElementsAre("LOST released"));
}

TEST_F(LockRequestsTest, ARefusedReleaseSparesAGrantThatHasMovedHere) {
  Ask({.portable = kMove});
  lone_.Submit(ReleaseRequest{.key = "a", .token = kToken, .holder = 8});
  ReplyTo<Acquire>({.token = kToken});
  ReplyTo<Release>({.outcome = kNotHeld});
  EXPECT_TRUE(client().Find(kToken).has_value());
}

TEST_F(LockRequestsTest, AWriteNeedsAGrant) {
  const RequestId write = lone_.Submit(SetValueRequest{"a", kToken, "v"});
  EXPECT_EQ(AnswerTo(write).outcome, kNotHeld);
  EXPECT_EQ(lone_.CountOf<SetValue>(), 0);
}

TEST_F(LockRequestsTest, AWriteEndsWithTheAnswerOfTheTable) {
  Hold();
  const struct {
    Reply reply;
    const char* text;
  } cases[] = {{{.outcome = kOk}, ""},
               {{.outcome = kInvalid}, "exclusive or protected-write"},
               {{.outcome = kBusy, .limit = Limit::kValues}, "have a value"}};
  for (const auto& [reply, text] : cases) {
    const RequestId write = lone_.Submit(SetValueRequest{"a", kToken, "v"});
    ReplyTo<SetValue>(reply);
    EXPECT_EQ(AnswerTo(write).outcome, reply.outcome);
    EXPECT_THAT(AnswerTo(write).text, HasSubstr(text));
    EXPECT_EQ(client().requests_in_flight(), 0);
  }
}

TEST_F(LockRequestsTest, ARefusedRevocationNamesNoHolder) {
  const RequestId request = lone_.Submit(RevokeRequest{"a", kToken, "why"});
  ReplyTo<Revoke>({.outcome = kNotHeld});
  EXPECT_FALSE(AnswerTo(request).holder.has_value());
}

TEST_F(LockRequestsTest, ARevocationMaySucceedAfterItsTimeout) {
  const RequestId request = lone_.Submit(RevokeRequest{"a", kToken, "why"});
  lone_.Pass(LoneClient::Options().request_timeout);
  ReplyTo<Revoke>({.token = kToken});
  EXPECT_EQ(AnswerTo(request).outcome, kUnknown);
  EXPECT_EQ(client().requests_in_flight(), 0);
}

}  // namespace
}  // namespace cachalot
