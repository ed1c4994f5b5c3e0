// Attached locks when the node fails or answers late. sim/calm has the duties
// to them in a healthy cluster.

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "tests/engine/agent/custodian_fixture.h"

namespace cachalot {
namespace {

class AttachedLocksTest : public CustodianTest {
 protected:
  static constexpr char kAnchorKey[] = "cachalot lease 1 ";
  static constexpr FencingToken kLock{1};
  static constexpr FencingToken kAnchor{2};

  // The lock "key" is attached.
  void Share() {
    Hold();
    Ask(kOwn, kAnchorKey);
    Grant();
    RenewShared({.attach = {kLock}});
    Report({.is_renewed = true, .size = 1});
  }
  // The anchor moves here with two locks, and the agent asks for them.
  void TakeOver() {
    grants_ = 1;
    RenewShared({});
    Grant();
    Report({.is_renewed = true, .size = 2});
    EXPECT_EQ(Last<ListLocksRequest>().anchor, kAnchor);
  }
  void RenewShared(SharedRenewal renewal) {
    LocalRequest request = {.operation = kRenewShared,
                            .lock = {.key = kAnchorKey, .ttl = lease_},
                            .token = kAnchor,
                            .release_on_disconnect = true,
                            .secret = 7};
    renewal.number = ++renewals_;
    request.shared.Make() = std::move(renewal);
    Send(kOwn, std::move(request));
  }
  static Answer Renewed(SharedReport report) {
    Answer answer = {.outcome = Outcome::kOk};
    answer.shared.Make() = std::move(report);
    return answer;
  }
  void Report(SharedReport report) { Reply(Renewed(std::move(report))); }
  void RevokeLock() {
    custodian_.Step(now_, NotifyHolder{.token = kLock,
                                       .belief = Belief::kSuspect,
                                       .reason = LossReason::kRevoked,
                                       .anchor = kAnchor});
    Pass();
  }
  void DetachLock() {
    RenewShared({.detach = {kLock}});
    Report({.is_renewed = true});
  }
  const Custody& lock() const { return *custodian_.FindGrant(kLock); }
  uint64_t Write() {
    return Send(kOther,
                {.operation = kSetValue, .lock = {"key"}, .token = kLock});
  }
  // The table's notice is the first event after `stall`.
  void DepartAfter(absl::Duration stall) {
    now_ = {.slow = now_.slow + stall, .fast = now_.fast + stall};
    custodian_.Step(now_, NotifyHolder{.token = kLock,
                                       .reason = LossReason::kMoved,
                                       .anchor = kAnchor});
    Pass();
  }

