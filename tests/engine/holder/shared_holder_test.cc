// How a LeaseHolder uses a shared lease.

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/holder/holder_fixture.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// The tokens of the locks are 1 to kLocks, and all are attached.
class SharedHolderTest : public LeaseHolderTest {
 protected:
  static constexpr uint64_t kLocks = 1200;
  static constexpr FencingToken kAnchor{9999};
  static constexpr FencingToken kOne{1};

  SharedHolderTest() {
    for (Greeting& greeting : greetings_) greeting.scopes = {"other/", "k"};
    for (uint64_t i = 1; i <= kLocks; ++i) {
      Submit(++number_, AcquireRequest{.key = KeyOf(i), .ttl = kLease});
      token_ = FencingToken(i);
      Grant(Last(kAcquire));
    }
    for (uint64_t i = 1; i <= 16; ++i) {
      RenewRoutinely(i);
      Confirm(kLease);
    }
    token_ = kAnchor;
    Grant(Last(kAcquire));
    Share();
    for (uint64_t i = 17; i <= kLocks; ++i) {
      RenewRoutinely(i);
      Confirm(kLease);
      if (sent_.back().request.operation == kRenewShared) Share();
    }
    Notify({.outcome = Outcome::kUnavailable});  // for the rest
    Share();
    before_ = sent_.size();
  }

  static std::string KeyOf(uint64_t i) { return absl::StrCat("k", i); }
  void RenewRoutinely(uint64_t i) {
    Submit(++number_, RenewRequest{KeyOf(i), FencingToken(i), kLease,
                                   /*is_routine=*/true});
  }
  void Release(uint64_t i) {
    holder_.Submit(now_, RequestId(++number_),
                   ReleaseRequest{KeyOf(i), FencingToken(i)});
  }
  void Share(std::vector<LeaseReport> missing = {},
             absl::Duration promise = kLease) {
    Answer(Last(kRenewShared), {.answer = {.outcome = Outcome::kOk},
                                .belief = promise,
                                .leases = std::move(missing)});
  }
  SharedRenewal Renewal() const { return *Last(kRenewShared).request.shared; }
  FastInstant EndOf(FencingToken token) const {
    return holder_.Find(token)->valid_until;
  }

  uint64_t number_ = 0;
  size_t before_ = 0;
};

TEST_F(SharedHolderTest, OneRequestRenewsAllLocks) {
  EXPECT_EQ(ScopeOfAnchor(Last(kAcquire).request.lock.key), "k");
  for (int round = 0; round < 6; ++round) {
    Pass(kLease / 4);
    RenewRoutinely(1);
    EXPECT_EQ(OutcomeOf(number_), Outcome::kOk);
    EXPECT_THAT(Renewal().attach, IsEmpty());
    Share();
  }
  EXPECT_EQ(sent_.size() - before_, 6);
  EXPECT_EQ(EndOf(kOne), now_ + kLease);
  EXPECT_EQ(EndOf(FencingToken(kLocks)), now_ + kLease);
  for (const LeaseNotice& notice : notices_)
    EXPECT_NE(notice.change.token, kAnchor);
}

TEST_F(SharedHolderTest, OnlyAFullListIsSentEarlyAndItTellsOnlyItsLocks) {
  EXPECT_EQ(Count(kRenewShared), 2 + (kLocks - 16) / SharedRenewal::kAttachMax);
  Pass(absl::Seconds(1));
  const size_t notices = notices_.size();
  Notify({.outcome = Outcome::kUnavailable});
  Share();
  EXPECT_EQ(notices_.size(), notices);
  Pass(kLease / 4 - absl::Seconds(1));
  Share();
  EXPECT_EQ(notices_.size(), notices + kLocks);
}

TEST_F(SharedHolderTest, ALockIsRenewedAloneWhileItAwaitsItsAttachment) {
  const FencingToken late(kLocks + 1);
  Submit(++number_, AcquireRequest{.key = KeyOf(kLocks + 1), .ttl = kLease});
  token_ = late;
  Grant(Last(kAcquire));
  Pass(kLease / 4);  // the shared renewal stays open
  for (int i = 0; i < 2; ++i) {
    Pass(absl::Milliseconds(100));
    RenewRoutinely(kLocks + 1);
    Confirm(kLease);
    EXPECT_EQ(EndOf(late), now_ + kLease);
  }
}

TEST_F(SharedHolderTest, LocksDoNotWaitForABacklogOfDetachments) {
  const size_t alone = Count(kRenewMany);
  Pass(kLease / 4);
  for (int i = 0; i < 8; ++i) {
    EXPECT_EQ(Count(kRenewMany), alone);
    Pass(absl::Seconds(1));
    Share({}, absl::ZeroDuration());
  }
  EXPECT_GT(Count(kRenewMany), alone);
  EXPECT_EQ(Last(kRelease).request.token, kAnchor);
}

