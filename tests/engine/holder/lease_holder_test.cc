#include "engine/holder/lease_holder.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/holder/lock_search.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/holder/holder_fixture.h"

namespace cachalot {
namespace {

TEST_F(LeaseHolderTest, ValidityCountsFromBeforeTheRequest) {
  const FastInstant asked = now_;
  Ask();
  Pass(absl::Seconds(1));
  Grant(Last(kAcquire), absl::Seconds(20));
  EXPECT_EQ(answers_.at(kFirst).lease_end, asked + absl::Seconds(20));
  Pass(absl::Seconds(19) - absl::Nanoseconds(1));
  EXPECT_EQ(Count(kRelease), 0);
  Pass(absl::Nanoseconds(1));
  EXPECT_EQ(told_.reason, LossReason::kExpired);
  EXPECT_EQ(Count(kRelease), 1);
}

TEST_F(LeaseHolderTest, AGrantAfterALongWaitIsCheckedBeforeItIsHandedOut) {
  Ask(absl::Hours(1));
  Pass(absl::Minutes(5));
  Grant(Last(kAcquire));
  EXPECT_TRUE(answers_.empty());
  const FastInstant checked = now_;
  Pass(absl::Milliseconds(3));
  Confirm(absl::Seconds(29));
  EXPECT_EQ(answers_.at(kFirst).lease_end, checked + absl::Seconds(29));
}

TEST_F(LeaseHolderTest, ALongLeaseBeginsWithAMinute) {
  Submit(1, AcquireRequest{.key = "key", .ttl = absl::Hours(1)});
  EXPECT_EQ(Last(kAcquire).request.lock.ttl, absl::Minutes(1));
  Grant(Last(kAcquire), absl::Minutes(1));
  Pass(absl::Seconds(15));
  EXPECT_EQ(Last(kRenewMany).request.leases.at(0).ttl,
            absl::Hours(1) - absl::Seconds(15));
}

TEST_F(LeaseHolderTest, ALockMovesWithWhatIsLeftOfItsLease) {
  Hold();
  Pass(absl::Seconds(10));
  Disconnect();
  EXPECT_EQ(agent(), 1);
  const LeaseRequest move = Last(kRenewMany).request.leases.at(0);
  EXPECT_EQ(move.token, token_);
  EXPECT_EQ(move.ttl, absl::Seconds(20));
  EXPECT_EQ(told_.reason, LossReason::kNone);
}

TEST_F(LeaseHolderTest, ASilentConnectionIsReplacedWithinSeconds) {
  down_ = {1};
  Ask(absl::Hours(1));
  const Seen first = Last(kAcquire);
  silent_.insert(first.link);
  Pass(absl::Seconds(3));
  EXPECT_NE(Last(kAcquire).link, first.link);
  EXPECT_EQ(Last(kAcquire).request.idempotency_key,
            first.request.idempotency_key);
}

TEST_F(LeaseHolderTest, ItStaysWithItsCluster) {
  greetings_[1].cluster_name = "another";
  Ask(absl::Hours(1));
  down_ = {0};
  Disconnect();
  Pass(absl::Minutes(2));
  EXPECT_EQ(Count(kAcquire), 1);
  EXPECT_THAT(holder_.chooser().problem(), testing::HasSubstr("another"));
}

TEST_F(LeaseHolderTest, ALockDoesNotMoveBeforeItsClusterIsKnown) {
  greetings_[0].cluster = ClusterId();
  down_ = {1};
  Hold();
  down_.clear();
  Pass(absl::Seconds(1));
  EXPECT_EQ(agent(), 0);
  down_ = {0};
  Disconnect();
  EXPECT_EQ(holder_.chooser().active(), nullptr);
}

TEST_F(LeaseHolderTest, AReleaseDoesNotMoveBeforeItsClusterIsKnown) {
  greetings_[0].cluster = ClusterId();
  down_ = {1};
  Hold();
  Submit(2, ReleaseRequest{"key", token_});
  down_ = {0};
  Disconnect();
  Pass(kLease - absl::Seconds(1));
  EXPECT_EQ(Count(kRelease), 1);
  Pass(absl::Seconds(2));
  ASSERT_NE(holder_.chooser().active(), nullptr) << "the lease has ended";
  EXPECT_EQ(agent(), 1);
}

TEST_F(LeaseHolderTest, AReleaseWaitsUntilItsAgentHasJoinedTheCluster) {
  Hold();
  down_ = {1};
  const ClusterId cluster = std::exchange(greetings_[0].cluster, {});
  Disconnect();
  Submit(2, ReleaseRequest{"key", token_});
  Pass(absl::Seconds(1));
  EXPECT_EQ(Count(kRelease), 0);
  greetings_[0].cluster = cluster;
  Pass(absl::Milliseconds(150));
  EXPECT_EQ(Count(kRelease), 1);
}

class StrandedLockTest : public LeaseHolderTest {
 protected:
  StrandedLockTest() { Hold(); }

