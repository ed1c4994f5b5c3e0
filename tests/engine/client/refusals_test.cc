#include "engine/client/refusals.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using testing::HasSubstr;

std::string FaultOf(AcquireRequest request) {
  request.key = "a";
  request.ttl = absl::Seconds(5);
  return FindFault(std::move(request));
}

TEST(FindFaultTest, SaysWhatIsWrongWithAnAcquire) {
  const struct {
    AcquireRequest request;
    const char* fault;
  } cases[] = {
      {{.demand = {.takes = 1}}, "`permits` is not"},
      {{.demand = {LockMode::kShared, 2, 1}}, "cannot be acquired in mode"},
      {{.demand = {.permits = 2, .takes = 3}}, "must take 1 to 2"},
      {{.also = std::vector<KeyDemand>(limits::kKeysPerClaimMax)},
       "keys; the limit"},
      {{.also = {{.key = ""}}}, "the key has 0 bytes"},
      {{.also = {{.key = "b", .demand = {.takes = 1}}}}, "`permits` is not"},
      {{.also = {{.key = "a"}}}, "lists a twice"},
      {{.also = {{.key = "b"}, {.key = "b"}}}, "lists b twice"},
      {{.holding = std::vector<FencingToken>(limits::kHoldingMax + 1)},
       "locks that the caller holds"},
      {{.delay = -absl::Nanoseconds(1)}, "the delay is"},
      {{.delay = limits::DelayMax() + absl::Nanoseconds(1)}, "the delay is"},
      {{.delay = absl::Seconds(1), .is_cached = true}, "can be cached"},
  };
  for (const auto& [request, fault] : cases)
    EXPECT_THAT(FaultOf(request), HasSubstr(fault));
}

TEST(FindFaultTest, AcceptsAnAcquireWithinItsLimits) {
  EXPECT_EQ(FaultOf({.is_cached = true}), "");
  EXPECT_EQ(FaultOf({.holding = std::vector<FencingToken>(limits::kHoldingMax),
                     .also = {{.key = "b"}, {.key = "c"}},
                     .delay = limits::DelayMax()}),
            "");
}

TEST(FindFaultTest, LimitsASharedRenewal) {
  for (size_t excess = 0; excess <= 1; ++excess) {
    SharedRenewal renewals[3];
    renewals[0].number = SharedRenewal::kNumberMax + excess;
    renewals[1].attach.resize(SharedRenewal::kAttachMax + excess);
    renewals[2].detach.resize(SharedRenewal::kDetachMax + excess);
    for (const SharedRenewal& renewal : renewals) {
      RenewRequest request = {.key = "a", .ttl = absl::Seconds(5)};
      request.shared.Make() = renewal;
      EXPECT_EQ(FindFault(request).empty(), excess == 0);
    }
  }
}

TEST(FindFaultTest, LimitsTheNumberOfAWrite) {
  SetValueRequest write = {.key = "a", .number = limits::kWriteNumberMax};
  EXPECT_EQ(FindFault(write), "");
  ++write.number;
  EXPECT_THAT(FindFault(write), HasSubstr("below 2^53"));
}

TEST(RefusalTextTest, NamesTheCauseAndTheKey) {
  using enum Outcome;
  const SessionId other = {.number = 1};
  const Acquire acquire = {.key = "a", .also = {{.key = "b"}}};
  const struct {
    Reply reply;
    const char* text;
  } cases[] = {
      {{.outcome = kDeadlock, .text = "a waits for b"}, "a waits for b"},
      {{.outcome = kRefused}, kOtherOwnerText},
      {{.outcome = kInvalid, .holder = other}, "other clients hold a as"},
      {{.outcome = kInvalid, .part = 1}, "are waiting for b"},
      {{.outcome = kHeld, .holder = other, .part = 1}, "b is not available"},
      {{.outcome = kHeld}, "a is reserved"},
      {{.outcome = kHeld, .lease_remaining = absl::Seconds(2)},
       "delay lasts for another 2s"},
  };
  for (const auto& [reply, text] : cases)
    EXPECT_THAT(RefusalText(acquire, reply), HasSubstr(text));
}

}  // namespace
}  // namespace cachalot
