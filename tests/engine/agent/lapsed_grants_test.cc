#include <utility>
#include <variant>

#include "gtest/gtest.h"
#include "tests/engine/agent/custodian_fixture.h"

namespace cachalot {
namespace {

class LapsedGrantsTest : public CustodianTest {
 protected:
  LapsedGrantsTest() {
    lease_ = absl::Hours(1);
    Hold();
  }

  void EndSession() {
    Pass(absl::Seconds(9));
    Notify(Belief::kLost, LossReason::kExpired);
  }
  void OpenSession() {
    custodian_.Step(now_,
                    AnnounceSession{.belief_end = now_.fast + absl::Hours(2),
                                    .validity_max = absl::Minutes(1)});
    Pass();
  }
  template <typename Body>
  void Succeed(Answer answer) {
    ASSERT_EQ(submitted().size(), 1U);
    ASSERT_TRUE(std::holds_alternative<Body>(submitted().back().body));
    request_ = submitted().back().request;
    submitted().clear();
    answer.outcome = Outcome::kOk;
    custodian_.Step(now_, AnswerRequest{request_, std::move(answer)});
    Pass();
  }
  void Locate(NodeId node = NodeId()) {
    Succeed<GetRequest>({.locks = {{.holder = {node}, .remaining = lease_}}});
  }
  void Move() {
    Succeed<AcquireRequest>({.token = token_,
                             .lease_end = now_.fast + lease_,
                             .is_portable = true});
  }
  void ExpectReleaseAfterAllPromises() {
    Locate();
    Move();
    Pass(absl::Minutes(1));
    EXPECT_FALSE(HasReleased());
    Pass(absl::Seconds(1));
    ASSERT_TRUE(HasReleased());
    EXPECT_TRUE(
        std::get<ReleaseRequest>(submitted().back().body).needs_custody);
    Complete();
    ExpectNothingLeft();
  }
  void ExpectNothingLeft() {
    Pass(absl::Minutes(2));
    EXPECT_TRUE(submitted().empty());
    EXPECT_EQ(custodian_.FindClient(kOwn), nullptr);
  }
};

TEST_F(LapsedGrantsTest, AClosedConnectionsLockIsReleasedInTheNextSession) {
  custodian_.Step(now_, ClientDisconnected{kOwn});
  EndSession();
  EXPECT_TRUE(submitted().empty());
  OpenSession();
  ExpectReleaseAfterAllPromises();
}

TEST_F(LapsedGrantsTest, ALockStaysUntilItsProgramEnds) {
  EndSession();
  OpenSession();
  Pass(absl::Minutes(5));
  EXPECT_TRUE(submitted().empty());
  Kill(kOwn);
  ExpectReleaseAfterAllPromises();
}

TEST_F(LapsedGrantsTest, EveryFailedStepIsRepeated) {
  OpenSession();
  Kill(kOwn);
  Complete(Outcome::kUnknown);
  Pass(absl::Seconds(1));
  Complete(Outcome::kUnavailable);
  Pass(absl::Seconds(1));
  Locate();
  Complete(Outcome::kUnavailable);
  Pass(absl::Seconds(1));
  Locate();
  Move();
  EndSession();
  ExpectReleaseAfterAllPromises();
}

TEST_F(LapsedGrantsTest, ARenewalThatFailsInAnOutageBindsItsLock) {
  Name(kOwn, kKeep, 7);
  EndSession();
  for (int copy = 0; copy < 2; ++copy) {
    Send(kOwn, {.operation = kRenew,
                .lock = {.key = "key", .ttl = kLease},
                .token = token_,
                .release_on_disconnect = true,
                .secret = 7});
    Complete(Outcome::kUnavailable);
  }
  custodian_.Step(now_, ClientDisconnected{kOwn});
  OpenSession();
  ExpectReleaseAfterAllPromises();
}

TEST_F(LapsedGrantsTest, ALockThatHasMovedIsLeftAlone) {
  EndSession();
  Kill(kOwn);
  OpenSession();
  Locate(NodeId{2, 2});
  ExpectNothingLeft();
}

TEST_F(LapsedGrantsTest, AHolderThatReturnsKeepsItsLock) {
  EndSession();
  custodian_.Step(now_, ClientDisconnected{kOwn});
  OpenSession();
  Locate();
  Move();
  Name(kOther, kRenew, 7);
  Complete();
  ExpectNothingLeft();
}

TEST_F(LapsedGrantsTest, AMoveByTheHolderEndsTheFormerBinding) {
  EndSession();
  OpenSession();
  Send(kOwn, {.operation = kRenew,
              .lock = {.key = "key", .ttl = lease_},
              .token = token_,
              .secret = 7});
  Succeed<GetRequest>(Found());
  Move();
  Kill(kOwn);
  ExpectNothingLeft();
}

TEST_F(LapsedGrantsTest, ALockThatEndsSoonAnywayIsLeftAlone) {
  for (const LockInfo& lock :
       {LockInfo{.remaining = absl::Minutes(1)},
        LockInfo{.remaining = lease_, .revoke_reason = "why"}}) {
    Start({});
    Hold();
    EndSession();
    Kill(kOwn);
    OpenSession();
    Succeed<GetRequest>({.locks = {lock}});
    ExpectNothingLeft();
  }
}

TEST_F(LapsedGrantsTest, ALockThatCouldNotBeReclaimedIsNotRemembered) {
  Start({}, /*is_portable=*/false);
  Hold();
  Notify(Belief::kLost, LossReason::kKicked);
  Kill(kOwn);
  ExpectNothingLeft();
}

TEST_F(LapsedGrantsTest, TheReleaseOfARevokedLockIsNotRepeated) {
  Notify(Belief::kSuspect, LossReason::kRevoked);
  Kill(kOwn);
  Complete(Outcome::kUnknown);
  ExpectNothingLeft();
}

TEST_F(LapsedGrantsTest, AReleaseThatHasLostItsCustodyIsRepeated) {
  Kill(kOwn);
  Complete(Outcome::kNotHeld);
  Pass(absl::Seconds(1));
  ExpectReleaseAfterAllPromises();
}

TEST_F(LapsedGrantsTest, ALockIsNotReclaimedWhileItsLifelineLasts) {
  custodian_.Step(now_, LifelineReceived{kOwn});
  Close(kOwn);
  EndSession();
  OpenSession();
  Pass(lease_);
  Locate();
  EXPECT_TRUE(submitted().empty());
  custodian_.Step(now_, ClientDied{kOwn});
  Pass();
  ExpectReleaseAfterAllPromises();
}

TEST_F(LapsedGrantsTest, ALookUpForAnEarlierBindingIsIgnored) {
  EndSession();
  OpenSession();
  Kill(kOwn);
  RenewAndBind(kOther);
  Complete(Outcome::kUnavailable);
  ReplyAt(0, {.outcome = Outcome::kOk});
  Kill(kOther);
  ExpectReleaseAfterAllPromises();
}

TEST_F(LapsedGrantsTest, AFailedMoveBindsNothingIfAnotherHasSucceeded) {
  EndSession();
  OpenSession();
  RenewAndBind(kOwn);
  RenewAndBind(kOther);
  Reply(Held(token_));
  Complete(Outcome::kUnavailable);
  Kill(kOwn);
  ExpectNothingLeft();
}

TEST_F(LapsedGrantsTest, ALeavingAgentLooksNothingUp) {
  EndSession();
  Kill(kOwn);
  custodian_.Step(now_, LeaveBegun());
  OpenSession();
  EXPECT_TRUE(submitted().empty());
}

TEST_F(LapsedGrantsTest, ALeaveWaitsForALockThatIsReclaimedMeanwhile) {
  const NodeId self = {1, 1};
  EndSession();
  custodian_.Step(now_, AnnounceSession{.session = {self, 2},
                                        .belief_end = now_.fast + kLease});
  Kill(kOwn);
  Locate(self);
  custodian_.Step(now_, LeaveBegun());
  Move();
  EXPECT_FALSE(custodian_.AsksToLeave(now_));
}

TEST_F(LapsedGrantsTest, AReclaimedLockEndsAtOnceWithItsNextHolder) {
  EndSession();
  Kill(kOwn);
  OpenSession();
  Locate();
  Move();
  RenewAndBind(kOther);
  Complete();
  Kill(kOther);
  EXPECT_TRUE(HasReleased());
}

}  // namespace

}  // namespace cachalot