  void MoveAgentTo(uint64_t cluster) {
    greetings_[0].cluster = ClusterId{0, cluster};
    Pass(absl::Seconds(2));
  }
  void Release() { Submit(2, ReleaseRequest{"key", token_}); }
};

TEST_F(StrandedLockTest, IsReleasedWhenItsClusterIsBack) {
  MoveAgentTo(2);
  Release();
  Fail(kRelease, Outcome::kNotHeld);
  EXPECT_TRUE(holder_.is_idle());
  MoveAgentTo(3);
  EXPECT_EQ(Count(kRelease), 1u);
  MoveAgentTo(1);
  EXPECT_EQ(Count(kRelease), 2u);
  EXPECT_EQ(Last(kRelease).request.token, token_);
}

TEST_F(StrandedLockTest, AReleaseThatWasUnderWayIsRepeated) {
  Release();
  MoveAgentTo(2);
  Fail(kRelease, Outcome::kNotHeld);
  MoveAgentTo(1);
  EXPECT_EQ(Count(kRelease), 2u);
}

TEST_F(StrandedLockTest, IsNotReleasedUnderTheApplication) {
  MoveAgentTo(2);
  MoveAgentTo(1);
  EXPECT_NE(holder_.Find(token_), nullptr);
  EXPECT_EQ(Count(kRelease), 0u);
}

TEST_F(StrandedLockTest, IsForgottenWhenItsLeaseHasEnded) {
  MoveAgentTo(2);
  Release();
  Fail(kRelease, Outcome::kNotHeld);
  Pass(kLease);
  EXPECT_EQ(holder_.NextDeadline(), FastInstant::Never());
}

TEST_F(LeaseHolderTest, AnAgentThatIsNotUsedDoesNotChooseTheCluster) {
  greetings_[0].cluster = ClusterId();
  greetings_[1].cluster = ClusterId{0, 2};
  greetings_[0].has_leader = greetings_[1].has_leader = false;
  Ask(absl::Seconds(5));
  ASSERT_GE(agents_.size(), 2) << "both have been greeted";
  greetings_[0].cluster = ClusterId{0, 1};
  greetings_[0].has_leader = greetings_[1].has_leader = true;
  Grant(Last(kAcquire));
  Pass(absl::Seconds(1));
  EXPECT_EQ(agent(), 0);
}

TEST_F(LeaseHolderTest, ARevokedLockIsReleasedOnlyByItsApplication) {
  Hold();
  Answer(Last(kAwaitNotices), {.answer = {.outcome = Outcome::kOk},
                               .leases = {{.token = token_,
                                           .outcome = Outcome::kOk,
                                           .loss = LossReason::kLeft}}});
  EXPECT_EQ(told_.reason, LossReason::kLeft);
  Pass(kLease - absl::Seconds(1));
  EXPECT_EQ(Count(kRelease), 0);
  Submit(2, ReleaseRequest{"key", token_});
  EXPECT_EQ(Count(kRelease), 1);
}

TEST_F(LeaseHolderTest, AWithdrawnAcquireIsCancelledAtAnyAgent) {
  Ask(absl::Hours(1));
  holder_.Withdraw(now_, kFirst);
  Disconnect();
  EXPECT_EQ(answers_.at(kFirst).outcome, Outcome::kWithdrawn);
  EXPECT_EQ(agents_.at(Last(kRelease).link), 1);
  EXPECT_EQ(Last(kRelease).request.idempotency_key,
            Last(kAcquire).request.idempotency_key);
}

TEST_F(LeaseHolderTest, ARefusedCopyIsCancelledThoughItsRetryFailsOtherwise) {
  Ask(absl::Hours(1));
  Answer(Last(kAcquire), {.answer = {.outcome = Outcome::kLeaving}});
  Pass(absl::Seconds(1));
  Answer(Last(kAcquire), {.answer = {.outcome = Outcome::kNotHeld}});
  EXPECT_EQ(answers_.at(kFirst).outcome, Outcome::kNotHeld);
  EXPECT_EQ(Last(kRelease).request.idempotency_key,
            Last(kAcquire).request.idempotency_key);
}

TEST_F(LeaseHolderTest, AReleaseGoesOnAfterItsAnswer) {
  Hold();
  down_ = {0, 1};
  Disconnect();
  Submit(2, ReleaseRequest{"key", token_});
  Pass(absl::Seconds(14));
  EXPECT_EQ(answers_.at(RequestId(2)).outcome, Outcome::kUnknown);
  down_.clear();
  Pass(absl::Seconds(1));
  EXPECT_EQ(Last(kRelease).request.token, token_);
}

TEST_F(LeaseHolderTest, AWriteWithoutANumberIsNotRepeated) {
  Hold();
  Submit(2, SetValueRequest{.key = "key", .token = token_, .value = "v"});
  Disconnect();
  EXPECT_EQ(answers_.at(RequestId(2)).outcome, Outcome::kUnknown);
  EXPECT_EQ(Count(kSetValue), 1);
}

TEST_F(LeaseHolderTest, AWriteIsRepeatedUnderItsNumberOnceTheLockHasMoved) {
  orders_writes_ = true;
  Hold();
  Submit(2, SetValueRequest{.key = "key", .token = token_, .value = "v"});
  Disconnect();
  EXPECT_EQ(Count(kSetValue), 1);
  Confirm(kLease);
  Pass(absl::Milliseconds(100));
  EXPECT_EQ(Count(kSetValue), 2);
  EXPECT_EQ(Last(kSetValue).request.write_number, 1);
}

TEST_F(LeaseHolderTest, WithoutAnAgentARequestIsRefusedWithTheCause) {
  down_ = {0, 1};
  Ask();
  Pass(absl::Seconds(5));
  EXPECT_EQ(answers_.at(kFirst).outcome, Outcome::kUnavailable);
  EXPECT_THAT(answers_.at(kFirst).text, testing::HasSubstr("gone"));
}

TEST_F(LeaseHolderTest, ManyLocksCostNoPollingAndMoveInBatches) {
  for (uint64_t number = 1; number <= 512; ++number) {
    Submit(number, AcquireRequest{.key = absl::StrCat(number), .ttl = kLease});
    token_ = FencingToken(number);
    Grant(Last(kAcquire));
  }
  sent_.clear();
  Pass(absl::Seconds(10));
  EXPECT_TRUE(sent_.empty());
  Disconnect();
  EXPECT_EQ(Count(kRenewMany), 2);
  EXPECT_EQ(sent_.size(), 3);
}

TEST_F(LeaseHolderTest, AJobHasNearlyAWholeLeaseLeftAtAnyTime) {
  holder_ = LeaseHolder({.agents = 2, .role = HolderRole::kJob});
  Hold();
  for (int i = 0; i < 10; ++i) {
    Pass(absl::Milliseconds(500));
    Confirm(kLease);
    EXPECT_EQ(told_.lease_end, now_ + kLease);
  }
}

TEST_F(LeaseHolderTest, AClosedHolderEndsAlthoughItsAgentNeverAnswers) {
  Hold();
  holder_.Close(now_, LossReason::kClosed);
  Turn();
  EXPECT_FALSE(holder_.is_idle());
  Pass(absl::Seconds(7));
  EXPECT_TRUE(holder_.is_idle());
}

TEST_F(LeaseHolderTest, ACopyContinuesWithTheValidityOfItsOriginal) {
  Ask();
  const Seen first = Last(kAcquire);
  Grant(first, absl::Seconds(1));
  now_ = now_ + absl::Seconds(5);
  holder_.TakeOver(now_, now_ + absl::Seconds(9));
  holder_.OnConnected(now_, first.link, {});  // an event of the original
  Pass(absl::Milliseconds(1));
  ASSERT_NE(holder_.Find(token_), nullptr);
  EXPECT_EQ(holder_.chooser().Find(first.link), nullptr);
  EXPECT_NE(holder_.chooser().active(), nullptr);
}

TEST_F(LeaseHolderTest, AnAdministratorsRequestIsNotRepeated) {
  const NodeId member = {5, 5};
  Submit(1, KickRequest{member});
  Submit(2, TransferLeaderRequest{member});
  EXPECT_EQ(Last(kKick).request.member, member.ToString());
  EXPECT_EQ(Last(kTransferLeader).request.member, member.ToString());
  holder_.OnDisconnected(now_, Last(kKick).link, "gone");
  Pass(absl::Seconds(1));
  EXPECT_EQ(Count(kKick) + Count(kTransferLeader), 2U);
  EXPECT_EQ(answers_.at(kFirst).outcome, Outcome::kUnknown);
}

TEST_F(LeaseHolderTest, AnAgentThatRefusesAGreetingIsLeft) {
  Ask();
  const LinkId link = Last(kAcquire).link;
  holder_.OnReply(now_, link, {.id = AgentChooser::kGreetingId});
  Turn();
  EXPECT_NE(Last(kAcquire).link, link);
}

TEST_F(LeaseHolderTest, AGrantCannotBeUsedBeforeItIsHandedOut) {
  Ask(kLease);
  Pass(absl::Seconds(20));
  Grant(Last(kAcquire));
  Submit(2, SetValueRequest{"key", token_, "x"});
  EXPECT_EQ(answers_.at(RequestId(2)).outcome, Outcome::kNotHeld);
}

TEST_F(LeaseHolderTest, ARevocationTellsWhyAndByWhenToStop) {
  Hold();
  Notify({.outcome = Outcome::kOk,
          .text = "words",
          .loss = LossReason::kLeft,
          .loss_text = "reason"});
  ASSERT_EQ(notices_.size(), 1);
  EXPECT_EQ(notices_[0].words + told_.text, "wordsreason");
  EXPECT_EQ(Last(kRenewMany).request.leases.at(0).ttl, absl::ZeroDuration())
      << "it only checks";
  Confirm(absl::Seconds(3));
  EXPECT_EQ(notices_.back().stop_by, now_ + absl::Seconds(3));
  Submit(2, RenewRequest{"key", token_, kLease});
  EXPECT_EQ(OutcomeOf(2), Outcome::kNotHeld);
  Notify({.outcome = Outcome::kNotHeld});
  EXPECT_TRUE(notices_.back().is_gone);
  Disconnect();
  Pass(kLease);
  EXPECT_EQ(Count(kRenewMany), 1);
  EXPECT_TRUE(told_.belief == Belief::kLost &&
              told_.reason == LossReason::kLeft);
}

TEST_F(LeaseHolderTest, AJobCleansUpAfterAnOutageThatOutlastsItsLease) {
  holder_ = LeaseHolder({.role = HolderRole::kJob});
  Hold();
  down_ = {0};
  Disconnect();
  Pass(4 * kLease);
  down_.clear();
  Pass(absl::Seconds(5));
  EXPECT_EQ(Count(kRelease), 1);
}

TEST_F(LeaseHolderTest, AClosedJobGivesUpItsRelease) {
  holder_ = LeaseHolder({.role = HolderRole::kJob});
  Hold();
  down_ = {0};
  Disconnect();
  Submit(2, ReleaseRequest{"key", token_});
  Pass(2 * kLease);
  EXPECT_FALSE(holder_.is_idle());
  holder_.Close(now_, LossReason::kClosed);
  Pass(HolderOptions().request_timeout);
  EXPECT_TRUE(holder_.is_idle());
}

TEST_F(LeaseHolderTest, ALockThatBecomesSuspectNamesTheDenialOfItsRenewal) {
  holder_ = LeaseHolder({.role = HolderRole::kJob});
  Hold();
  Pass(absl::Seconds(1));
  Answer(Last(kRenewMany),
         {.leases = {{.outcome = Outcome::kInvalid, .text = "no rule"}}});
  EXPECT_TRUE(notices_.empty());
  Pass(kLease * 2 / 3);
  EXPECT_EQ(notices_.at(0).words, "no rule");
}

TEST_F(LeaseHolderTest, ALockThatAnotherClientReleasedEndsAtOnce) {
  Hold();
  Notify({.outcome = Outcome::kOk, .loss = LossReason::kLeft});
  Notify({.outcome = Outcome::kNotHeld, .loss = LossReason::kReleased});
  EXPECT_EQ(told_.reason, LossReason::kReleased);
  EXPECT_TRUE(holder_.is_idle());
}

TEST_F(LeaseHolderTest, ValidityNeitherShrinksNorResumesAfterItsEnd) {
  Hold();
  const FastInstant end = now_ + kLease;
  Submit(2, RenewRequest{"key", token_, absl::Hours(1)});
  Confirm(absl::Seconds(1));
  EXPECT_EQ(answers_.at(RequestId(2)).lease_end, end);
  Submit(3, RenewRequest{"key", token_, absl::Hours(1)});
  now_ = end;
  Confirm(absl::Minutes(1));
  EXPECT_EQ(OutcomeOf(3), Outcome::kNotHeld);
  EXPECT_EQ(told_.belief, Belief::kLost);
}

TEST_F(LeaseHolderTest, ALockIsSuspectInTheLastThirdOfItsLatestLease) {
  Hold();
  Submit(2, RenewRequest{"key", token_, 2 * kLease});
  Confirm(2 * kLease);
  Pass(absl::Seconds(39));
  EXPECT_EQ(told_.belief, Belief::kHeld);
  Pass(absl::Seconds(1));
  EXPECT_EQ(told_.belief, Belief::kSuspect);
}

TEST_F(LeaseHolderTest, RenewalsThatStallMakeItTryAnotherAgent) {
  Hold();
  Submit(2, RenewRequest{"key", token_, kLease});
  Confirm(kLease);
  Pass(absl::Seconds(3));
  EXPECT_EQ(agents_.size(), 1);
  Submit(3, RenewRequest{"key", token_, kLease});
  Pass(absl::Seconds(3));
  EXPECT_EQ(agents_.size(), 2);
  Submit(4, ReleaseRequest{"key", token_});
  Pass(absl::Seconds(9));
  EXPECT_EQ(agents_.size(), 2) << "it has nothing left to renew";
}

TEST_F(LeaseHolderTest, AShortLeaseMakesItImpatient) {
  Ask();
  Grant(Last(kAcquire), absl::Seconds(1));
  Pass(absl::Milliseconds(600));
  EXPECT_EQ(agent(), 1);
}

TEST_F(LeaseHolderTest, AFailedMoveIsRepeatedAfterAPauseAndWritesWaitForIt) {
  Hold();
  Submit(2, SetValueRequest{"key", token_, "v"});
  Fail(kSetValue, Outcome::kUnavailable);
  Fail(kRenewMany, Outcome::kBusy);
  EXPECT_EQ(Count(kRenewMany), 1);
  Pass(absl::Milliseconds(50));
  EXPECT_EQ(Count(kRenewMany), 2);
  EXPECT_EQ(Count(kSetValue), 1);
  Confirm(kLease);
  Pass(absl::Milliseconds(50));
  ASSERT_EQ(Count(kSetValue), 2);
  const Seen earlier = Last(kSetValue);
  Submit(3, SetValueRequest{"key", token_, "later"});
  Answer(earlier, {.answer = {.outcome = Outcome::kUnavailable}});
  Confirm(kLease);
  Pass(absl::Milliseconds(200));
  EXPECT_EQ(Last(kSetValue).request.value, "later");
  EXPECT_EQ(OutcomeOf(2), Outcome::kUnavailable) << "it must not overtake";
}

TEST_F(LeaseHolderTest, AnAnswerAllowsForWhatAnEarlierCopyMayHaveDone) {
  using enum Outcome;
  const struct {
    Outcome first, second, told;
  } cases[] = {{kUnknown, kNotHeld, kOk},
               {kBusy, kNotHeld, kNotHeld},
               {kUnknown, kInvalid, kUnknown}};
  for (const auto& [first, second, told] : cases) {
    answers_.clear();
    Hold();
    Submit(2, ReleaseRequest{"key", token_});
    Fail(kRelease, first);
    Pass(absl::Milliseconds(50));
    Fail(kRelease, second);
    EXPECT_EQ(OutcomeOf(2), told);
  }
}

TEST_F(LeaseHolderTest, ATimeoutNamesTheLastRefusalOrTheLostConnection) {
  Ask();
  Submit(2, GetRequest{"key"});
  Fail(kGet, Outcome::kUnavailable);
  Pass(absl::Seconds(6));
  EXPECT_EQ(OutcomeOf(1), Outcome::kUnknown);
  EXPECT_EQ(answers_.at(kFirst).text, "no answer from the agent in time");
  EXPECT_EQ(answers_.at(RequestId(2)).text, "why");
  Submit(3, GetRequest{"key"});
  Pass(absl::Seconds(3));
  Fail(kGet, Outcome::kLeaving);
  EXPECT_EQ(OutcomeOf(3), Outcome::kUnavailable) << "no time for another try";
  Submit(4, GetRequest{"key"});
  Fail(kGet, Outcome::kUnavailable);
  down_ = {0, 1};
  Disconnect();
  Pass(absl::Seconds(6));
  EXPECT_EQ(answers_.at(RequestId(4)).text, "gone; gone");
}

TEST_F(LeaseHolderTest, ClosingAwaitsOnlyWhatMayHaveAnEffectAndNotForLong) {
  Hold();
  Submit(2, SetValueRequest{"key", token_, "v"});
  Submit(3, ReleaseRequest{"key", token_});
  Submit(4, WatchRequest{.key = "key", .wait = kLease});
  Submit(5, GetRequest{"key"});
  holder_.Close(now_, LossReason::kClosed);
  Submit(6, GetRequest{"key"});
  EXPECT_EQ(answers_.size(), 4);
  EXPECT_EQ(Count(kWithdraw), 1);
  Pass(absl::Seconds(5));
  EXPECT_EQ(OutcomeOf(3), Outcome::kUnknown);
  Pass(absl::Seconds(1));
  EXPECT_TRUE(holder_.is_idle());
}

TEST_F(LeaseHolderTest, AGrantThatEndsBeforeItIsHandedOutIsRequestedAgain) {
  Ask(kLease);
  const Seen first = Last(kAcquire);
  Pass(absl::Seconds(20));
  Grant(first);
  Confirm(absl::ZeroDuration());
  Pass(absl::Milliseconds(50));
  EXPECT_EQ(Count(kRenewMany), 2);
  Answer(Last(kRenewMany), {.leases = {{.outcome = Outcome::kNotHeld}}});
  EXPECT_TRUE(notices_.empty() && answers_.empty());
  EXPECT_FALSE(Last(kRelease).request.is_lost);
  EXPECT_NE(Last(kAcquire).request.idempotency_key,
            first.request.idempotency_key);
  EXPECT_EQ(Last(kAcquire).request.lock.wait, absl::Milliseconds(9950));
}

TEST_F(LeaseHolderTest, AGrantThatNobodyConfirmsIsGivenBack) {
  down_ = {1};
  Ask(absl::Seconds(30));
  Pass(absl::Seconds(20));
  Grant(Last(kAcquire));
  Pass(absl::Seconds(9));
  EXPECT_EQ(Count(kRelease), 0) << "its wait has not ended";
  Pass(absl::Seconds(1));
  EXPECT_EQ(OutcomeOf(1), Outcome::kUnavailable);
  EXPECT_EQ(Last(kRelease).request.token, token_);
}

TEST_F(LeaseHolderTest, AGrantAfterTheWithdrawalIsGivenBackAtAnyAgent) {
  Ask(kLease);
  holder_.Withdraw(now_, kFirst);
  Grant(Last(kAcquire));
  Disconnect();
  EXPECT_EQ(agents_.at(Last(kRelease).link), 1);
  EXPECT_EQ(Last(kRelease).request.token, token_);
}

TEST_F(LeaseHolderTest, ALockThatCannotMoveBindsItToItsAgentUntilTheRelease) {
  for (const bool expires : {false, true}) {
    answers_.clear();
    Ask();
    const size_t own = agent();
    Grant(Last(kAcquire), kLease, /*is_portable=*/false);
    Disconnect();
    expires ? Pass(kLease) : Submit(2, ReleaseRequest{"key", token_});
    Disconnect();
    EXPECT_EQ(agent(), own);
    EXPECT_FALSE(Last(kRelease).request.is_portable);
    Fail(kRelease, Outcome::kOk);
    Disconnect();
    EXPECT_NE(agent(), own);
  }
}

TEST_F(LeaseHolderTest, ALockThatCannotMoveIsReleasedAfterAnOutage) {
  Ask();
  Grant(Last(kAcquire), kLease, /*is_portable=*/false);
  down_ = {0, 1};
  Disconnect();
  Submit(2, ReleaseRequest{"key", token_});
  Pass(kLease / 2);
  EXPECT_EQ(OutcomeOf(2), Outcome::kUnknown);
  down_ = {1};
  Pass(kLease / 4);
  EXPECT_EQ(Count(kRelease), 1);
}

TEST_F(LeaseHolderTest, AReleaseBindsItToAFailedAgentOnlyUntilTheTimeout) {
  Ask();
  Grant(Last(kAcquire), kLease, /*is_portable=*/false);
  down_ = {0};
  Disconnect();
  Submit(2, ReleaseRequest{"key", token_});
  Pass(kLease / 2);
  EXPECT_EQ(OutcomeOf(2), Outcome::kUnknown);
  ASSERT_NE(holder_.chooser().active(), nullptr);
  EXPECT_EQ(agent(), 1);
}

TEST_F(LeaseHolderTest, TheRenewalOfALostLockIsNotRepeated) {
  Hold();
  Submit(2, RenewRequest{"key", token_, absl::Hours(1)});
  ASSERT_EQ(Count(kRenew) + Count(kRenewMany), 1);
  Notify({.outcome = Outcome::kNotHeld, .loss = LossReason::kReleased});
  ASSERT_EQ(told_.belief, Belief::kLost);
  Disconnect();
  EXPECT_EQ(Count(kRenew) + Count(kRenewMany), 1);
  EXPECT_EQ(OutcomeOf(2), Outcome::kNotHeld);
}

TEST_F(LeaseHolderTest, TheLockOfAScriptOutlastsItsAgentAndItsCommand) {
  holder_ = LeaseHolder({.agents = 2, .role = HolderRole::kScript});
  Hold();
  const LocalRequest sent = Last(kAcquire).request;
  EXPECT_TRUE(sent.is_portable);
  EXPECT_FALSE(sent.idempotency_key.empty());
  EXPECT_FALSE(sent.release_on_disconnect);
}

class LockSearchTest : public LeaseHolderTest {
 protected:
  // Each agent answers with its outcome; without one, it does not answer.
  Outcome Search(LocalRequest request, std::map<size_t, Outcome> outcomes) {
    holder_ = LeaseHolder({.agents = 2, .role = HolderRole::kScript});
    Turn();
    LockSearch search(now_, ToClientRequest(std::move(request)),
                      absl::Seconds(5), holder_);
    for (int turn = 0; turn < 1000; ++turn) {
      Turn();
      for (; answered_ < sent_.size(); ++answered_) {
        const Seen seen = sent_[answered_];
        const auto outcome = outcomes.find(agents_.at(seen.link));
        if (outcome != outcomes.end())
          Answer(seen, {.answer = {.outcome = outcome->second}});
      }
      for (auto& [number, answer] : std::exchange(answers_, {}))
        search.OnAnswer(std::move(answer));
      if (const auto result = search.Advance(now_, holder_))
        return result->outcome;
      now_ = now_ + absl::Milliseconds(10);
    }
    ADD_FAILURE() << "the search does not end";
    return Outcome::kUnknown;
  }

