// What the Custodian does when a connection ends, or the member leaves.

#include <cstdint>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/agent/custodian_fixture.h"

namespace cachalot {
namespace {

using testing::HasSubstr;

class AgentConnectionsTest : public CustodianTest {
 protected:
  using Stake = ConnectionStake;

  ConnectionId Choose(bool is_remote = false, ConnectionId busy = {}) const {
    return custodian_.ChooseToClose(
        is_remote, [busy](ConnectionId id) { return id == busy; });
  }
};

TEST_F(AgentConnectionsTest, AFullAgentClosesTheConnectionThatIsIdleLongest) {
  Pass(absl::Seconds(1));
  Greet(kOther, /*is_concurrent=*/false);
  EXPECT_EQ(Choose(), kOwn);
  EXPECT_EQ(Choose(/*is_remote=*/false, /*busy=*/kOwn), kOther);
  EXPECT_EQ(Choose(/*is_remote=*/true), ConnectionId());
}

TEST_F(AgentConnectionsTest, AFullAgentClosesTheLatestWaiterButNoHolder) {
  Ask(kOther, "key", 8);
  Ask(kOwn, "key");
  EXPECT_EQ(Choose(), kOther);
  Close(kOther);
  EXPECT_EQ(Choose(), kOwn);
  Grant();
  EXPECT_EQ(Choose(), ConnectionId());
}

TEST_F(AgentConnectionsTest, AConnectionThatAwaitsAnAnswerIsVital) {
  Hold();
  Name(kOther, kRenew, 7);
  EXPECT_EQ(custodian_.FindStake(kOther), Stake::kVital);
  Complete();
  EXPECT_EQ(custodian_.FindStake(kOther), Stake::kNothing);
  Name(kOther, kAwaitLoss, 7);
  EXPECT_EQ(custodian_.FindStake(kOther), Stake::kVital);
}

TEST_F(AgentConnectionsTest, AnIdleConnectionIsForgottenWhenItCloses) {
  custodian_.Step(now_, ClientDisconnected{kOwn});
  EXPECT_EQ(custodian_.forgotten.at(0), kOwn);
}

TEST_F(AgentConnectionsTest, ALifelineKeepsALockUntilItsProgramDies) {
  custodian_.Step(now_, LifelineReceived{kOwn});
  Hold();
  Close(kOwn);
  Pass(absl::Minutes(2));
  EXPECT_FALSE(HasReleased());
  custodian_.Step(now_, ClientDied{kOwn});
  Pass();
  EXPECT_TRUE(HasReleased());
}

TEST_F(AgentConnectionsTest, AGrantThatNoOtherAgentHadWaitsOnlyForItsPromise) {
  Send(kOwn, {.operation = kAcquire,
              .lock = {"key", kLease},
              .release_on_disconnect = true});
  Grant();
  Close(kOwn);
  Pass(kLease);
  EXPECT_TRUE(HasReleased());
}

TEST_F(AgentConnectionsTest, ALockThatArrivesAfterItsHoldersDeathIsReleased) {
  token_ = FencingToken(1);
  RenewAndBind(kOwn);
  Kill(kOwn);
  Grant();
  EXPECT_TRUE(HasReleased());
}

TEST_F(AgentConnectionsTest, OnlyTheHolderChangesABinding) {
  is_job_ = true;
  Hold();
  Name(kOwn, kCheck, 7);
  EXPECT_EQ(OutcomeOf(RenewAndBind(kOther, 8)), Outcome::kNotHeld);
  EXPECT_EQ(OutcomeOf(Name(kOther, kKeep, 7)), Outcome::kNotHeld);
  EXPECT_EQ(OutcomeOf(Name(kOwn, kKeep, 7)), Outcome::kOk);
  Name(kOwn, kCheck, 7);
  EXPECT_EQ(custodian_.NextDeadline().fast, FastInstant::Never());
  Kill(kOwn);
  EXPECT_FALSE(HasReleased());
}

TEST_F(AgentConnectionsTest, TheProcessThatAdoptsAnOrphanMayReleaseIt) {
  for (const bool is_portable : {true, false}) {
    Start({}, is_portable);
    Hold(/*secret=*/0);
    Close(kOwn);
    is_portable_ ? RenewAndBind(kOther, 0) : Name(kOther, kCheck, 0);
    EXPECT_EQ(custodian_.FindGrant(token_)->named_by, kOther);
    Name(kOther, kRelease, 0);
    EXPECT_TRUE(HasReleased());
  }
}

TEST_F(AgentConnectionsTest, ACheckOfARevokedOrphanTellsOfTheRevocation) {
  Hold();
  Notify(Belief::kSuspect, LossReason::kRevoked);
  Close(kOwn);
  EXPECT_EQ(replies_.at(Name(kOther, kCheck, 7)).loss, LossReason::kRevoked);
}

class AgentLeavingTest : public CustodianTest {
 protected:
  static constexpr absl::Duration kTimeout = LeaseOptions().leave_timeout;
};

TEST_F(AgentLeavingTest, ALeavingAgentTakesNoMoreLocks) {
  custodian_.Step(now_, LeaveBegun());
  token_ = FencingToken(1);
  EXPECT_EQ(OutcomeOf(Ask(kOwn, "key")), Outcome::kLeaving);
  EXPECT_EQ(OutcomeOf(RenewAndBind(kOwn)), Outcome::kLeaving);
  EXPECT_TRUE(submitted().empty());
}

TEST_F(AgentLeavingTest, HoldersAreToldWhy) {
  for (const auto& [reason, words] :
       {std::pair(LossReason::kLeft, "is leaving"),
        std::pair(LossReason::kKicked, "was kicked out")}) {
    Start({});
    Hold();
    custodian_.Step(now_, LeaveBegun{{.reason = reason}});
    const LeaseReport notice = replies_.at(Listen(kOwn)).leases.at(0);
    EXPECT_EQ(notice.token, token_);
    EXPECT_THAT(notice.text, HasSubstr(words));
  }
}

TEST_F(AgentLeavingTest, ASecondLeaveDoesNotPostponeTheFirst) {
  Hold();
  const FastInstant by = now_.fast + kTimeout;
  custodian_.Step(now_, LeaveBegun());
  Pass(kTimeout / 2);
  custodian_.Step(now_, LeaveBegun());
  EXPECT_EQ(custodian_.NextDeadline().fast, by);
}

TEST_F(AgentLeavingTest, AWaiterHasTimeToRetryElsewhere) {
  const uint64_t id = Ask(kOwn, "key");
  custodian_.Step(now_, LeaveBegun());
  Pass();
  EXPECT_EQ(OutcomeOf(id), Outcome::kLeaving);
  EXPECT_FALSE(custodian_.AsksToLeave(now_));
  Pass(Waits::kReconnectGrace);
  EXPECT_TRUE(custodian_.AsksToLeave(now_));
}

TEST_F(AgentLeavingTest, AGrantAfterTheTimeoutIsRevokedAtOnce) {
  const uint64_t id =
      Send(kOwn, {.operation = kAcquire, .lock = {"key", kLease}});
  custodian_.Step(now_, LeaveBegun());
  Pass(kTimeout);
  EXPECT_FALSE(replies_.contains(id));
  Grant();
  EXPECT_EQ(Last<RevokeRequest>().token, token_);
}

TEST_F(AgentLeavingTest, TheRevocationOfALockThatHasEndedIsNotRepeated) {
  for (const Outcome outcome : {Outcome::kNotHeld, Outcome::kUnknown}) {
    Start({});
    Hold();
    custodian_.Step(now_, LeaveBegun());
    Pass(kTimeout);
    if (outcome == Outcome::kUnknown)
      Notify(Belief::kLost, LossReason::kRevoked);
    Complete(outcome);
    EXPECT_TRUE(submitted().empty());
    EXPECT_TRUE(custodian_.AsksToLeave(now_));
  }
}

TEST_F(AgentLeavingTest, AnAgentThatStaysRepeatsNoRevocation) {
  Hold();
  custodian_.Step(now_, LeaveBegun());
  Pass(kTimeout);
  custodian_.Step(now_, LeaveRefused());
  Complete(Outcome::kUnknown);
  EXPECT_TRUE(submitted().empty());
}

TEST_F(AgentLeavingTest, TheLockOfAScriptDoesNotDelayALeave) {
  Hold();
  custodian_.Step(now_, LeaveBegun{{.lets_clients_move = true}});
  EXPECT_TRUE(custodian_.AsksToLeave(now_));
  EXPECT_TRUE(submitted().empty());
}

TEST_F(AgentLeavingTest, AClientThatMovesOrIsPausedKeepsItsLock) {
  for (const bool moves : {true, false}) {
    Start({});
    Greet(kOwn, /*is_concurrent=*/true);
    Hold();
    const uint64_t notices = Listen(kOwn);
    custodian_.Step(now_, LeaveBegun{{.lets_clients_move = true}});
    Pass(absl::Seconds(2));
    EXPECT_FALSE(custodian_.AsksToLeave(now_));
    moves ? Close(kOwn) : Pass(absl::Seconds(2));
    EXPECT_TRUE(custodian_.AsksToLeave(now_));
    EXPECT_FALSE(replies_.contains(notices));
    EXPECT_TRUE(submitted().empty());
  }
}

TEST_F(AgentLeavingTest, AClientThatStaysMustReleaseItsLock) {
  Greet(kOwn, /*is_concurrent=*/true);
  Hold();
  const uint64_t notices = Listen(kOwn);
  custodian_.Step(now_, LeaveBegun{{.lets_clients_move = true}});
  Pass(absl::Milliseconds(3900));
  EXPECT_LE(custodian_.NextDeadline().fast,
            now_.fast + absl::Milliseconds(100));
  Greet(kOwn, /*is_concurrent=*/true);
  EXPECT_FALSE(replies_.contains(notices));
  Pass(absl::Milliseconds(100));
  EXPECT_EQ(replies_.at(notices).leases.at(0).loss, LossReason::kLeft);
  Pass(kTimeout - absl::Milliseconds(1));
  EXPECT_FALSE(custodian_.AsksToLeave(now_));
  EXPECT_TRUE(submitted().empty());
  Name(kOwn, kRelease, 7);
  Complete();
  EXPECT_TRUE(custodian_.AsksToLeave(now_));
}

TEST_F(AgentLeavingTest, OnlyALockThatEndsWithTheMemberIsLoggedAsLost) {
  const auto is_logged = [this](bool is_portable, bool is_revoked) {
    Start({}, is_portable);
    Hold();
    if (is_revoked) Notify(Belief::kSuspect, LossReason::kRevoked);
    custodian_.changes.clear();
    Notify(Belief::kLost, LossReason::kLeft);
    EXPECT_EQ(custodian_.grant_count(), 0);
    return !custodian_.changes.empty();
  };
  EXPECT_FALSE(is_logged(/*is_portable=*/true, /*is_revoked=*/false));
  EXPECT_TRUE(is_logged(/*is_portable=*/true, /*is_revoked=*/true));
  EXPECT_TRUE(is_logged(/*is_portable=*/false, /*is_revoked=*/false));
}

TEST_F(AgentLeavingTest, AsksForATurnWhenTheLastHolderHasReleased) {
  Hold();
  custodian_.Step(now_, LeaveBegun());
  Name(kOwn, kRelease, 7);
  ASSERT_TRUE(custodian_.leaves.empty());
  custodian_.Step(now_, AnswerRequest{submitted().back().request,
                                      {.outcome = Outcome::kOk}});
  EXPECT_EQ(custodian_.NextDeadline().fast, now_.fast);
  Pass();
  Pass();
  EXPECT_EQ(custodian_.leaves.size(), 1);
  EXPECT_GT(custodian_.NextDeadline().fast, now_.fast);
}

TEST_F(AgentLeavingTest, OneRequestSatisfiesAllOrders) {
  custodian_.Step(now_, LeaveBegun{.how = {.comes_back = true}});
  custodian_.Step(now_, LeaveBegun());
  Pass();
  ASSERT_EQ(custodian_.leaves.size(), 1);
  EXPECT_FALSE(custodian_.leaves[0].comes_back);
  EXPECT_FALSE(custodian_.leaves[0].is_forced);
  custodian_.Step(now_, LeaveBegun{.how = {.is_forced = true}});
  ASSERT_EQ(custodian_.leaves.size(), 2);
  EXPECT_TRUE(custodian_.leaves[1].is_forced);
}

TEST_F(AgentLeavingTest, AShutdownGoesOnAfterALeaveIsRefused) {
  custodian_.Step(now_, LeaveBegun());
  custodian_.Step(now_, LeaveBegun{.how = {.comes_back = true}});
  Pass();
  custodian_.Step(now_, LeaveRefused());
  ASSERT_EQ(custodian_.leaves.size(), 2);
  EXPECT_TRUE(custodian_.leaves[1].comes_back);
  EXPECT_EQ(OutcomeOf(Ask(kOwn, "key")), Outcome::kLeaving);
}

}  // namespace
}  // namespace cachalot
