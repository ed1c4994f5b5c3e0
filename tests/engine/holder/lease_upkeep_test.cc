// When a LeaseHolder checks, renews and gives back a grant on its own.

#include <cstdint>

#include "gtest/gtest.h"
#include "tests/engine/holder/holder_fixture.h"

namespace cachalot {
namespace {

class LeaseUpkeepTest : public LeaseHolderTest {
 protected:
  using enum Outcome;

  // The grant needs a confirmation.
  void GrantAfterAWait() {
    Pass(kLease / 2);
    Grant(Last(kAcquire));
  }
  bool HasOnlyChecked() const {
    return Last(kRenewMany).request.leases.at(0).ttl == absl::ZeroDuration();
  }
};

TEST_F(LeaseUpkeepTest, ATokenIsNotHandedOutTwice) {
  Hold();
  EXPECT_TRUE(answers_.at(kFirst).is_portable);
  Submit(2, AcquireRequest{.key = "key", .ttl = kLease});
  Grant(Last(kAcquire));
  EXPECT_EQ(answers_.size(), 1);
  EXPECT_EQ(Count(kAcquire), 3);
}

TEST_F(LeaseUpkeepTest, ARetryThatFindsItsGrantRevokedBeginsAnew) {
  Ask();
  Disconnect();
  Answer(Last(kAcquire), {.answer = {.outcome = kOk, .token = token_},
                          .belief = kLease,
                          .loss = LossReason::kRevoked,
                          .is_portable = true});
  EXPECT_EQ(Last(kRelease).request.token, token_);
  Fail(kAcquire, kBusy);
  EXPECT_EQ(OutcomeOf(1), kBusy) << "the first copy is no longer in doubt";
}

TEST_F(LeaseUpkeepTest, AGrantIsRenewedOnlyIfItsCheckFails) {
  Ask(kLease);
  GrantAfterAWait();
  EXPECT_TRUE(HasOnlyChecked());
  Fail(kRenewMany, kUnavailable);
  Pass(Lease::kAskPause);
  EXPECT_FALSE(HasOnlyChecked());
}

TEST_F(LeaseUpkeepTest, ACheckWithoutAPromiseIsRepeatedAfterAPause) {
  Ask(kLease);
  GrantAfterAWait();
  Confirm(absl::ZeroDuration());
  EXPECT_EQ(Count(kRenewMany), 1);
  Pass(Lease::kAskPause);
  EXPECT_EQ(Count(kRenewMany), 2);
}

TEST_F(LeaseUpkeepTest, NoticesWithoutARevocationCauseOneRenewal) {
  Hold();
  Notify({.outcome = kUnavailable, .loss = LossReason::kMoved});
  Notify({.outcome = kOk});
  EXPECT_TRUE(notices_.empty());
  EXPECT_EQ(Count(kRenewMany), 1);
  Submit(2, SetValueRequest{"key", token_, "v"});
  EXPECT_EQ(Count(kSetValue), 0) << "the agent may not have the lock";
  Confirm(kLease);
  EXPECT_EQ(Count(kSetValue), 1);
}

TEST_F(LeaseUpkeepTest, ARenewalThatIsDueAtADisconnectionIsSentOnce) {
  Hold();
  const Seen listener = Last(kAwaitNotices);
  holder_.OnReply(now_, listener.link,
                  {.id = listener.request.id,
                   .leases = {{.token = token_, .outcome = kUnavailable}}});
  Disconnect();
  EXPECT_EQ(Count(kRenewMany), 1);
  EXPECT_EQ(Last(kRenewMany).request.leases.size(), 1);
}

TEST_F(LeaseUpkeepTest, ARenewalDoesNotReviveAReleasedLock) {
  Hold();
  Disconnect();
  Submit(2, ReleaseRequest{"key", token_});
  Confirm(kLease);
  EXPECT_EQ(told_.belief, Belief::kLost);
}

TEST_F(LeaseUpkeepTest, AReplyDoesNotConcernALaterAcquireOfTheSameToken) {
  Hold();
  Disconnect();
  Submit(2, ReleaseRequest{"key", token_});
  Fail(kRelease, kOk);
  Submit(3, AcquireRequest{.key = "key", .ttl = kLease});
  Grant(Last(kAcquire));
  Answer(Last(kRenewMany), {.leases = {{.outcome = kNotHeld}}});
  EXPECT_FALSE(holder_.Find(token_)->must_stop());
}

TEST_F(LeaseUpkeepTest, AnAgentThatReportsALossHasNotStalled) {
  Hold();
  Submit(2, RenewRequest{"key", token_, kLease});
  Answer(Last(kRenewMany), {.leases = {{.outcome = kNotHeld}}});
  Pass(absl::Seconds(5));
  EXPECT_EQ(agents_.size(), 1);
}

TEST_F(LeaseUpkeepTest, ACheckKeepsTheExplanationOfARevocation) {
  Hold();
  Notify({.outcome = kOk, .text = "words", .loss = LossReason::kRevoked});
  Confirm(kLease);
  EXPECT_EQ(notices_.back().words, "words");
}

TEST_F(LeaseUpkeepTest, ARevocationAtTheEndOfValidityIsOnlyALoss) {
  Hold();
  now_ = now_ + kLease;
  Notify({.outcome = kOk, .loss = LossReason::kRevoked});
  EXPECT_EQ(notices_.size(), 1);
  EXPECT_EQ(told_.belief, Belief::kLost);
}

TEST_F(LeaseUpkeepTest, AStallOutlastsTheReleaseOfAnotherLock) {
  Hold();
  Submit(2, RenewRequest{"key", token_, kLease});
  token_ = FencingToken(70'000);
  Submit(3, AcquireRequest{.key = "other", .ttl = kLease});
  Grant(Last(kAcquire));
  Submit(4, ReleaseRequest{"other", token_});
  Pass(absl::Seconds(3));
  EXPECT_EQ(agent(), 1);
}

TEST_F(LeaseUpkeepTest, ItIsPatientAgainAfterItsLastShortLease) {
  Ask();
  Grant(Last(kAcquire), absl::Seconds(1));
  Submit(2, ReleaseRequest{"key", token_});
  silent_.insert(Last(kRelease).link);
  Pass(absl::Seconds(1));
  EXPECT_EQ(agents_.size(), 1);
}

TEST_F(LeaseUpkeepTest, ALockDoesNotAccumulateFinishedCalls) {
  Hold();
  for (uint64_t number = 2; number < 6; ++number) {
    Submit(number, RenewRequest{"key", token_, kLease});
    Confirm(kLease);
  }
  EXPECT_EQ(holder_.Find(token_)->users.size(), 1);
}

}  // namespace
}  // namespace cachalot
