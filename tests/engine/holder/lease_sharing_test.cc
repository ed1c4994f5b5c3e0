#include "engine/holder/lease_sharing.h"

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Not;

// Plays the holder of the locks 1 to 3, which are candidates for one lease.
class LeaseSharingTest : public testing::Test, protected LeaseSharing::Holder {
 protected:
  using enum Lease::Sharing;
  using Tokens = std::vector<FencingToken>;
  static constexpr absl::Duration kTtl = absl::Seconds(40);
  static constexpr FencingToken kOne{1};
  static constexpr FencingToken kTwo{2};
  static constexpr FencingToken kThree{3};
  static constexpr FencingToken kAnchorToken{99};

  void SetUp() override {
    for (uint64_t i = 1; i <= 3; ++i) {
      EXPECT_EQ(acquires_, 0);
      EXPECT_FALSE(sharing_.Share(*this, now_, Add(i), kTtl));
    }
  }
  Lease& Add(uint64_t number) {
    const FencingToken token(number);
    return leases_[token] = {.state = Lease::State::kHeld,
                             .token = token,
                             .is_portable = true,
                             .valid_until = now_ + kTtl,
                             .span = kTtl};
  }
  Lease& one() { return leases_.at(kOne); }
  Lease& anchor() { return leases_.at(kAnchorToken); }
  void GrantAnchor() {
    Add(99).request = RequestId(acquires_);
    anchor().ask_at = now_ + kTtl / 4;
    sharing_.OnAnchorGranted(now_, anchor());
  }
  SharedRenewal Send() {
    const GrantRequest request = sharing_.Ask(*this, now_, anchor()).value();
    return *std::get<GrantRequest::Renew>(request.what).shared;
  }
  // Returns the locks that are extended.
  Tokens Confirm(std::vector<LeaseReport> missing = {},
                 absl::Duration promise = kTtl) {
    LeaseSharing::Sent sent;
    sent.at = now_;
    sent.ttl = kTtl;
    sharing_.OnRenewed(*this, now_, anchor(), sent,
                       {.belief = promise, .leases = std::move(missing)});
    return std::exchange(extended_, {});
  }
  void AttachAll() {
    GrantAnchor();
    Send();
    EXPECT_THAT(Confirm(), ElementsAre(kOne, kTwo, kThree));
  }

  Lease* FindLease(FencingToken token) override {
    return leases_.contains(token) ? &leases_.at(token) : nullptr;
  }
  const std::string* FindScope(absl::string_view key) const override {
    return key == "outside" ? nullptr : &scope_;
  }
  bool IsOpen(RequestId /*call*/) const override { return true; }
  std::pair<RequestId, FastInstant> AcquireAnchor(
      FastInstant now, absl::Duration ttl,
      const std::string& /*scope*/) override {
    return {RequestId(++acquires_), now + ttl};
  }
  void AskAt(Lease& lease, FastInstant at) override { lease.ask_at = at; }
  void Review(FastInstant /*now*/, Lease& lease) override {
    lease.due = lease.must_stop() ? lease.valid_until : lease.ask_at;
  }
  void Extend(FastInstant now, Lease& lease, const LeaseSharing::Sent& /*sent*/,
              absl::Duration promise) override {
    lease.ask_at = now + promise / 4;
    if (!lease.is_anchor()) extended_.push_back(lease.token);
  }
  void Stop(FastInstant /*now*/, Lease& lease, const AgentReply& /*why*/,
            bool /*is_gone*/) override {
    lease.state = Lease::State::kStopping;
    sharing_.OnStopping(lease);
  }
  void GiveUp(FastInstant now, Lease& lease, LossReason /*reason*/) override {
    lease.state = Lease::State::kGone;
    sharing_.Unshare(*this, now, lease);
  }

  FastInstant now_ = FastInstant() + absl::Hours(1);
  std::string scope_;
  uint64_t acquires_ = 0;
  Tokens extended_;
  std::map<FencingToken, Lease> leases_;
  LeaseSharing sharing_{{.share_from = 3, .attach_max = 3, .detach_max = 2}};
};

TEST_F(LeaseSharingTest, AcquiresOneAnchorAtATime) {
  sharing_.Share(*this, now_, one(), kTtl);
  EXPECT_EQ(acquires_, 1);
  sharing_.Share(*this, now_ + kTtl, one(), kTtl);
  Lease& late = Add(98);
  late.request = RequestId(1);
  sharing_.OnAnchorGranted(now_, late);
  EXPECT_THAT(sharing_.TakeSpareAnchors(), ElementsAre(late.token));
  EXPECT_FALSE(sharing_.Ask(*this, now_, late).has_value());
  GrantAnchor();
  sharing_.Share(*this, now_ + 3 * kTtl, one(), kTtl);
  EXPECT_EQ(acquires_, 2);
}

TEST_F(LeaseSharingTest, SharesOnlyPortableLocksWithinAScope) {
  Add(4).is_portable = false;
  Add(5).key = "outside";
  for (const uint64_t number : {4U, 5U}) {
    Lease& lease = leases_.at(FencingToken(number));
    sharing_.Share(*this, now_, lease, kTtl);
    EXPECT_EQ(lease.sharing, kNone);
  }
}

TEST_F(LeaseSharingTest, ALockIsNotAttachedWhileItsAgentIsNeeded) {
  GrantAnchor();
  const Lease idle = one();
  std::vector<Lease> busy(4, idle);
  busy[0].state = Lease::State::kStopping;
  busy[1].must_renew = true;
  busy[2].is_asking = true;
  busy[3].users = {RequestId(1)};
  for (const Lease& lease : busy) {
    one() = lease;
    sharing_.Offer(*this, now_, one());
    Send();
    Confirm();
    EXPECT_EQ(one().sharing, kCandidate);
  }
  one() = idle;
  sharing_.Offer(*this, now_, one());
  EXPECT_THAT(Send().attach, ElementsAre(kOne));
  EXPECT_TRUE(one().is_shared());
  EXPECT_EQ(one().ttl, kTtl);
}

