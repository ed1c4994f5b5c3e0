#include "engine/agent/custodian.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/engine/agent/custodian_fixture.h"

namespace cachalot {
namespace {

TEST_F(CustodianTest, AClosedConnectionProvesNothing) {
  for (const bool is_portable : {true, false}) {
    Start({}, is_portable);
    const absl::Duration promise = Hold();
    ASSERT_GT(promise, absl::Seconds(3));
    custodian_.Step(now_, ClientDisconnected{kOwn});
    Pass(promise);
    EXPECT_FALSE(HasReleased());
    Pass(absl::Minutes(1));
    ASSERT_TRUE(HasReleased());
    EXPECT_TRUE(std::get<ReleaseRequest>(submitted()[0].body).needs_custody);
  }
}

TEST_F(CustodianTest, AWatchEndsAfterAMinuteOfSilence) {
  Greet(kOwn, /*is_concurrent=*/true);
  const uint64_t id = Send(
      kOwn,
      {.operation = kWatch, .lock = {.key = "key", .wait = absl::Hours(1)}});
  for (int i = 0; i < 59; ++i) Pass(absl::Seconds(1));
  EXPECT_FALSE(replies_.contains(id));
  Pass(absl::Seconds(1));
  EXPECT_EQ(OutcomeOf(id), Outcome::kUnavailable);
  EXPECT_EQ(custodian_.withdrawals.size(), 1);
  Pass(absl::Seconds(1));
  EXPECT_EQ(custodian_.NextDeadline().fast, FastInstant::Never());
}

TEST_F(CustodianTest, ASharedLeaseTakesOnlyItsHoldersLocksWithinItsShare) {
  Start({.attached = 1});
  std::vector<FencingToken> tokens;
  for (const char* key : {"own", "another's", "later", "cachalot lease 1 "}) {
    Ask(kOwn, key, tokens.size() == 1 ? 8 : 7);
    Grant();
    tokens.push_back(token_);
  }
  // Returns the reply.
  const auto attach = [&](std::vector<FencingToken> locks, bool is_renewed) {
    LocalRequest request = {
        .operation = kRenewShared,
        .lock = {.key = "cachalot lease 1 ", .ttl = kLease / 3},
        .token = token_,
        .release_on_disconnect = true,
        .secret = 7};
    request.shared.Make().attach = std::move(locks);
    const uint64_t id = Send(kOwn, std::move(request));
    Answer answer = {.outcome = Outcome::kOk};
    answer.shared.Make() = {.is_renewed = is_renewed, .size = 2};
    custodian_.Step(
        now_, AnswerRequest{submitted().back().request, std::move(answer)});
    Pass();
    return replies_.at(id);
  };
  const AgentReply first = attach({tokens[0], tokens[1]}, true);
  EXPECT_TRUE(custodian_.FindGrant(tokens[0])->is_attached());
  EXPECT_TRUE(custodian_.FindGrant(tokens[1])->is_at_node());
  EXPECT_EQ(first.leases.at(0).token, tokens[1]);
  EXPECT_GT(first.belief, kLease / 4);
  EXPECT_LT(first.belief, kLease / 3)
      << "the anchor lasts longer than its locks";
  const AgentReply second = attach({tokens[2]}, false);
  EXPECT_EQ(second.leases.at(0).token, tokens[2]);
  EXPECT_EQ(second.belief, absl::ZeroDuration());
}

TEST_F(CustodianTest, ASharedLeaseFromAnotherAgentIsRenewedAfterItsMove) {
  const uint64_t id =
      Send(kOwn, {.operation = kRenewShared,
                  .lock = {.key = "cachalot lease 1 ", .ttl = kLease / 3},
                  .token = FencingToken(1),
                  .release_on_disconnect = true,
                  .secret = 7});
  Grant();
  EXPECT_FALSE(replies_.contains(id)) << "a move extends only the anchor";
  ASSERT_EQ(submitted().size(), 1);
  EXPECT_TRUE(std::get<RenewRequest>(submitted()[0].body).shared != nullptr);
}

TEST_F(CustodianTest, LeavingRepeatsRevocationsUntilEachIsDone) {
  Start({.upkeep_open = 8, .reads_open = 2});
  for (int i = 0; i < 40; ++i) {
    Ask(kOwn, absl::StrCat("key", i));
    Grant();
  }
  custodian_.Step(now_, LeaveBegun());
  Pass(LeaseOptions().leave_timeout);
  Complete(Outcome::kUnknown);
  std::set<FencingToken> revoked;
  while (!submitted().empty()) {
    EXPECT_FALSE(custodian_.AsksToLeave(now_));
    revoked.insert(std::get<RevokeRequest>(submitted().back().body).token);
    Complete();
  }
  EXPECT_EQ(revoked.size(), 40);
  EXPECT_TRUE(custodian_.AsksToLeave(now_));
}

TEST_F(CustodianTest, LeavingGivesUpItsRevocationsWithTheSession) {
  Hold();
  const FastInstant session_end = custodian_.grants().session_end();
  custodian_.Step(now_, LeaveBegun());
  Pass(LeaseOptions().leave_timeout);
  EXPECT_FALSE(custodian_.AsksToLeave(now_));
  EXPECT_EQ(custodian_.NextDeadline().fast, session_end);
  Pass(session_end - now_.fast);
  EXPECT_TRUE(custodian_.AsksToLeave(now_));
}

TEST_F(CustodianTest, ItsOwnStallIsNoSilenceOfAClient) {
  Greet(kOwn, /*is_concurrent=*/true);
  const uint64_t id = Ask(kOwn, "key");
  Pass(2 * kLease);
  Greet(kOwn, /*is_concurrent=*/true);
  Pass(absl::Seconds(1));
  EXPECT_FALSE(replies_.contains(id));
}

TEST_F(CustodianTest, ALockThatCannotMoveStaysBoundToItsClosedConnection) {
  Start({}, /*is_portable=*/false);
  Hold();
  custodian_.Step(now_, ClientDisconnected{kOwn});
  Name(kOther, kRenew, 7);
  Pass(absl::Minutes(1));
  EXPECT_TRUE(HasReleased());
}

// The retry may have been granted at another agent before.
TEST_F(CustodianTest, AClosedConnectionWaitsForThePromisesOfOtherAgents) {
  Hold();
  custodian_.Step(now_, ClientDisconnected{kOwn});
  Pass(absl::Minutes(1));
  EXPECT_FALSE(HasReleased());
}

TEST_F(CustodianTest, AKeepAliveLengthensNoPromise) {
  lease_ = absl::Hours(1);
  const FastInstant end = now_.fast + Hold();
  Pass(absl::Seconds(10));
  custodian_.Step(now_,
                  AnnounceSession{.belief_end = now_.fast + absl::Seconds(9)});
  EXPECT_LE(now_.fast + replies_.at(Name(kOwn, kCheck, 7)).belief,
            end + absl::Milliseconds(1));
}

TEST_F(CustodianTest, ADeathFreesTheLockAtOnce) {
  Hold();
  Kill(kOwn);
  EXPECT_TRUE(HasReleased());
}

TEST_F(CustodianTest, AnotherProcessOfTheUserIsNotTheHolder) {
  for (const uint64_t secret : {7U, 0U}) {
    Start({});
    Hold(secret);
    EXPECT_EQ(replies_.at(Name(kOther, kRelease, 0)).answer.outcome,
              Outcome::kNotHeld);
    EXPECT_FALSE(HasReleased());
  }
}

TEST_F(CustodianTest, AStrangerThatChecksAnOrphanDoesNotTakeItAlong) {
  Start({}, /*is_portable=*/false);
  Hold();
  custodian_.Step(now_, ClientDisconnected{kOwn});
  Name(kOther, kCheck, 8);
  Kill(kOther);
  EXPECT_FALSE(HasReleased());
}

TEST_F(CustodianTest, ARevocationIsToldAndWaitsForThePromise) {
  Start({}, /*is_portable=*/false);
  const absl::Duration promise = Hold();
  const uint64_t listener =
      Send(kOwn,
           {.operation = kAwaitNotices, .lock = {.wait = kLease}, .secret = 7});
  custodian_.Step(now_, NotifyHolder{.request = request_,
                                     .token = token_,
                                     .belief = Belief::kSuspect,
                                     .reason = LossReason::kRevoked});
  Pass(promise);
  EXPECT_EQ(replies_.at(listener).leases.at(0).loss, LossReason::kRevoked);
  EXPECT_FALSE(HasReleased());
  Pass(absl::Seconds(1));
  EXPECT_TRUE(HasReleased());
}

TEST_F(CustodianTest, AFastClockThatJumpsEndsNoPromise) {
  Start({}, /*is_portable=*/false);
  const absl::Duration promise = Hold();
  now_.fast = now_.fast + absl::Hours(1);
  custodian_.Step(now_, NotifyHolder{.request = request_,
                                     .token = token_,
                                     .belief = Belief::kLost,
                                     .reason = LossReason::kExpired});
  EXPECT_EQ(replies_.at(Name(kOwn, kCheck, 7)).loss, LossReason::kExpired);
  Pass(promise);
  EXPECT_FALSE(HasReleased());
  Pass(absl::Seconds(1));
  EXPECT_TRUE(HasReleased());
}

TEST_F(CustodianTest, ALockThatCannotMoveIsPromisedWithinTheLeaveTimeout) {
  Start({}, /*is_portable=*/false);
  const absl::Duration promise = Hold();
  EXPECT_GT(promise, absl::ZeroDuration());
  EXPECT_LT(promise, LeaseOptions().leave_timeout);
}

TEST_F(CustodianTest, ItLeavesWhenTheHolderHasReleased) {
  Hold();
  custodian_.Step(now_, LeaveBegun{{.hands_over = false}});
  Pass(absl::Seconds(1));
  EXPECT_FALSE(custodian_.AsksToLeave(now_));
  EXPECT_FALSE(HasReleased());
  Name(kOwn, kRelease, 7);
  EXPECT_FALSE(custodian_.AsksToLeave(now_));
  Complete();
  EXPECT_TRUE(custodian_.AsksToLeave(now_));
}

TEST_F(CustodianTest, ItUndoesAGrantThatItHasRefusedBeforeItLeaves) {
  for (const bool hands_over : {false, true}) {
    Start({});
    const uint64_t id = Ask(kOwn, "key");
    custodian_.Step(now_, LeaveBegun{{.hands_over = hands_over}});
    Grant();
    EXPECT_EQ(replies_.at(id).answer.outcome, Outcome::kLeaving);
    EXPECT_FALSE(custodian_.AsksToLeave(now_));
    Pass(Waits::kReconnectGrace);
    ASSERT_TRUE(HasReleased());
    if (!hands_over) Complete();
    EXPECT_TRUE(custodian_.AsksToLeave(now_));
  }
}

TEST_F(CustodianTest, AWaiterKeepsItsPlaceForAMomentWithoutItsConnection) {
  Ask(kOwn, "key");
  custodian_.Step(now_, ClientDisconnected{kOwn});
  Pass(Waits::kReconnectGrace / 2);
  EXPECT_TRUE(custodian_.withdrawals.empty());
  Pass(Waits::kReconnectGrace / 2);
  EXPECT_EQ(custodian_.withdrawals.size(), 1);
}

TEST_F(CustodianTest, ARetryGetsTheSameGrantOfALockThatCannotMove) {
  Start({}, /*is_portable=*/false);
  Hold();
  EXPECT_EQ(replies_.at(Ask(kOther, "key")).answer.token, token_);
  EXPECT_TRUE(submitted().empty());
}

TEST_F(CustodianTest, AGreedyCallerIsRefusedAndOthersAreNot) {
  Start({.acquires = 64});
  uint64_t id = 0;
  for (int i = 0; i < 64; ++i) id = Ask(kOwn, absl::StrCat(i));
  EXPECT_EQ(replies_.at(id).answer.outcome, Outcome::kBusy);
  EXPECT_GT(custodian_.refusals().count, 0);
  EXPECT_FALSE(replies_.contains(Ask(kOther, "key", 8)));
}

TEST_F(CustodianTest, AnAcquirePastItsShareGetsAFreeLockButDoesNotWait) {
  Start({.acquires = 1});
  Ask(kOwn, "hot");
  const uint64_t refused = Ask(kOwn, "held");
  EXPECT_EQ(std::get<AcquireRequest>(submitted().at(1).body).wait,
            absl::ZeroDuration());
  Complete(Outcome::kHeld);
  EXPECT_EQ(OutcomeOf(refused), Outcome::kBusy);
  EXPECT_EQ(OutcomeOf(Ask(kOwn, "held")), Outcome::kBusy) << "without the node";
  EXPECT_GT(Hold(), absl::ZeroDuration());
  Pass(absl::Seconds(1));
  EXPECT_FALSE(replies_.contains(Ask(kOwn, "held")));
}

TEST_F(CustodianTest, AFullAgentTakesTheRequestsOfHolders) {
  Start({.local_connections = 1, .acquires = 1, .locks = 1});
  Hold();
  EXPECT_EQ(replies_.at(Ask(kOther, "other", 8)).answer.outcome,
            Outcome::kBusy);
  EXPECT_EQ(replies_.at(Name(kOther, kCheck, 7)).answer.outcome, Outcome::kOk);
  Name(kOther, kRelease, 7);
  EXPECT_TRUE(HasReleased());
}

TEST_F(CustodianTest, AHolderHasMoreAtStakeThanAWaiter) {
  using enum ConnectionStake;
  Hold();
  EXPECT_EQ(custodian_.FindStake(kOwn), kVital);
  Listen(kOther);
  EXPECT_EQ(custodian_.FindStake(kOther), kNothing);
  Ask(kOther, "other");
  EXPECT_EQ(custodian_.FindStake(kOther), kWait);
  Name(kOther, kRenew, 7);
  Complete();
  EXPECT_EQ(custodian_.FindStake(kOther), kRenewal);
  Name(kOwn, kRelease, 7);
  EXPECT_EQ(custodian_.FindStake(kOther), kWait);
}

TEST_F(CustodianTest, ARenewalDoesNotWaitForTheCleanUpOfAnotherClient) {
  Start({.upkeep_open = 32});
  for (int i = 0; i < 200; ++i) {
    Ask(kOther, absl::StrCat(i), 8);
    Grant();
  }
  Hold();
  Kill(kOther);
  EXPECT_LT(submitted().size(), 32);
  Name(kOwn, kRenew, 7);
  EXPECT_TRUE(std::holds_alternative<RenewRequest>(submitted().back().body));
}

TEST_F(CustodianTest, ManySmallReadsAreOpenAtATimeButFewLargeOnes) {
  for (int i = 0; i < 2000; ++i) Name(kOwn, kGet, 7);
  const auto answer_all = [&](size_t holders) {
    for (const RequestSubmitted& read : std::exchange(submitted(), {})) {
      custodian_.Step(now_,
                      AnswerRequest{read.request,
                                    {.outcome = Outcome::kOk,
                                     .locks = std::vector<LockInfo>(holders)}});
    }
    Pass();
    return submitted().size();
  };
  EXPECT_LE(submitted().size(), 16);
  for (int round = 0; round < 4; ++round) answer_all(1);
  EXPECT_GT(answer_all(1), 256);
  EXPECT_LE(answer_all(1000), 16);
  const size_t open = submitted().size();
  Name(kOther, kGet, 8);
  EXPECT_EQ(submitted().size(), open + 1) << "another client need not wait";
}

TEST_F(CustodianTest, AQueuedReadTimesOut) {
  for (int i = 0; i < 100; ++i) Name(kOwn, kGet, 7);
  const uint64_t queued = Name(kOwn, kGet, 7);
  EXPECT_FALSE(replies_.contains(queued));
  Pass(absl::Seconds(5));
  EXPECT_EQ(OutcomeOf(queued), Outcome::kUnavailable);
}

TEST_F(CustodianTest, EveryLockThatAClientCanHoldMayHaveARenewalPending) {
  Hold();
  replies_.clear();
  // The node answers none of them.
  for (size_t i = 0; i < AgentLimits().locks; ++i) Name(kOwn, kRenew, 7);
  EXPECT_EQ(replies_.size(), 0);
}

TEST_F(CustodianTest, NoReleaseRacesWithARetryOfTheAcquire) {
  for (const bool is_claimed : {true, false}) {
    Start({});
    Ask(kOwn, "key");
    if (is_claimed) Grant();
    custodian_.Step(now_, ClientDisconnected{kOwn});
    if (!is_claimed) Grant();
    Ask(kOther, "key");
    Pass(absl::Minutes(2));
    ASSERT_FALSE(HasReleased());
    Complete(Outcome::kUnavailable);
    Pass(custodian_.NextDeadline().slow - now_.slow);
    EXPECT_TRUE(HasReleased());
  }
}

TEST_F(CustodianTest, ChecksKeepALongLeaseConfirmedWithFewRenewals) {
  lease_ = absl::Hours(1);
  Hold();
  Pass(absl::Seconds(6));  // the lease that Grant() reports begins later
  const auto check = [&] { return replies_.at(Name(kOwn, kCheck, 7)).belief; };
  for (int round = 0; round < 2; ++round) {
    Pass(absl::Seconds(10));
    EXPECT_GT(check(), absl::Seconds(49));
    EXPECT_TRUE(submitted().empty());
    Pass(absl::Seconds(10));
    EXPECT_EQ(check(), check());
    ASSERT_EQ(submitted().size(), 1U);
    const auto& renewal = std::get<RenewRequest>(submitted()[0].body);
    EXPECT_EQ(renewal.ttl, absl::Minutes(1));
    Complete();
  }
  Pass(absl::Seconds(40));
  const uint64_t late = Name(kOwn, kCheck, 7);
  Complete();
  EXPECT_GT(replies_.at(late).belief, absl::Seconds(59));
  Pass(absl::Seconds(61));
  const uint64_t unconfirmed = Name(kOwn, kCheck, 7);
  Complete(Outcome::kUnknown);
  EXPECT_EQ(replies_.at(unconfirmed).answer.outcome, Outcome::kUnavailable);
}

TEST_F(CustodianTest, OnlyAReleaseOutlastsItsTimeoutInTheQueue) {
  lease_ = absl::Hours(1);
  Start({.upkeep = 2, .upkeep_open = 1});
  Hold();
  Pass(absl::Seconds(40));
  Name(kOwn, kRenew, 7);
  const uint64_t queued = Name(kOwn, kRenew, 7);
  EXPECT_EQ(replies_.at(Name(kOwn, kCheck, 7)).answer.outcome, Outcome::kBusy);
  Pass(absl::Seconds(5));
  EXPECT_EQ(OutcomeOf(queued), Outcome::kUnavailable);
  const uint64_t release = Name(kOwn, kRelease, 7);
  Pass(custodian_.NextDeadline().fast - now_.fast);
  EXPECT_EQ(OutcomeOf(release), Outcome::kUnknown);
  Complete(Outcome::kUnknown);
  EXPECT_TRUE(HasReleased());
  Complete();
  EXPECT_EQ(OutcomeOf(release), Outcome::kUnknown) << "it has one reply";
}

TEST_F(CustodianTest, ARenewalThatTheSessionCannotMakeMovesTheLock) {
  Hold();
  Name(kOwn, kRenew, 7);
  Complete(Outcome::kNotHeld);
  Reply(Found());
  const auto& move = std::get<AcquireRequest>(submitted().at(0).body);
  EXPECT_TRUE(move.portable.resumes == token_ && move.key == "key");
}

TEST_F(CustodianTest,
       ItOutwaitsAPromiseAlthoughItsFastClockPassesTheLeaveTimeout) {
  Hold();  // portable, and so handed over
  is_portable_ = false;
  Ask(kOther, "fixed", 8);
  Grant();
  custodian_.Step(now_, LeaveBegun{{.hands_over = true}});
  now_.fast = now_.fast + absl::Seconds(6);
  Pass();
  EXPECT_FALSE(custodian_.AsksToLeave(now_));
  EXPECT_TRUE(submitted().empty());
  custodian_.Step(now_, LeaveRefused());
  EXPECT_FALSE(custodian_.leave().has_begun());
  Pass(custodian_.NextDeadline().slow - now_.slow);
  EXPECT_TRUE(HasReleased());
}

TEST_F(CustodianTest, UnreadNoticesAreLimitedInNumberAndAge) {
  NoticeBoard board;
  AgentOutbox replies;
  const auto fetch = [&] {
    board.Listen({.holder = 7}, {kOwn, 1}, now_.fast, replies);
    board.OnTime(now_.fast, replies);
    AgentActions actions;
    replies.Swap(actions);
    return std::get<SendReply>(actions.back()).reply.leases;
  };
  for (uint64_t i = 0; i < limits::kLocksPerSessionMax + 2; ++i)
    board.Post(now_.fast, {.holder = 7}, LeaseReport{.token = FencingToken(i)});
  EXPECT_EQ(fetch().at(0).token, FencingToken(2));
  EXPECT_EQ(fetch().size(), kLeasesPerRequestMax);
  board.OnTime(board.NextDeadline(), replies);
  EXPECT_TRUE(fetch().empty());
  EXPECT_EQ(board.NextDeadline(), FastInstant::Never());
}

TEST_F(CustodianTest, AJobIsRenewedFromItsFirstSignOfLifeUntilItsEnd) {
  is_job_ = true;
  for (const LocalOperation sign : {kCheck, kAwaitLoss, kRenew}) {
    Start({});
    Hold();
    Pass(kLease / 3);
    EXPECT_TRUE(submitted().empty());
    Name(kOwn, sign, 7);
    ASSERT_EQ(submitted().size(), sign == kRenew ? 2 : 1);
    while (!submitted().empty()) Complete(Outcome::kUnavailable);
    Pass(kLease / 12);
    Complete();
    Pass(kLease / 8);
    Name(kOwn, kRenew, 7);
    Complete();
    Pass(kLease / 4 - absl::Milliseconds(1));
    EXPECT_TRUE(submitted().empty()) << "the job's own renewal counts";
    if (sign == kCheck) custodian_.Step(now_, ClientDisconnected{kOwn});
    if (sign == kAwaitLoss) Notify(Belief::kSuspect, LossReason::kRevoked);
    if (sign == kRenew) Name(kOwn, kKeep, 7);
    Name(kOther, kCheck, 7);
    Pass(kLease / 3);
    EXPECT_TRUE(submitted().empty());
  }
}

TEST_F(CustodianTest, BehindAProxyOnlyALifelineKeepsTheLockOfASilentJob) {
  is_job_ = true;
  for (const bool has_lifeline : {false, true}) {
    Start({});
    custodian_.Step(now_, ProxyDetected{kOwn});
    if (has_lifeline) custodian_.Step(now_, LifelineReceived{kOwn});
    Hold();
    Name(kOwn, kCheck, 7);
    const FastInstant lease_end = now_.fast + kLease;
    Pass(kLease / 3);
    const auto& renewal = std::get<RenewRequest>(submitted().at(0).body);
    EXPECT_EQ(now_.fast + renewal.ttl > lease_end, has_lifeline);
    Complete();
    Pass(kLease);
    EXPECT_EQ(submitted().empty(), !has_lifeline);
  }
}

TEST_F(CustodianTest, AnUnclaimedGrantStaysIfItsHolderShowsUpInTime) {
  for (const bool is_portable : {true, false}) {
    Start({}, is_portable);
    Ask(kOwn, "key");
    custodian_.Step(now_, ClientDisconnected{kOwn});
    Grant();
    is_portable_ ? Name(kOther, kCheck, 7) : Ask(kOther, "key");
    Pass(Waits::kReconnectGrace);
    EXPECT_FALSE(HasReleased());
    if (is_portable_) continue;
    Kill(kOther);
    EXPECT_TRUE(std::get<ReleaseRequest>(submitted().at(0).body).is_lost);
  }
}

TEST_F(CustodianTest, AnUnclaimedGrantThatIsRevokedIsUndoneAtOnce) {
  Ask(kOwn, "key");
  custodian_.Step(now_, ClientDisconnected{kOwn});
  Grant();
  Notify(Belief::kSuspect, LossReason::kRevoked);
  EXPECT_EQ(std::get<ReleaseRequest>(submitted().at(0).body).holder, 0);
}

TEST_F(CustodianTest, AGrantThatIsAboutToBeUndoneIsNotPromised) {
  Start({}, /*is_portable=*/false);
  Ask(kOwn, "key");
  custodian_.Step(now_, ClientDisconnected{kOwn});
  Grant();
  EXPECT_EQ(OutcomeOf(Name(kOther, kCheck, 7)), Outcome::kNotHeld);
}

TEST_F(CustodianTest, AGrantThatRacesWithItsCancellationIsUndoneAtOnce) {
  const uint64_t id = Ask(kOwn, "key");
  Send(kOwn, {.operation = kRelease,
              .lock = {.key = "key"},
              .secret = 7,
              .idempotency_key = "key"});
  Complete(Outcome::kNotHeld);
  Grant();
  EXPECT_EQ(OutcomeOf(id), Outcome::kWithdrawn);
  EXPECT_TRUE(HasReleased());
}

TEST_F(CustodianTest, AWaiterThatDiesLosesItsPlaceAndItsGrantAtOnce) {
  Ask(kOwn, "key");
  Kill(kOwn);
  EXPECT_EQ(custodian_.withdrawals.size(), 1);
  Grant();
  EXPECT_FALSE(std::get<ReleaseRequest>(submitted().at(0).body).is_lost);
}

TEST_F(CustodianTest, ARetryKeepsItsPlace) {
  Start({.acquires = 1});
  const uint64_t first = Ask(kOwn, "key");
  EXPECT_FALSE(replies_.contains(Ask(kOther, "key")));
  EXPECT_TRUE(custodian_.withdrawals.empty());
  EXPECT_FALSE(replies_.contains(first));
  submitted().pop_back();
  Complete(Outcome::kUnavailable);
  EXPECT_TRUE(replies_.contains(first));
}

TEST_F(CustodianTest, APortableLockOutlivesTheSessionOfItsAgent) {
  Hold();
  const uint64_t listener = Listen(kOwn);
  Notify(Belief::kLost, LossReason::kExpired);
  const LeaseReport notice = replies_.at(listener).leases.at(0);
  EXPECT_TRUE(notice.outcome == Outcome::kUnavailable && notice.key == "key");
  Pass(absl::Minutes(2));
  EXPECT_FALSE(HasReleased());
}

TEST_F(CustodianTest, EveryAnswerAboutARevokedLockHasTheFirstReason) {
  Hold();
  const uint64_t renewal = Name(kOwn, kRenew, 7);
  const uint64_t warned = Name(kOwn, kAwaitRevocation, 7);
  Notify(Belief::kSuspect, LossReason::kRevoked, "hangs");
  Notify(Belief::kSuspect, LossReason::kLeft);
  Complete();
  EXPECT_EQ(custodian_.changes.size(), 1);
  const uint64_t lost = Name(kOwn, kAwaitLoss, 7);
  for (const uint64_t id :
       {renewal, warned, Name(kOwn, kRenew, 7), Name(kOwn, kKeep, 7),
        Name(kOwn, kAwaitRevocation, 7)}) {
    EXPECT_TRUE(replies_.at(id).answer.text.ends_with("revoked (hangs)")) << id;
  }
  Pass(kLease);
  EXPECT_EQ(replies_.at(Name(kOwn, kCheck, 7)).loss_text, "hangs");
  EXPECT_FALSE(replies_.contains(lost));
  Notify(Belief::kLost, LossReason::kExpired);
  EXPECT_EQ(replies_.at(lost).loss_text, "hangs");
}

TEST_F(CustodianTest, ALockEndsWithTheConnectionThatHasTakenItOver) {
  for (const bool is_portable : {true, false}) {
    Start({}, is_portable);
    Hold();
    custodian_.Step(now_, ClientDisconnected{kOwn});
    EXPECT_EQ(OutcomeOf(Name(kOther, kCheck, 7)) == Outcome::kOk,
              !is_portable_);
    if (is_portable_) {
      Send(kOther, {.operation = kRenew,
                    .lock = {.key = "key"},
                    .token = token_,
                    .release_on_disconnect = true,
                    .secret = 7});
    }
    Pass(absl::Minutes(2));
    EXPECT_FALSE(HasReleased());
    Kill(kOther);
    EXPECT_TRUE(HasReleased());
  }
}

TEST_F(CustodianTest, ANoticeReachesTheLatestListenerOfItsHolder) {
  Hold();
  const uint64_t replaced = Listen(kOther);
  const uint64_t latest = Listen(kOwn);
  EXPECT_TRUE(replies_.contains(replaced));
  custodian_.Step(now_, ClientDisconnected{kOther});
  Pass(kLease);
  EXPECT_TRUE(replies_.contains(latest));
  Listen(kOwn);
  custodian_.Step(now_, ClientDisconnected{kOwn});
  Notify(Belief::kLost, LossReason::kExpired);
  const ConnectionId again(3);
  custodian_.Step(now_, ClientConnected{again, {.principal = 1}});
  EXPECT_FALSE(replies_.contains(Send(
      again,
      {.operation = kAwaitNotices, .lock = {.wait = kLease}, .secret = 6})));
  EXPECT_EQ(replies_.at(Listen(again)).leases.size(), 1);
}

TEST_F(CustodianTest, AnotherUserNeedsTheSecretOfTheHolder) {
  const ConnectionId remote(3);
  custodian_.Step(now_,
                  ClientConnected{remote, {.principal = 2, .machine = 1}});
  Hold();
  EXPECT_EQ(OutcomeOf(Name(remote, kCheck, 8)), Outcome::kNotHeld);
  EXPECT_EQ(OutcomeOf(Name(remote, kCheck, 7)), Outcome::kOk);
  Hold(/*secret=*/0);
  EXPECT_EQ(OutcomeOf(Name(remote, kCheck, 0)), Outcome::kNotHeld);
}

TEST_F(CustodianTest, ALockThatCannotMoveIsNotPromisedBeyondTheSession) {
  Start({}, /*is_portable=*/false);
  Pass(absl::Seconds(8));
  EXPECT_EQ(Hold(), absl::Seconds(1));
}

TEST_F(CustodianTest, AnIdempotencyKeyWithOtherLocksIsNoRetry) {
  Start({}, /*is_portable=*/false);
  Hold();
  const uint64_t id =
      Send(kOwn, {.operation = kAcquire,
                  .lock = {.key = "key", .ttl = kLease, .also = {{"more"}}},
                  .secret = 7,
                  .idempotency_key = "key"});
  EXPECT_FALSE(replies_.contains(id));
}

}  // namespace
}  // namespace cachalot