TEST_F(SharedHolderTest, ACloseReleasesTheAnchorLast) {
  Submit(++number_, AcquireRequest{.key = KeyOf(10000), .ttl = kLease});
  token_ = FencingToken(10000);
  Grant(Last(kAcquire));
  holder_.Close(now_, LossReason::kLeft);
  Turn();
  EXPECT_EQ(Last(kRelease).request.token, kAnchor);
}

TEST_F(SharedHolderTest, OneRequestMovesAllLocks) {
  const size_t alone = Count(kRenewMany);
  down_.insert(0);
  Disconnect();
  EXPECT_EQ(Last(kRenewShared).link, holder_.chooser().active()->id);
  EXPECT_EQ(Count(kRenewMany), alone);
}

TEST_F(SharedHolderTest, AMissingLockIsNotExtendedButRenewedAlone) {
  const FastInstant end = EndOf(kOne);
  Pass(kLease / 4);
  Share({{.token = kOne, .outcome = Outcome::kUnavailable}});
  EXPECT_EQ(EndOf(kOne), end);
  EXPECT_EQ(Last(kRenewMany).request.leases.at(0).token, kOne);
  Confirm(kLease);
  EXPECT_GT(EndOf(kOne), end);
  Pass(kLease / 4);
  EXPECT_THAT(Renewal().detach, ElementsAre(kOne));
}

TEST_F(SharedHolderTest, ARenewalCanTellOfTheAnchorsRevocation) {
  Pass(kLease / 4);
  Answer(Last(kRenewShared),
         {.answer = {.outcome = Outcome::kOk}, .loss = LossReason::kRevoked});
  EXPECT_TRUE(holder_.Find(kOne)->must_stop());
}

TEST_F(SharedHolderTest, ARevokedLockEndsAlone) {
  const FastInstant end = EndOf(kOne);
  Pass(absl::Seconds(1));
  Notify({.outcome = Outcome::kUnavailable});
  Share({{.token = kOne,
          .outcome = Outcome::kOk,
          .loss = LossReason::kRevoked,
          .loss_text = "it hangs"}});
  EXPECT_EQ(told_.token, kOne);
  EXPECT_EQ(told_.text, "it hangs");
  Pass(kLease / 4);
  Share();
  EXPECT_EQ(EndOf(kOne), end);
  EXPECT_FALSE(holder_.Find(FencingToken(2))->must_stop());
}

TEST_F(SharedHolderTest, AnAnswerWithoutAPromiseExtendsNothing) {
  const FastInstant end = EndOf(kOne);
  Pass(kLease / 4);
  const uint64_t number = Renewal().number;
  Share({}, absl::ZeroDuration());
  EXPECT_EQ(EndOf(kOne), end);
  Pass(absl::Milliseconds(50));
  EXPECT_EQ(Renewal().number, number + 1);
}

TEST_F(SharedHolderTest, ReleasedLocksAreDetachedBeforeAnyIsRenewed) {
  for (uint64_t i = 2; i <= kLocks; ++i) Release(i);
  Turn();
  EXPECT_TRUE(Renewal().is_partial);
  Fail(kRenewShared, Outcome::kUnknown);
  Pass(absl::Milliseconds(50));
  EXPECT_EQ(Renewal().detach.size(), SharedRenewal::kDetachMax);
  Share({}, absl::ZeroDuration());
  Pass(absl::Milliseconds(50));
  EXPECT_FALSE(Renewal().is_partial);
  EXPECT_EQ(Renewal().detach.size(), kLocks - 1 - SharedRenewal::kDetachMax);
  Release(1);
  Turn();
  EXPECT_EQ(Last(kRelease).request.token, kAnchor);
}

TEST_F(SharedHolderTest, AWriteFirstMovesItsLockToTheAgent) {
  Submit(++number_, SetValueRequest{KeyOf(1), kOne, "value"});
  EXPECT_EQ(Count(kSetValue), 0);
  Confirm(kLease);
  EXPECT_EQ(Count(kSetValue), 1);
  RenewRoutinely(1);
  EXPECT_EQ(sent_.back().request.operation, kRenewMany) << "the write is open";
}

TEST_F(SharedHolderTest, AnAgentWithoutScopesRenewsEachLock) {
  const size_t shared = Count(kRenewShared);
  greetings_[1].scopes.clear();
  down_.insert(0);
  Disconnect();
  size_t renewed = 0;
  for (size_t i = before_; i < sent_.size(); ++i)
    renewed += sent_[i].request.leases.size();
  EXPECT_EQ(renewed, kLocks);
  EXPECT_EQ(Count(kRenewShared), shared);
}

TEST_F(SharedHolderTest, AnAgentThatLeavesStopsAllAndGetsTheAnchorLast) {
  Notify({.outcome = Outcome::kOk, .loss = LossReason::kLeft});
  for (uint64_t i = 1; i <= kLocks; ++i) {
    EXPECT_EQ(holder_.Find(FencingToken(i))->reason, LossReason::kLeft);
    Release(i);
  }
  Turn();
  EXPECT_EQ(Count(kRelease), kLocks + 1);
  EXPECT_EQ(Last(kRelease).request.token, kAnchor);
}

}  // namespace
}  // namespace cachalot
