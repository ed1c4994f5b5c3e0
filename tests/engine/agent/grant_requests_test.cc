// What the Custodian does with the requests of a holder, wherever its grant is.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/engine/agent/custodian_fixture.h"

namespace cachalot {
namespace {

class GrantRequestsTest : public CustodianTest {
 protected:
  static constexpr FencingToken kElsewhere{77};

  GrantRequestsTest() { token_ = kElsewhere; }

  void HoldTwoKeys() {
    Send(kOwn,
         {.operation = kAcquire,
          .lock = {.key = "key", .ttl = kLease, .owner = "me", .also = {{"b"}}},
          .secret = 7});
    Grant();
  }
  uint64_t PassLockOn() {
    return SendAsIs(
        kOther,
        {.holder = 107,
         .what = PassLock{
             "key", token_, {.ttl = kLease, .secret = 8, .holder = 108}}});
  }
  const Custody& grant() const { return *custodian_.FindGrant(token_); }
};

TEST_F(GrantRequestsTest, TheLeaderIsAskedAboutALockThatIsNotHere) {
  struct Case {
    LocalOperation operation;
    Answer read;
    Outcome expected;
  };
  const std::vector<Case> cases = {
      {kVerify, Found(), Outcome::kOk},
      {kVerify, {Outcome::kOk}, Outcome::kNotHeld},
      {kCheck, Found(), Outcome::kUnavailable},
      {kCheck, Found(absl::ZeroDuration()), Outcome::kNotHeld},
      {kCheck, {Outcome::kBusy}, Outcome::kBusy},
      {kSetValue, Found(), Outcome::kUnavailable},
      {kRenew, {Outcome::kOk}, Outcome::kNotHeld}};
  for (const Case& each : cases) {
    const uint64_t id = Name(kOwn, each.operation, 7);
    EXPECT_EQ(Last<GetRequest>().token, kElsewhere);
    Reply(each.read);
    EXPECT_EQ(OutcomeOf(id), each.expected) << "case " << id;
  }
}

TEST_F(GrantRequestsTest, SomeRefusalsNeedNoLeader) {
  EXPECT_EQ(OutcomeOf(Name(kOwn, kKeep, 7)), Outcome::kNotHeld);
  EXPECT_EQ(OutcomeOf(Name(kOwn, kAwaitLoss, 7)), Outcome::kUnavailable);
  token_ = FencingToken();
  EXPECT_EQ(OutcomeOf(Name(kOwn, kVerify, 7)), Outcome::kInvalid);
  EXPECT_EQ(OutcomeOf(Name(kOwn, kRelease, 7)), Outcome::kInvalid);
  EXPECT_TRUE(submitted().empty());
}

TEST_F(GrantRequestsTest, APortableLockIsReleasedAtAnyAgent) {
  const uint64_t id = Name(kOwn, kRelease, 7);
  EXPECT_EQ(Last<ReleaseRequest>().holder, 107);
  Complete();
  EXPECT_EQ(OutcomeOf(id), Outcome::kOk);
}

TEST_F(GrantRequestsTest, AMoveTakesItsTtlAndItsOwnerFromTheLockTable) {
  const uint64_t id = Send(kOwn, {.operation = kRenew,
                                  .lock = {.key = "key", .owner = "me"},
                                  .token = token_});
  Pass(absl::Seconds(1));
  Reply(Found(absl::Minutes(5)));
  EXPECT_EQ(Last<AcquireRequest>().ttl, absl::Minutes(5));
  EXPECT_EQ(Last<AcquireRequest>().owner, "me");
  Answer moved = Held(token_);
  moved.holder = LockInfo{.owner = "first"};
  Reply(std::move(moved));
  EXPECT_EQ(OutcomeOf(id), Outcome::kOk);
  EXPECT_EQ(grant().owner, "first");
  EXPECT_EQ(grant().confirmed_at, now_.fast);
}

// Otherwise the node would report the lock as lost when its own ttl has passed.
TEST_F(GrantRequestsTest, TheMoveOfAnUnboundLockAsksForAllOfItsLease) {
  for (const absl::Duration ttl : {absl::ZeroDuration(), absl::Seconds(30)}) {
    Send(kOwn, {.operation = kRenew,
                .lock = {.key = "key", .ttl = ttl},
                .token = token_});
    Answer read = Found(absl::Minutes(1));
    read.locks.front().lease_remaining = absl::Minutes(9);
    Reply(std::move(read));
    ASSERT_FALSE(submitted().empty());
    EXPECT_EQ(Last<AcquireRequest>().ttl, absl::Minutes(9));
    Complete(Outcome::kNotHeld);
  }
}

TEST_F(GrantRequestsTest, TwoMovesOfALockLeaveOneCustody) {
  RenewAndBind(kOwn);
  RenewAndBind(kOther);
  ReplyAt(0, Held(token_));
  ReplyAt(0, Held(token_));
  EXPECT_EQ(custodian_.grant_count(), 1);
  EXPECT_EQ(grant().bound_to, kOther);
}

TEST_F(GrantRequestsTest, TheLockOfAJobIsRenewedFromItsMoveOn) {
  is_job_ = true;
  RenewAndBind(kOwn);
  Grant();
  Pass(kLease / 3);
  EXPECT_EQ(Last<RenewRequest>().token, token_);
  Notify(Belief::kLost, LossReason::kMoved);
  Complete(Outcome::kNotHeld);
  Pass(kLease);
  EXPECT_TRUE(submitted().empty());
}

TEST_F(GrantRequestsTest, ALockThatMovesBackKeepsItsOwnerAndItsKeys) {
  HoldTwoKeys();
  Name(kOwn, kRenew, 7);
  Notify(Belief::kLost, LossReason::kMoved);
  Complete(Outcome::kNotHeld);
  Reply(Found());
  Reply(Held(token_));
  EXPECT_EQ(grant().owner, "me");
  EXPECT_EQ(grant().terms.keys, 2);
}

TEST_F(GrantRequestsTest, ARequestThatIsNotPortableGetsTheNodesAnswer) {
  const uint64_t acquire =
      SendAsIs(kOwn, {.what = AcquireLock{{"key"}, {.ttl = kLease}}});
  Grant();
  EXPECT_EQ(replies_.at(acquire).answer.token, token_);
  for (const LocalOperation operation : {kRenew, kSetValue}) {
    const uint64_t id = SendAsIs(kOwn, ToClientRequest({.operation = operation,
                                                        .lock = {"key", kLease},
                                                        .token = token_}));
    Complete(Outcome::kNotHeld);
    EXPECT_EQ(OutcomeOf(id), Outcome::kNotHeld);
  }
}

TEST_F(GrantRequestsTest, AWriteToALockThatHasMovedMayBeRetried) {
  Hold();
  const uint64_t id = Name(kOwn, kSetValue, 7);
  Complete(Outcome::kNotHeld);
  EXPECT_EQ(Last<GetRequest>().key, "key");
  EXPECT_EQ(Last<GetRequest>().token, token_);
  Reply(Found());
  EXPECT_EQ(OutcomeOf(id), Outcome::kUnavailable);
}

TEST_F(GrantRequestsTest, ACheckWhoseLockMovesMeanwhilePromisesNothing) {
  lease_ = absl::Hours(1);
  Hold();
  Pass(absl::Minutes(1));
  const uint64_t id = Name(kOwn, kCheck, 7);
  EXPECT_EQ(Last<RenewRequest>().key, "key");
  Notify(Belief::kLost, LossReason::kMoved);
  Complete();
  EXPECT_EQ(OutcomeOf(id), Outcome::kUnavailable);
}

TEST_F(GrantRequestsTest, ABatchIsAnsweredOnceWithItsResultsInOrder) {
  Hold();
  const uint64_t id =
      Send(kOwn, {.operation = kRenewMany,
                  .secret = 7,
                  .leases = {{"key", token_, kLease / 2},
                             {"key", token_},
                             {"wrong key", token_},
                             {"denied", kElsewhere, kLease, "no rule"}}});
  EXPECT_FALSE(replies_.contains(id));
  EXPECT_EQ(Last<RenewRequest>().ttl, kLease / 2);
  Complete(Outcome::kUnknown);
  const std::vector<LeaseReport>& results = replies_.at(id).leases;
  ASSERT_EQ(results.size(), 4);
  EXPECT_EQ(results[0].outcome, Outcome::kUnknown);
  EXPECT_GT(results[1].belief, kLease / 2);
  EXPECT_EQ(results[2].outcome, Outcome::kNotHeld);
  EXPECT_EQ(results[3].text, "no rule");
  EXPECT_EQ(results[3].token, kElsewhere);
}

TEST_F(GrantRequestsTest, AnEmptyBatchIsAnsweredAtOnce) {
  EXPECT_EQ(OutcomeOf(Send(kOwn, {.operation = kRenewMany})), Outcome::kOk);
}

TEST_F(GrantRequestsTest, APassGivesTheLockToAnotherHolder) {
  HoldTwoKeys();
  const uint64_t id = PassLockOn();
  const Portable move = Last<AcquireRequest>().portable;
  EXPECT_EQ(move.resumes, token_);
  EXPECT_EQ(move.former_holder, 107);
  EXPECT_EQ(move.holder, 108);
  Reply(Held(token_));
  EXPECT_EQ(OutcomeOf(id), Outcome::kOk);
  EXPECT_EQ(grant().owner, "me");
  EXPECT_EQ(grant().terms.keys, 2);
  EXPECT_EQ(grant().terms.client.caller, kOther.value());
  EXPECT_EQ(OutcomeOf(Name(kOwn, kRelease, 7)), Outcome::kNotHeld);
  Name(kOther, kRelease, 8);
  EXPECT_TRUE(HasReleased());
}

TEST_F(GrantRequestsTest, TheUnansweredRequestsOfHoldersAreLimited) {
  Start({.upkeep = 1});
  lease_ = absl::Hours(1);
  Hold();
  Pass(absl::Minutes(1));
  Name(kOwn, kSetValue, 7);
  for (const LocalOperation operation : {kRenew, kCheck, kSetValue})
    EXPECT_EQ(OutcomeOf(Name(kOwn, operation, 7)), Outcome::kBusy);
  EXPECT_EQ(OutcomeOf(PassLockOn()), Outcome::kBusy);
  token_ = kElsewhere;
  EXPECT_EQ(OutcomeOf(RenewAndBind(kOwn)), Outcome::kBusy);
  EXPECT_EQ(submitted().size(), 1);
}

TEST_F(GrantRequestsTest, AReleaseByOwnerNamesItsGrantForTheLog) {
  HoldTwoKeys();
  Send(kOwn, {.operation = kRelease,
              .lock = {.key = "key", .owner = "me"},
              .secret = 7});
  EXPECT_EQ(LastCall().as<ReleaseCall>()->key, "key");
  EXPECT_EQ(LastCall().as<ReleaseCall>()->owner, "me");
  EXPECT_EQ(LastCall().as<ReleaseCall>()->token, token_);
}

TEST_F(GrantRequestsTest, AReleaseWithAnInvalidHeirKeepsTheLock) {
  Hold();
  const auto release_to = [this](const std::string& heir) {
    return Send(kOwn, {.operation = kRelease,
                       .lock = {"key"},
                       .token = token_,
                       .member = heir,
                       .secret = 7});
  };
  EXPECT_EQ(OutcomeOf(release_to(std::string(2000, 'x'))), Outcome::kInvalid);
  Notify(Belief::kSuspect, LossReason::kRevoked);
  release_to("next");
  EXPECT_EQ(Last<ReleaseRequest>().heir, "next");
}

// --- Notices of the node -----------------------------------------------------

TEST_F(GrantRequestsTest, ANoticeAboutAnEarlierCustodyIsIgnored) {
  Notify(Belief::kLost, LossReason::kMoved);
  Hold();
  request_ = RequestId(99);
  Notify(Belief::kLost, LossReason::kMoved);
  EXPECT_EQ(custodian_.grant_count(), 1);
}

TEST_F(GrantRequestsTest, ASuspicionIsLoggedButALongerLeaseIsNot) {
  Hold();
  const FastInstant later = now_.fast + 2 * kLease;
  custodian_.Step(now_, NotifyHolder{.request = request_,
                                     .token = token_,
                                     .belief = Belief::kHeld,
                                     .lease_moved = true,
                                     .lease_end = later});
  EXPECT_EQ(grant().lease_end, later);
  Notify(Belief::kSuspect, LossReason::kNone);
  EXPECT_EQ(custodian_.changes.at(0).belief, Belief::kSuspect);
  EXPECT_EQ(custodian_.locks_lost(), 0);
}

TEST_F(GrantRequestsTest, AWatcherLearnsOfTheHoldersOwnRelease) {
  Hold();
  const uint64_t watcher = Name(kOther, kAwaitLoss, 7);
  Name(kOwn, kRelease, 7);
  EXPECT_EQ(replies_.at(watcher).loss, LossReason::kReleased);
}

}  // namespace
}  // namespace cachalot
