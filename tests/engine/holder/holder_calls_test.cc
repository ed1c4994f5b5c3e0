// How a LeaseHolder refuses, repeats and ends the requests of its application.

#include <cstdint>
#include <utility>

#include "gtest/gtest.h"
#include "tests/engine/holder/holder_fixture.h"

namespace cachalot {
namespace {

class HolderCallTest : public LeaseHolderTest {
 protected:
  using enum Outcome;
  static constexpr absl::Duration kPause = absl::Milliseconds(50);

  // Makes the first connection.
  void ConnectLocally() {
    holder_.OnTime(now_);
    const LinkId link = std::exchange(holder_.output(), {}).opens.at(0).link;
    agents_[link] = 0;
    holder_.OnConnected(now_, link, {.caller = "user"});
  }
};

TEST_F(HolderCallTest, RefusesWhatNoAgentCouldDo) {
  Submit(1, AcquireRequest{.key = "", .ttl = kLease});
  Submit(2, RenewRequest{"key", token_, kLease});
  Submit(3, ReleaseRequest{"key", token_});
  EXPECT_EQ(OutcomeOf(1), kInvalid);
  EXPECT_EQ(OutcomeOf(2), kNotHeld);
  EXPECT_EQ(OutcomeOf(3), kNotHeld);
}

TEST_F(HolderCallTest, TheShortestWaitOutlastsASlowConnection) {
  down_ = {0, 1};
  Ask(absl::Milliseconds(1));
  Pass(absl::Seconds(2));
  down_.clear();
  Pass(absl::Seconds(1));
  Grant(Last(kAcquire));
  EXPECT_EQ(OutcomeOf(1), kOk);
}

TEST_F(HolderCallTest, ARefusalAfterTheEndOfAWaitIsFinal) {
  Ask(absl::Milliseconds(1));
  Fail(kAcquire, kUnavailable);
  EXPECT_EQ(OutcomeOf(1), kUnavailable);
  EXPECT_EQ(answers_.at(kFirst).text, "why");
}

TEST_F(HolderCallTest, NeitherAGrantNorAWriteCanBeWithdrawn) {
  Hold();
  Submit(2, SetValueRequest{"key", token_, "v"});
  holder_.Withdraw(now_, kFirst);
  holder_.Withdraw(now_, RequestId(2));
  Fail(kSetValue, kOk);
  EXPECT_EQ(OutcomeOf(2), kOk);
  EXPECT_NE(holder_.Find(token_), nullptr);
  EXPECT_EQ(Count(kRenewMany), 0);
}

TEST_F(HolderCallTest, TheApplicationGetsNoAnswerToACancellation) {
  Ask(kLease);
  holder_.Withdraw(now_, kFirst);
  Turn();
  Fail(kRelease, kOk);
  EXPECT_EQ(answers_.size(), 1);
}

TEST_F(HolderCallTest, RequestsCarryItsSecretAndItsFirstCredentials) {
  ConnectLocally();
  Hold();
  Disconnect();
  Submit(2, ReleaseRequest{"key", token_});
  for (const LocalOperation operation : {kRenewMany, kAwaitNotices, kRelease}) {
    EXPECT_EQ(Last(operation).request.secret, 7);
    EXPECT_EQ(Last(operation).request.first_caller, "user");
  }
}

TEST_F(HolderCallTest, TheReleaseOfALockThatCannotMoveEndsWithItsLease) {
  Ask();
  Grant(Last(kAcquire), kLease, /*is_portable=*/false);
  Disconnect();
  ASSERT_EQ(agent(), 0);
  Submit(2, ReleaseRequest{"key", token_});
  Pass(absl::Seconds(6));
  EXPECT_EQ(OutcomeOf(2), kUnknown);
  Pass(kLease);
  Disconnect();
  EXPECT_TRUE(holder_.is_idle());
}

TEST_F(HolderCallTest, AReleaseThatIsRefusedJustBeforeItsTimeoutIsRepeated) {
  Hold();
  Submit(2, ReleaseRequest{"key", token_});
  Pass(absl::Seconds(5) - kPause);
  Fail(kRelease, kBusy);
  Pass(kPause);
  EXPECT_EQ(OutcomeOf(2), kUnknown);
  EXPECT_EQ(Count(kRelease), 2);
}

TEST_F(HolderCallTest, ClosingDoesNotShortenTheWaitForAWrite) {
  Hold();
  Submit(2, SetValueRequest{"key", token_, "v"});
  Submit(3, ReleaseRequest{"key", token_});
  holder_.Close(now_, LossReason::kClosed);
  Pass(absl::Milliseconds(5500));
  Fail(kSetValue, kOk);
  EXPECT_EQ(OutcomeOf(2), kOk);
}

TEST_F(HolderCallTest, ARefusedRenewalIsLeftToTheApplication) {
  Hold();
  Submit(2, RenewRequest{"key", token_, kLease});
  Answer(Last(kRenewMany), {.leases = {{.outcome = kInvalid, .text = "no"}}});
  EXPECT_EQ(OutcomeOf(2), kInvalid);
  EXPECT_EQ(holder_.Find(token_)->words, "");
  Pass(absl::Seconds(1));
  EXPECT_EQ(Count(kRenewMany), 1);
}

TEST_F(HolderCallTest, TheRenewalOfARevokedLockIsNotRepeated) {
  Hold();
  Submit(2, RenewRequest{"key", token_, kLease});
  Fail(kRenewMany, kUnavailable);
  Notify({.outcome = kOk, .loss = LossReason::kRevoked});
  Pass(kPause);
  EXPECT_EQ(OutcomeOf(2), kNotHeld);
}

TEST_F(HolderCallTest, CallsThatOutliveTheirLockAreAnswered) {
  Hold();
  Submit(2, RenewRequest{"key", token_, kLease});
  Submit(3, SetValueRequest{"key", token_, "v"});
  Submit(4, ReleaseRequest{"key", token_});
  Confirm(kLease);
  Fail(kSetValue, kUnavailable);
  Pass(kPause);
  Fail(kSetValue, kNotHeld);
  EXPECT_EQ(OutcomeOf(2), kNotHeld);
  EXPECT_EQ(OutcomeOf(3), kNotHeld);
}

TEST_F(HolderCallTest, AWriteInDoubtStaysUnknownWhenItsLockIsGone) {
  orders_writes_ = true;
  Hold();
  Submit(2, SetValueRequest{"key", token_, "v"});
  Fail(kSetValue, kUnknown);
  Pass(kPause);
  Fail(kSetValue, kNotHeld);
  EXPECT_EQ(OutcomeOf(2), kUnknown);
}

TEST_F(HolderCallTest, AWriteThatHasFailedKeepsItsPauseAfterAMove) {
  Hold();
  Submit(2, SetValueRequest{"key", token_, "v"});
  Fail(kSetValue, kUnavailable);
  Confirm(kLease);
  EXPECT_EQ(Count(kSetValue), 1);
  Pass(kPause);
  EXPECT_EQ(Count(kSetValue), 2);
}

TEST_F(HolderCallTest, TheBackoffBeginsAgainAtTheNextAgent) {
  Submit(1, GetRequest{"key"});
  Fail(kGet, kUnavailable);
  Disconnect();
  Fail(kGet, kUnavailable);
  Pass(kPause);
  EXPECT_EQ(Count(kGet), 3);
}

TEST_F(HolderCallTest, AnUnrepeatableRequestWaitsForTheFirstConnection) {
  holder_.Submit(now_, kFirst, KickRequest{NodeId{5, 5}});
  Turn();
  EXPECT_EQ(Count(kKick), 1);
}

TEST_F(HolderCallTest, AnAgentThatLeavesIsReplacedAndAwaitedNoMore) {
  Submit(1, WatchRequest{.key = "key", .wait = kLease});
  Submit(2, GetRequest{"key"});
  Fail(kGet, kLeaving);
  EXPECT_EQ(agent(), 1);
  EXPECT_EQ(Count(kWithdraw), 0) << "the close ends the watch";
  Fail(kGet, kOk);
  Fail(kWatch, kOk);
  EXPECT_TRUE(holder_.is_idle());
}

TEST_F(HolderCallTest, TheNoticesOfAFormerAgentAreIgnored) {
  ConnectLocally();
  Hold();
  const Seen listener = Last(kAwaitNotices);
  Submit(2, GetRequest{"key"});
  Fail(kGet, kLeaving);
  Answer(listener, {.leases = {{.token = token_, .outcome = kNotHeld}}});
  EXPECT_TRUE(notices_.empty());
}

TEST_F(HolderCallTest, ACopyIgnoresTheConnectionOfItsOriginal) {
  Submit(1, GetRequest{"key"});
  const Seen original = Last(kGet);
  holder_.TakeOver(now_, now_);
  Answer(original, {.answer = {.outcome = kBusy}});
  holder_.OnDisconnected(now_, original.link, "gone");
  Fail(kGet, kOk);
  Fail(kGet, kBusy);  // a duplicate
  EXPECT_EQ(OutcomeOf(1), kOk);
  EXPECT_TRUE(holder_.is_idle());
}

TEST_F(HolderCallTest, AnAgentThatIsHeardNeedNotAnswerGreetings) {
  Ask(kLease);
  const LinkId link = Last(kAcquire).link;
  silent_.insert(link);
  for (int i = 0; i < 10; ++i) {
    Pass(absl::Milliseconds(500));
    holder_.OnReply(now_, link, {.id = 1});
  }
  EXPECT_EQ(agents_.size(), 1);
}

TEST_F(HolderCallTest, ATimeoutDoesNotEndTheListener) {
  Hold();
  Submit(2, GetRequest{"key"});
  Pass(absl::Seconds(6));
  Notify({.outcome = kNotHeld});
  EXPECT_EQ(notices_.size(), 1);
}

TEST_F(HolderCallTest, ARefusedListenerIsRepeatedAfterAPause) {
  Turn();
  Fail(kAwaitNotices, kBusy);
  EXPECT_EQ(Count(kAwaitNotices), 1);
  Pass(absl::Seconds(5));
  EXPECT_EQ(Count(kAwaitNotices), 2);
}

}  // namespace
}  // namespace cachalot
