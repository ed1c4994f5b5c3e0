// How a LeaseHolder keeps its acquires from delaying its renewals.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/holder/deferred_acquires.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/holder/holder_fixture.h"

namespace cachalot {
namespace {

using testing::HasSubstr;

class HolderLoadTest : public LeaseHolderTest {
 protected:
  // Returns the number of the last one.
  uint64_t AskFor(size_t count, absl::Duration wait = absl::ZeroDuration()) {
    for (size_t i = 0; i < count; ++i) {
      ++number_;
      holder_.Submit(
          now_, RequestId(number_),
          AcquireRequest{
              .key = absl::StrCat("k", number_), .ttl = kLease, .wait = wait});
    }
    Turn();
    return number_;
  }
  // The token of each lock is the number of its acquire.
  void HoldAnother(absl::Duration promise = kLease) {
    token_ = FencingToken(AskFor(1));
    Grant(Last(kAcquire), promise);
  }
  // The renewals of a move stay open.
  void FallBehind() {
    for (size_t i = 0; i < DeferredAcquires::kRenewingLimit; ++i) HoldAnother();
    sent_.clear();
    Disconnect();
  }
  void ConfirmAll() {
    const std::vector<Seen> sent = sent_;
    for (const Seen& seen : sent) {
      if (seen.request.operation != kRenewMany) continue;
      AgentReply reply;
      reply.leases.assign(seen.request.leases.size(),
                          {.outcome = Outcome::kOk, .belief = kLease});
      Answer(seen, reply);
    }
  }

  uint64_t number_ = 0;
};

TEST_F(HolderLoadTest, AcquiresWaitForRenewals) {
  FallBehind();
  const uint64_t last = AskFor(10);
  EXPECT_EQ(Count(kAcquire), 1);
  ConfirmAll();
  EXPECT_EQ(Count(kAcquire), 10);
  EXPECT_EQ(Last(kAcquire).request.lock.key, absl::StrCat("k", last));
}

TEST_F(HolderLoadTest, ADeferredAcquireGetsItsTurnOrARefusal) {
  FallBehind();
  down_ = {0};  // so that the holder stays with its agent
  const uint64_t last = AskFor(20);
  Pass(HolderOptions().request_timeout);
  EXPECT_GE(Count(kAcquire), 3);
  EXPECT_LE(Count(kAcquire), 6);
  EXPECT_EQ(OutcomeOf(last), Outcome::kUnavailable);
  EXPECT_THAT(answers_.at(RequestId(last)).text, HasSubstr("deferred"));
}

TEST_F(HolderLoadTest, AWithdrawnAcquireIsNeverSent) {
  FallBehind();
  const uint64_t last = AskFor(2);
  holder_.Withdraw(now_, RequestId(last));
  ConfirmAll();
  EXPECT_EQ(OutcomeOf(last), Outcome::kWithdrawn);
  EXPECT_EQ(Count(kAcquire), 1);
}

TEST_F(HolderLoadTest, ABurstOfWaitsGoesOnAfterAGreeting) {
  AskFor(DeferredAcquires::kAheadLimit + 10, kLease);
  EXPECT_EQ(Count(kAcquire), DeferredAcquires::kAheadLimit + 1);
  Pass(absl::Seconds(2));
  EXPECT_EQ(Count(kAcquire), DeferredAcquires::kAheadLimit + 10);
}

TEST_F(HolderLoadTest, AMoveBeginsWithTheEarliestDeadline) {
  HoldAnother();
  HoldAnother(kLease / 2);
  Disconnect();
  EXPECT_EQ(Last(kRenewMany).request.leases.at(0).token, token_);
}

}  // namespace
}  // namespace cachalot
