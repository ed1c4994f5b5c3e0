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
  void Report(SharedReport report) {
    Answer answer = {.outcome = Outcome::kOk};
    answer.shared.Make() = std::move(report);
    Reply(std::move(answer));
  }
  void Reply(Answer answer) {
    const RequestId request = submitted().at(submitted().size() - 1).request;
    submitted().pop_back();
    custodian_.OnAnswer(now_, request, std::move(answer));
    Pass();
  }
  template <typename Body>
  const Body& Last() {
    return std::get<Body>(submitted().at(submitted().size() - 1).body);
  }
  uint64_t Write() {
    return Send(kOther,
                {.operation = kSetValue, .lock = {"key"}, .token = kLock});
  }
  // The table's notice is the first event after `stall`.
  void DepartAfter(absl::Duration stall) {
    now_ = {.slow = now_.slow + stall, .fast = now_.fast + stall};
    custodian_.OnNotice(
        now_,
        {.token = kLock, .reason = LossReason::kMoved, .anchor = kAnchor});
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
  custodian_.OnDisconnected(now_, kOwn);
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
  EXPECT_EQ(custodian_.changes().back().reason, LossReason::kRevoked);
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
  EXPECT_EQ(custodian_.changes().back().key, "key");
}

TEST_F(AttachedLocksTest, ALockHasExpiredIfTheTableSaysSoBeforeTheTimer) {
  Share();
  DepartAfter(kLease);
  EXPECT_EQ(custodian_.locks_lost(), 1);
  EXPECT_EQ(custodian_.changes().back().reason, LossReason::kExpired);
}

TEST_F(AttachedLocksTest, ALockThatLeavesAValidLeaseHasMoved) {
  Share();
  Pass(kLease / 2);
  RenewShared({});
  Report({.is_renewed = true, .size = 1});
  DepartAfter(kLease / 2);
  EXPECT_EQ(custodian_.locks_lost(), 0);
  EXPECT_EQ(custodian_.changes().back().reason, LossReason::kMoved);
}

TEST_F(AttachedLocksTest, ALockThatReturnsAfterAnOvertakenMoveStaysPortable) {
  Share();
  Send(kOwn, {.operation = kRenew,
              .lock = {.key = "key", .ttl = kLease},
              .token = kLock,
              .secret = 7});
  DepartAfter(absl::ZeroDuration());
  for (int move = 0; move < 2; ++move) {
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

TEST_F(AttachedLocksTest, AnOldLeaderIsAskedAgainAtTheNextRenewal) {
  TakeOver();
  Reply({.outcome = Outcome::kOk, .locks = {{kAnchorKey, kAnchor}}});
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
  custodian_.OnNotice(
      now_, {.token = other, .reason = LossReason::kMoved, .anchor = kAnchor});
  Reply({.outcome = Outcome::kOk, .locks = {{"key", kLock}, {"other", other}}});
  EXPECT_EQ(custodian_.grant_count(), 0);
}

}  // namespace
}  // namespace cachalot
