#include "engine/agent/protocol.h"

#include <utility>
#include <variant>
#include <vector>

#include "engine/agent/access.h"
#include "engine/agent/client_request.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using enum LocalOperation;

LocalRequest RoundTrip(LocalRequest request) {
  return ToLocalRequest(ToClientRequest(std::move(request)));
}

TEST(RequestConversionTest, EveryOperationComesBackAsItself) {
  for (int i = 0; i <= static_cast<int>(kDissolve); ++i) {
    const auto operation = static_cast<LocalOperation>(i);
    if (kWatch < operation && operation < kRaiseTokens) continue;  // unused
    EXPECT_EQ(RoundTrip({.operation = operation}).operation, operation);
  }
}

TEST(RequestConversionTest, AnAdminRequestIsForcedOnlyIfItSaysSo) {
  for (const LocalOperation operation : {kLeave, kStop, kRecover, kDissolve}) {
    EXPECT_FALSE(RoundTrip({.operation = operation}).is_forced);
    EXPECT_TRUE(
        RoundTrip({.operation = operation, .is_forced = true}).is_forced);
  }
}

TEST(RequestConversionTest, ACancellationNamesTheAttemptOfItsAcquire) {
  const auto convert = [](LocalOperation operation) {
    return ToClientRequest(
        RoundTrip({.operation = operation,
                   .lock = {.key = "a",
                            .demand = {.mode = LockMode::kShared},
                            .also = {{"b"}}},
                   .is_portable = true,
                   .idempotency_key = "once"}));
  };
  EXPECT_EQ(std::get<CancelAcquire>(convert(kRelease).what).attempt(),
            std::get<AcquireLock>(convert(kAcquire).what).attempt());
}

TEST(RequestConversionTest, OnlyAPortableAcquireHasAnAttempt) {
  const ClientRequest request = ToClientRequest({.operation = kAcquire,
                                                 .idempotency_key = "once",
                                                 .in_background = true});
  EXPECT_EQ(std::get<AcquireLock>(request.what).attempt(), 0U);
  EXPECT_FALSE(std::get<AcquireLock>(request.what).in_background);
}

TEST(RequestConversionTest, TheAccessCheckSeesEveryKeyThatAHolderNames) {
  for (const LocalOperation operation : {kAcquire, kRenew, kRelease, kCheck}) {
    const std::vector<Need> needs = NeedsOf(ToClientRequest(
        {.operation = operation, .lock = {.key = "a", .also = {{"b"}}}}));
    ASSERT_EQ(needs.size(), 2U);
    EXPECT_EQ(needs[0].keys.text, "a");
    EXPECT_EQ(needs[1].keys.text, "b");
  }
}

}  // namespace
}  // namespace cachalot
