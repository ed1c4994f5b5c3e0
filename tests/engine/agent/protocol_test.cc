#include "engine/agent/protocol.h"

#include <utility>
#include <variant>
#include <vector>

#include "engine/agent/access.h"
#include "engine/agent/client_request.h"
#include "engine/types/features.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using enum LocalOperation;

LocalRequest RoundTrip(LocalRequest request) {
  return ToLocalRequest(ToClientRequest(std::move(request)));
}

TEST(RequestConversionTest, EveryOperationComesBackAsItself) {
  for (int i = 0; i <= static_cast<int>(kInit); ++i) {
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

TEST(RequestConversionTest, RightsDependOnWhatARequestRevealsOrChanges) {
  const auto right_for = [](RequestBody what) {
    return NeedsOf({.what = std::move(what)}).at(0).right;
  };
  EXPECT_EQ(right_for(AcquireLock{{kUpgradeHoldKey}}), Right::kAdminister);
  EXPECT_EQ(right_for(PassLock{"a"}), Right::kAcquire);
  EXPECT_EQ(right_for(BackupRequest{.with_values = true}), Right::kRead);
  EXPECT_TRUE(NeedsOf({.what = BackupRequest()}).empty());
}

TEST(RequestConversionTest, TheSenderIsKept) {
  const LocalRequest back =
      RoundTrip({.secret = 7, .is_greeting = true, .first_caller = "uid:1"});
  EXPECT_EQ(back.secret, 7U);
  EXPECT_TRUE(back.is_greeting);
  EXPECT_EQ(back.first_caller, "uid:1");
}

TEST(RequestConversionTest, TheTermsOfAGrantAreKept) {
  for (LocalRequest request :
       std::vector<LocalRequest>{{.operation = kAcquire},
                                 {.operation = kRenew},
                                 {.operation = kRenew, .new_secret = 8},
                                 {.operation = kCheck}}) {
    request.lock.ttl = absl::Seconds(3);
    request.is_portable = request.release_on_disconnect = request.keep_renewed =
        true;
    const LocalRequest back = RoundTrip(request);
    EXPECT_EQ(back.lock.ttl, request.lock.ttl);
    EXPECT_EQ(back.new_secret, request.new_secret);
    EXPECT_TRUE(back.release_on_disconnect && back.keep_renewed);
    EXPECT_TRUE(back.lock.releases_itself) << "a portable request implies it";
  }
  EXPECT_TRUE(
      RoundTrip({.operation = kRenewMany, .keep_renewed = true}).keep_renewed);
}

TEST(RequestConversionTest, ASharedRenewalIsPortableWithoutSayingSo) {
  EXPECT_TRUE(ToClientRequest({.operation = kRenewShared}).is_portable);
  EXPECT_FALSE(RoundTrip({.operation = kRenewShared}).is_portable);
}

TEST(RequestConversionTest, AClientMayAcquireInTheBackgroundButNotCache) {
  const LocalRequest back = RoundTrip({.operation = kAcquire,
                                       .lock = {.is_cached = true},
                                       .is_portable = true,
                                       .idempotency_key = "once",
                                       .in_background = true});
  EXPECT_TRUE(back.in_background);
  EXPECT_FALSE(back.lock.is_cached);
}

TEST(RequestConversionTest, AReleaseWithATokenIsNoCancellation) {
  const LocalRequest back = RoundTrip({.operation = kRelease,
                                       .lock = {.owner = "me", .also = {{"b"}}},
                                       .token = FencingToken(1),
                                       .member = "heir",
                                       .is_portable = true,
                                       .idempotency_key = "once",
                                       .is_lost = true});
  EXPECT_EQ(back.lock.owner, "me");
  EXPECT_EQ(back.lock.also.size(), 1U);
  EXPECT_EQ(back.member, "heir");
  EXPECT_TRUE(back.is_lost);
}

TEST(RequestConversionTest, EachOperationKeepsItsArguments) {
  LocalRequest all = {.lock = {.wait = absl::Seconds(3)},
                      .token = FencingToken(4),
                      .reason = "why",
                      .stays = true,
                      .with_events = true,
                      .is_prefix = true,
                      .from = {.cluster = {1, 2}},
                      .list = {.prefix = "a", .limit = 5},
                      .skip = 6,
                      .is_local = true,
                      .member = "n1"};
  const auto as = [&all](LocalOperation operation) {
    all.operation = operation;
    return RoundTrip(all);
  };
  EXPECT_EQ(as(kAwaitNotices).lock.wait, all.lock.wait);
  EXPECT_EQ(as(kWatch).lock.wait, all.lock.wait);
  EXPECT_TRUE(as(kWatch).is_prefix);
  EXPECT_TRUE(as(kWatch).from == all.from);
  EXPECT_TRUE(as(kSetValue).stays);
  EXPECT_TRUE(as(kGet).with_events);
  EXPECT_TRUE(as(kListLocks).list == all.list);
  EXPECT_EQ(as(kListWaiters).list.limit, all.list.limit);
  EXPECT_EQ(as(kRevoke).reason, all.reason);
  EXPECT_EQ(as(kRaiseTokens).token, all.token);
  for (const LocalOperation operation : {kListWaiters, kBackup})
    EXPECT_EQ(as(operation).skip, all.skip);
  for (const LocalOperation operation : {kGet, kListLocks, kBackup})
    EXPECT_TRUE(as(operation).is_local);
  for (const LocalOperation operation : {kTransferLeader, kKick, kDissolve})
    EXPECT_EQ(as(operation).member, all.member);
}

}  // namespace
}  // namespace cachalot