TEST_F(LeaseSharingTest, ALockWithAnotherTtlLeavesAndIsRenewedAtOnce) {
  AttachAll();
  EXPECT_EQ(one().lease_end, now_ + kTtl);
  EXPECT_EQ(anchor().lease_end, now_ + kTtl);
  now_ = now_ + kTtl / 4;
  EXPECT_FALSE(sharing_.Share(*this, now_, one(), 2 * kTtl));
  EXPECT_TRUE(one().must_renew);
  EXPECT_EQ(one().lease_end, now_ + kTtl);
  EXPECT_THAT(Send().detach, ElementsAre(kOne));
  EXPECT_THAT(Confirm(), ElementsAre(kTwo, kThree));
}

TEST_F(LeaseSharingTest, ACandidateLeavesWithoutARequest) {
  GrantAnchor();
  sharing_.Unshare(*this, now_, one());
  EXPECT_FALSE(one().must_renew);
  EXPECT_EQ(one().sharing, kNone);
  leases_.erase(kOne);
  const SharedRenewal renewal = Send();
  EXPECT_THAT(renewal.attach, ElementsAre(kTwo, kThree));
  EXPECT_THAT(renewal.detach, IsEmpty());
}

TEST_F(LeaseSharingTest, ALateReplyExtendsNoLockThatHasLeftOrStopped) {
  AttachAll();
  now_ = now_ + kTtl / 4;
  Send();
  sharing_.RenewAlone(*this, now_, one());
  Stop(now_, leases_.at(kTwo), {}, false);
  EXPECT_THAT(Confirm(), ElementsAre(kThree));
  EXPECT_EQ(anchor().ask_at, now_) << "the list of detachments is full";
  EXPECT_THAT(Send().detach, ElementsAre(kOne, kTwo));
}

TEST_F(LeaseSharingTest, ALateReportConcernsOnlyLocksThatAreStillAttached) {
  AttachAll();
  Send();
  sharing_.RenewAlone(*this, now_, one());
  ++leases_.at(kTwo).shared;  // it is attached to another lease by now
  std::vector<LeaseReport> reports;
  for (const FencingToken token : {kOne, kTwo, kThree, FencingToken(4)})
    reports.push_back({.token = token, .loss = LossReason::kRevoked});
  anchor().must_renew = true;
  EXPECT_THAT(Confirm(reports), Not(testing::Contains(kThree)));
  for (const auto& [token, lease] : leases_)
    EXPECT_EQ(lease.must_stop(), token == kThree) << token;
}

TEST_F(LeaseSharingTest, AnUnknownLockInAReportIsDetached) {
  AttachAll();
  Send();
  Confirm({{.token = FencingToken(4)}});
  EXPECT_THAT(Send().detach, ElementsAre(FencingToken(4)));
}

TEST_F(LeaseSharingTest, AnAttachmentWithoutAPromiseIsUndone) {
  GrantAnchor();
  Send();
  EXPECT_THAT(Confirm({}, absl::ZeroDuration()), IsEmpty());
  EXPECT_EQ(one().sharing, kCandidate);
  EXPECT_EQ(one().ask_at, now_);
  EXPECT_EQ(anchor().due, now_);
}

TEST_F(LeaseSharingTest, AMoveOfTheAnchorExtendsAllLocksBeforeTheyAreDue) {
  AttachAll();
  anchor().must_renew = true;
  Send();
  EXPECT_THAT(Confirm(), ElementsAre(kOne, kTwo, kThree));
}

TEST_F(LeaseSharingTest, LocksOutliveAnAnchorThatIsGoneOrExpired) {
  AttachAll();
  Stop(now_, leases_.at(kTwo), {}, false);
  const std::pair before(sharing_, leases_);
  for (const bool is_gone : {true, false}) {
    std::tie(sharing_, leases_) = before;
    sharing_.StopAnchor(*this, is_gone ? now_ : now_ + kTtl, anchor(), {},
                        is_gone);
    EXPECT_FALSE(one().must_stop());
    EXPECT_TRUE(one().must_renew);
    EXPECT_FALSE(leases_.at(kTwo).must_renew);
  }
}

TEST_F(LeaseSharingTest, ARevokedAnchorStopsItsLocksAndIsReleasedAfterThem) {
  AttachAll();
  sharing_.StopAnchor(*this, now_, anchor(), {}, /*is_gone=*/false);
  EXPECT_FALSE(sharing_.Ask(*this, now_, anchor()).has_value());
  EXPECT_EQ(anchor().due, anchor().valid_until);
  for (const FencingToken token : {kOne, kTwo, kThree}) {
    EXPECT_THAT(sharing_.TakeSpareAnchors(), IsEmpty());
    EXPECT_TRUE(leases_.at(token).must_stop());
    sharing_.Unshare(*this, now_, leases_.at(token));
  }
  EXPECT_THAT(sharing_.TakeSpareAnchors(), ElementsAre(kAnchorToken));
  sharing_.StopAnchor(*this, now_, anchor(), {}, /*is_gone=*/false);
  EXPECT_EQ(anchor().state, Lease::State::kGone);
  EXPECT_FALSE(sharing_.Share(*this, now_, Add(4), kTtl));
}

}  // namespace
}  // namespace cachalot