  uint64_t renewals_ = 0;
};

TEST_F(AttachedLocksTest, ASharedRenewalMovesItsAnchorAtMostOnce) {
  grants_ = 1;
  RenewShared({});
  Grant();
  Notify(Belief::kLost, LossReason::kMoved);
  Complete(Outcome::kNotHeld);
  EXPECT_TRUE(submitted().empty());
  EXPECT_EQ(OutcomeOf(last_id_), Outcome::kUnavailable);
}

TEST_F(AttachedLocksTest, ADetachedLockOutlastsASessionButNotItsCluster) {
  const auto open = [this](const SessionId& session) {
    custodian_.Step(now_, AnnounceSession{.session = session,
                                          .belief_end = now_.fast + kLease});
  };
  open({NodeId{1, 1}, 1});
  Share();
  RevokeLock();
  open({NodeId{1, 1}, 2});
  EXPECT_NE(custodian_.FindGrant(kLock), nullptr);
  open({NodeId{2, 2}, 1});
  EXPECT_EQ(custodian_.FindGrant(kLock), nullptr);
}

TEST_F(AttachedLocksTest, AnAnswerWithoutAReportStillDetaches) {
  Share();
  const FastInstant end = now_.fast + kLease;
  RenewShared({.detach = {kLock}});
  Complete();
  Pass(absl::Seconds(1));
  RenewShared({});
  Report({.is_renewed = true});
  RevokeLock();
  EXPECT_LE(lock().lease_end, end);
}

TEST_F(AttachedLocksTest, ALockThatIsTakenBackHasOnlyTheLeaseOfItsMove) {
  Share();
  Write();
  const Answer moved = Held(kLock);
  // This client breaks the contract: it does not repeat the detachment.
  RenewShared({.detach = {kLock}});
  Complete(Outcome::kUnknown);
  Pass(absl::Seconds(1));
  RenewShared({});
  Report({.is_renewed = true});
  Reply(moved);
  EXPECT_EQ(lock().lease_end, moved.lease_end);
}

TEST_F(AttachedLocksTest, AWriteIsRefusedIfItsLockCannotBeTakenBack) {
  Share();
  const uint64_t write = Write();
  EXPECT_EQ(Last<AcquireRequest>().portable.resumes, kLock);
  Complete(Outcome::kUnknown);
  EXPECT_EQ(OutcomeOf(write), Outcome::kUnavailable);
  EXPECT_TRUE(submitted().empty());
  EXPECT_TRUE(custodian_.FindGrant(kLock)->is_attached());
}

TEST_F(AttachedLocksTest, ALockThatIsBeingTakenBackIsNotAttachedAgain) {
  Share();
  Write();
  RenewShared({.attach = {kLock}});
  EXPECT_TRUE(Last<RenewRequest>().shared->attach.empty());
}

TEST_F(AttachedLocksTest, AnAcquireCanBeWithdrawnWhileItWaitsForTheMove) {
  Share();
  const uint64_t acquire =
      Send(kOther, {.operation = kAcquire,
                    .lock = {.key = "key", .ttl = kLease, .holding = {kLock}}});
  Send(kOther, {.operation = kWithdraw, .withdrawn = acquire});
  Reply({.outcome = Outcome::kOk, .lease_end = now_.fast + kLease});
  EXPECT_EQ(OutcomeOf(acquire), Outcome::kWithdrawn);
  EXPECT_TRUE(submitted().empty());
}

TEST_F(AttachedLocksTest, AClosedClientsLockEndsAlthoughItsAnchorIsReleased) {
  lease_ = absl::Hours(1);
  Share();
  Send(kOwn, {.operation = kRelease,
              .lock = {kAnchorKey},
              .token = kAnchor,
              .secret = 7});
  Complete();
  custodian_.Step(now_, ClientDisconnected{kOwn});
  Pass();
  EXPECT_GT(Last<AcquireRequest>().ttl, absl::Minutes(59));
  Reply({.outcome = Outcome::kOk, .lease_end = now_.fast + lease_});
  Pass(absl::Minutes(1));
  EXPECT_TRUE(submitted().empty()) << "another agent may have promised it";
  Pass(absl::Seconds(10));
  EXPECT_TRUE(Last<ReleaseRequest>().needs_custody);
}

TEST_F(AttachedLocksTest, ARenewalTellsOfARevocationWhoseNoticeWasLost) {
  Share();
  for (int i = 0; i < 2; ++i) {
    RenewShared({});
    Report({.is_renewed = true, .missing = {{kLock, "it hangs"}}, .size = 2});
  }
  EXPECT_EQ(custodian_.locks_lost(), 1);
  Pass(kLease);
  EXPECT_EQ(custodian_.locks_lost(), 1);
  EXPECT_EQ(custodian_.changes.back().reason, LossReason::kRevoked);
  EXPECT_EQ(custodian_.grant_count(), 0);
}

TEST_F(AttachedLocksTest, LocksExpireWithTheLeaseAlthoughTheAnchorLasts) {
  Share();
  Pass(kLease / 2);
  RenewShared({.is_partial = true});
  Report({.size = 1});
  Pass(kLease / 2);
  Pass();
  EXPECT_EQ(custodian_.locks_lost(), 1);
  EXPECT_EQ(custodian_.changes.back().key, "key");
}

TEST_F(AttachedLocksTest, ALockHasExpiredIfTheTableSaysSoBeforeTheTimer) {
  Share();
  DepartAfter(kLease);
  EXPECT_EQ(custodian_.locks_lost(), 1);
  EXPECT_EQ(custodian_.changes.back().reason, LossReason::kExpired);
}

TEST_F(AttachedLocksTest, ALockThatLeavesAValidLeaseHasMoved) {
  Share();
  Pass(kLease / 2);
  RenewShared({});
  Report({.is_renewed = true, .size = 1});
  DepartAfter(kLease / 2);
  EXPECT_EQ(custodian_.locks_lost(), 0);
  EXPECT_EQ(custodian_.changes.back().reason, LossReason::kMoved);
}

TEST_F(AttachedLocksTest, ALockThatReturnsAfterAnOvertakenMoveStaysPortable) {
  Share();
  Send(kOwn, {.operation = kRenew,
              .lock = {.key = "key", .ttl = kLease},
              .token = kLock,
              .secret = 7});
  DepartAfter(absl::ZeroDuration());
  for (int move = 0; move < 2; ++move) {
    if (move == 1) Reply(Found());
    ASSERT_EQ(Last<AcquireRequest>().portable.resumes, kLock);
    Answer moved = {.outcome = Outcome::kOk,
                    .token = kLock,
                    .lease_end = now_.fast + kLease};
    moved.is_portable = true;
    Reply(std::move(moved));
  }
  Send(kOwn,
       {.operation = kRelease, .lock = {"key"}, .token = kLock, .secret = 7});
  EXPECT_NE(Last<ReleaseRequest>().holder, 0);
}

TEST_F(AttachedLocksTest, AFailedListIsReadAgainAtTheNextRenewal) {
  TakeOver();
  Reply({.outcome = Outcome::kUnavailable});
  EXPECT_TRUE(submitted().empty());
  RenewShared({});
  Report({.is_renewed = true, .size = 2});
  Reply({.outcome = Outcome::kOk, .locks = {{"key", kLock}, {"also", kLock}}});
  EXPECT_EQ(custodian_.ListLimits().front().used, 2);
  EXPECT_TRUE(submitted().empty());
}

TEST_F(AttachedLocksTest, ALatePageDoesNotBringBackWhatHasLeft) {
  TakeOver();
  const FencingToken other(3);
  RenewShared({.detach = {kLock}});
  Report({.is_renewed = true, .size = 2});
  custodian_.Step(now_, NotifyHolder{.token = other,
                                     .reason = LossReason::kMoved,
                                     .anchor = kAnchor});
  Reply({.outcome = Outcome::kOk, .locks = {{"key", kLock}, {"other", other}}});
  EXPECT_EQ(custodian_.grant_count(), 0);
}

TEST_F(AttachedLocksTest, AMovedLeaseIsReadOnePageAtATime) {
  TakeOver();
  RenewShared({});
  Report({.is_renewed = true, .size = 2});
  EXPECT_EQ(submitted().size(), 1);
  Reply({.outcome = Outcome::kOk, .locks = {{"key", kLock}}, .more = true});
  Complete(Outcome::kUnavailable);
  RenewShared({});
  Report({.is_renewed = true, .size = 2});
  EXPECT_EQ(Last<ListLocksRequest>().after_token, kLock);
}

TEST_F(AttachedLocksTest, APageOfAnEarlierCustodyIsIgnored) {
  for (const bool has_returned : {false, true}) {
    Start({});
    TakeOver();
    Notify(Belief::kLost, LossReason::kMoved);
    if (has_returned) TakeOver();
    ReplyAt(0, {.outcome = Outcome::kOk, .locks = {{"key", kLock}}});
    EXPECT_EQ(custodian_.grant_count(), 0);
  }
}

TEST_F(AttachedLocksTest, LateNewsOfALeaseDoesNotTakeALockFromTheNode) {
  Hold();
  TakeOver();
  Reply({.outcome = Outcome::kOk, .locks = {{"key", kLock}}});
  DepartAfter(absl::ZeroDuration());
  EXPECT_TRUE(lock().is_at_node());
}

TEST_F(AttachedLocksTest, ALockThatIsListedDuringALeaveIsRevoked) {
  TakeOver();
  custodian_.Step(now_, LeaveBegun());
  Reply({.outcome = Outcome::kOk, .locks = {{"key", kLock}}});
  EXPECT_EQ(lock().revocation, LossReason::kLeft);
}

TEST_F(AttachedLocksTest, EachRenewalExtendsTheLocks) {
  Share();
  for (int i = 0; i < 3; ++i) {
    Pass(kLease / 2);
    RenewShared({});
    Report({.is_renewed = true, .size = 1});
  }
  DetachLock();
  ASSERT_EQ(custodian_.grant_count(), 1);
  EXPECT_EQ(lock().confirmed_at, now_.fast);
}

TEST_F(AttachedLocksTest, TheReportOfAnOvertakenRenewalIsIgnored) {
  Share();
  RenewShared({.attach = {kLock}});
  DetachLock();
  Report({.is_renewed = true, .size = 1});
  EXPECT_FALSE(lock().is_attached());
}

TEST_F(AttachedLocksTest, AReportAfterItsLeasePromisesNothing) {
  Share();
  RenewShared({});
  Pass(kLease);
  Report({.is_renewed = true});
  EXPECT_EQ(replies_.at(last_id_).belief, absl::ZeroDuration());
}

TEST_F(AttachedLocksTest, TheHolderLearnsWhichLocksAreMissingAndWhy) {
  Share();
  const FencingToken revoked(8);
  RenewShared({.attach = {kLock, revoked, FencingToken(9)}});
  EXPECT_EQ(Last<RenewRequest>().shared->attach.size(), 3);
  Report({.is_renewed = true, .missing = {{kLock}, {revoked, "it hangs"}}});
  const std::vector<LeaseReport>& missing = replies_.at(last_id_).leases;
  EXPECT_EQ(missing.at(0).outcome, Outcome::kUnavailable);
  EXPECT_EQ(missing.at(1).token, revoked);
  EXPECT_EQ(missing.at(1).loss_text, "it hangs");
  EXPECT_FALSE(lock().is_attached());
  EXPECT_FALSE(lock().is_revoked());
}

TEST_F(AttachedLocksTest, ALockOfAnotherConnectionIsNotAttached) {
  Share();
  Ask(kOther, "other");
  Grant();
  RenewShared({.attach = {token_}});
  EXPECT_TRUE(Last<RenewRequest>().shared->attach.empty());
}

TEST_F(AttachedLocksTest, ALockThatIsRevokedOrTakenBackMeanwhileStaysOff) {
  for (const bool is_revoked : {false, true}) {
    Start({});
    grants_ = 0;
    Share();
    RenewShared({.attach = {kLock}});
    if (is_revoked) {
      RevokeLock();
    } else {
      Write();
      Reply(Held(kLock));
    }
    ReplyAt(0, Renewed({.is_renewed = true}));
    EXPECT_FALSE(lock().is_attached());
  }
}

TEST_F(AttachedLocksTest, LocksFollowTheirAnchorOverSeveralTurns) {
  Start({.grants_per_turn = 1});
  Share();
  RenewShared({});
  Pass(absl::Seconds(1));
  Notify(Belief::kLost, LossReason::kMoved);
  EXPECT_EQ(custodian_.grant_count(), 0);
  EXPECT_EQ(custodian_.NextDeadline().fast, now_.fast);
  Report({.is_renewed = true});
  EXPECT_EQ(OutcomeOf(last_id_), Outcome::kUnavailable);
}

TEST_F(AttachedLocksTest, AnAnchorIsNeitherLoggedNorCountedAsLost) {
  Share();
  Notify(Belief::kLost, LossReason::kExpired);
  EXPECT_EQ(custodian_.locks_lost(), 1);
  EXPECT_EQ(custodian_.changes.size(), 1);
}

TEST_F(AttachedLocksTest, TheHolderOfAWantedAnchorIsAskedToRenew) {
  Share();
  custodian_.Step(now_, NotifyHolder{.request = request_,
                                     .token = kAnchor,
                                     .belief = Belief::kHeld,
                                     .is_wanted = true});
  EXPECT_EQ(replies_.at(Listen(kOwn)).leases.at(0).outcome,
            Outcome::kUnavailable);
}

TEST_F(AttachedLocksTest, TheLocksOfADeadHolderAreReleasedWhereverTheyAre) {
  Share();
  EXPECT_EQ(lock().bound_to, ConnectionId()) << "it follows its anchor";
  Kill(kOwn);
  Complete();
  EXPECT_EQ(Last<ReleaseRequest>().token, kLock);
  EXPECT_FALSE(Last<ReleaseRequest>().needs_custody);
}

TEST_F(AttachedLocksTest, AnOrphanThatEndsSoonAnywayIsNotTakenBack) {
  for (const bool is_revoked : {false, true}) {
    Start({});
    grants_ = 0;
    lease_ = is_revoked ? absl::Hours(1) : kLease;
    Share();
    is_revoked ? RevokeLock() : DetachLock();
    Close(kOwn);
    EXPECT_TRUE(submitted().empty());
    Pass(absl::Minutes(2));
    EXPECT_EQ(Last<ReleaseRequest>().token, kAnchor);
  }
}

TEST_F(AttachedLocksTest, RequestsWaitForOneMoveAndThenGoOn) {
  Share();
  Pass(kLease / 2);
  Write();
  token_ = kLock;
  Name(kOwn, kRenew, 7);
  ASSERT_EQ(submitted().size(), 1);
  Reply(Held(kLock));
  EXPECT_GT(lock().promised_until, now_.slow + absl::Minutes(1))
      << "another agent may have promised it";
  EXPECT_EQ(Last<RenewRequest>().token, kLock);
  Complete();
  EXPECT_EQ(Last<SetValueRequest>().token, kLock);
  Complete();
  Pass(absl::Minutes(2));
  EXPECT_EQ(custodian_.grant_count(), 1) << "only the node times its end now";
}

TEST_F(AttachedLocksTest, TheMoveCountsAgainstTheWaitOfAnAcquire) {
  for (const auto& [wait, left] : {std::pair(5, 4), std::pair(0, 0)}) {
    Start({});
    grants_ = 0;
    Share();
    Send(kOwn, {.operation = kAcquire,
                .lock = {.key = "next",
                         .wait = absl::Seconds(wait),
                         .holding = {kLock, FencingToken(9)}}});
    Pass(absl::Seconds(1));
    Reply(Held(kLock));
    EXPECT_EQ(Last<AcquireRequest>().wait, absl::Seconds(left));
  }
}

TEST_F(AttachedLocksTest, AWriteToALockThatCannotMoveAnyMoreFailsForGood) {
  for (const bool is_revoked : {false, true}) {
    Start({});
    grants_ = 0;
    Share();
    is_revoked ? RevokeLock() : DetachLock();
    const uint64_t write = Write();
    Complete(Outcome::kNotHeld);
    EXPECT_EQ(OutcomeOf(write), Outcome::kNotHeld);
    EXPECT_EQ(custodian_.FindGrant(kLock) != nullptr, is_revoked);
  }
}

TEST_F(AttachedLocksTest, ACheckPromisesNothingUnlessItTakesTheLockBack) {
  Share();
  token_ = kLock;
  const uint64_t check = Name(kOwn, kCheck, 7);
  Complete(Outcome::kUnknown);
  EXPECT_EQ(OutcomeOf(check), Outcome::kUnavailable);
}

}  // namespace
}  // namespace cachalot