  size_t answered_ = 0;
};

TEST_F(LockSearchTest, ASearchPassesOverAgentsThatLackTheLock) {
  EXPECT_EQ(Search({.operation = kRenew, .token = token_},
                   {{0, Outcome::kNotHeld}, {1, Outcome::kOk}}),
            Outcome::kOk);
  EXPECT_FALSE(Last(kRenew).request.release_on_disconnect);
}

TEST_F(LockSearchTest, EachAgentIsAskedOnce) {
  const FastInstant began = now_;
  EXPECT_EQ(Search({.operation = kRelease, .token = token_},
                   {{0, Outcome::kNotHeld}, {1, Outcome::kUnavailable}}),
            Outcome::kNotHeld);
  EXPECT_EQ(Count(kRelease), 2U);
  EXPECT_LT(now_ - began, absl::Seconds(1));
}

TEST_F(LockSearchTest, AnOwnerIsSoughtAtOneAgent) {
  EXPECT_EQ(Search({.operation = kRelease},
                   {{0, Outcome::kNotHeld}, {1, Outcome::kOk}}),
            Outcome::kNotHeld);
}

TEST_F(LockSearchTest, TheWriteOfAJobFollowsItsLockUntilTheTimeout) {
  EXPECT_EQ(Search({.operation = kSetValue, .token = token_, .secret = 1},
                   {{0, Outcome::kUnavailable}, {1, Outcome::kUnavailable}}),
            Outcome::kUnavailable);
  EXPECT_GT(Count(kSetValue), 10U);
}

TEST_F(LockSearchTest, AWriteWithoutAnAnswerIsUnknownAndNotRepeated) {
  EXPECT_EQ(
      Search({.operation = kSetValue, .token = token_}, {{1, Outcome::kOk}}),
      Outcome::kUnknown);
  EXPECT_EQ(Count(kSetValue), 1U);
}

}  // namespace
}  // namespace cachalot
