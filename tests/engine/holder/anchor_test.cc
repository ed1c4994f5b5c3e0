// The anchor of a shared lease, from its acquire to its release (H8).

#include <cstddef>
#include <cstdint>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/holder/holder_fixture.h"

namespace cachalot {
namespace {

using testing::ElementsAre;

// Two locks are enough for a shared lease here.
class HolderAnchorTest : public LeaseHolderTest {
 protected:
  static constexpr FencingToken kOne{1};
  static constexpr FencingToken kTwo{2};
  static constexpr FencingToken kAnchor{99};

  void HoldTwo(uint64_t secret = 7) {
    holder_ = LeaseHolder({.agents = 2,
                           .secret = secret,
                           .sharing = {.share_from = 2, .detach_max = 1}});
    sent_.clear();
    for (Greeting& greeting : greetings_) greeting.scopes = {"k"};
    for (const FencingToken token : {kOne, kTwo}) {
      Submit(++number_, AcquireRequest{.key = "key", .ttl = kLease});
      token_ = token;
      Grant(Last(kAcquire));
    }
  }
  void RenewBoth() {
    for (const FencingToken token : {kOne, kTwo}) {
      RenewRoutinely(token);
      Confirm(kLease);
    }
  }
  void RenewRoutinely(FencingToken token) {
    Submit(++number_, RenewRequest{"key", token, kLease, /*is_routine=*/true});
  }
  // The first shared renewal is left open.
  void Anchor() {
    HoldTwo();
    RenewBoth();
    token_ = kAnchor;
    Grant(Last(kAcquire));
  }
  void Share(absl::Duration promise = kLease) {
    Grant(Last(kRenewShared), promise);
  }
  SharedRenewal Renewal() const { return *Last(kRenewShared).request.shared; }
  const Lease& one() const { return holder_.leases().at(kOne); }

  uint64_t number_ = 0;
};

TEST_F(HolderAnchorTest, NeedsASecret) {
  HoldTwo(/*secret=*/0);
  RenewBoth();
  EXPECT_EQ(Count(kAcquire), 2);
}

TEST_F(HolderAnchorTest, NeedsAnAgent) {
  HoldTwo();
  down_ = {0, 1};
  Disconnect();
  RenewRoutinely(kOne);
  EXPECT_EQ(one().sharing, Lease::Sharing::kNone);
}

TEST_F(HolderAnchorTest, ExtendsItsLocksEveryQuarterOfAPromise) {
  Anchor();
  for (size_t round = 1; round <= 6; ++round) {
    EXPECT_EQ(Count(kRenewShared), round);
    Share();
    EXPECT_EQ(one().valid_until, now_ + kLease);
    Pass(kLease / 4);
  }
  EXPECT_EQ(agents_.size(), 1);
}

TEST_F(HolderAnchorTest, NoAgentIsAskedAboutAnAttachedLock) {
  Anchor();
  Share();
  Pass(kLease / 4);
  Share(kLease / 2);
  const size_t alone = Count(kRenewMany);
  Pass(kLease / 2);
  token_ = kOne;
  Notify({.outcome = Outcome::kUnavailable});
  Disconnect();
  EXPECT_EQ(Count(kRenewMany), alone);
  EXPECT_FALSE(one().must_renew);
}

TEST_F(HolderAnchorTest, AnExplicitRenewalTakesALockOutOfTheLease) {
  Anchor();
  Share();
  Submit(++number_, RenewRequest{"key", kOne, 2 * kLease});
  EXPECT_EQ(one().sharing, Lease::Sharing::kNone);
  EXPECT_THAT(Renewal().detach, ElementsAre(kOne));
}

TEST_F(HolderAnchorTest, ALockThatIsReleasedDuringItsAttachmentIsDetached) {
  Anchor();
  Submit(++number_, ReleaseRequest{"key", kOne});
  Share();
  EXPECT_THAT(Renewal().detach, ElementsAre(kOne));
}

TEST_F(HolderAnchorTest, ARevokedLockIsDetachedAndNotRenewed) {
  Anchor();
  Share();
  token_ = kOne;
  Notify({.outcome = Outcome::kOk, .loss = LossReason::kRevoked});
  RenewRoutinely(kOne);
  EXPECT_EQ(OutcomeOf(number_), Outcome::kNotHeld);
  Pass(kLease / 4);
  EXPECT_THAT(Renewal().detach, ElementsAre(kOne));
}

TEST_F(HolderAnchorTest, IsReleasedAndLaterReplacedIfItsRenewalIsDenied) {
  for (const Outcome denial : {Outcome::kInvalid, Outcome::kRefused}) {
    Anchor();
    Fail(kRenewShared, denial);
    EXPECT_EQ(Last(kRelease).request.token, kAnchor);
    EXPECT_EQ(Last(kRenewMany).request.leases.size(), 2);
    const LeaseReport renewed = {.outcome = Outcome::kOk, .belief = kLease};
    Answer(Last(kRenewMany), {.leases = {renewed, renewed}});
    for (int half = 0; half < 2; ++half) {
      EXPECT_EQ(Count(kAcquire), 3);
      Pass(kLease / 2);
      RenewBoth();
    }
    EXPECT_EQ(Count(kAcquire), 4);
  }
}

TEST_F(HolderAnchorTest, AReplyAfterItsLastLockIsIgnored) {
  Anchor();
  for (const FencingToken token : {kOne, kTwo})
    holder_.Submit(now_, RequestId(++number_), ReleaseRequest{"key", token});
  Share();
  EXPECT_EQ(Last(kRelease).request.token, kAnchor);
}

TEST_F(HolderAnchorTest, AReplyAfterItsRevocationDoesNotExtendIt) {
  Anchor();
  Share();
  const FastInstant end = now_ + kLease;
  Pass(kLease / 4);
  Notify({.outcome = Outcome::kOk, .loss = LossReason::kRevoked});
  Share();
  EXPECT_EQ(holder_.leases().at(kAnchor).valid_until, end);
}

TEST_F(HolderAnchorTest, AReplyAfterItsExpiryLeavesTheLocksToThemselves) {
  HoldTwo();
  RenewBoth();
  token_ = kAnchor;
  Grant(Last(kAcquire), absl::Seconds(1));
  now_ = now_ + absl::Seconds(1);
  Share();
  EXPECT_EQ(Last(kRelease).request.token, kAnchor);
  EXPECT_EQ(Last(kRenewMany).request.leases.size(), 2);
}

}  // namespace
}  // namespace cachalot
