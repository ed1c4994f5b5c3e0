// Locking by key, and the results of Lock() that must not compile.

#include "io/recipes/lock_set.h"

#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/await.h"
#include "io/api/coordinator.h"
#include "tests/io/thin/member_or_client.h"

namespace cachalot {
namespace {

template <typename Result>
constexpr bool kCanBeTested =
    requires { std::declval<Result>().ok(); } ||
    requires { std::declval<Result>().status(); } ||
    requires { std::declval<Result>()->token(); } ||
    requires { std::declval<Result>().value().token(); } ||
    requires { (*std::declval<Result>()).token(); } ||
    requires { std::declval<Result>().value().value(); } ||
    requires { std::declval<Result>().IgnoreError(); };

TEST(LockResultTest, OnlyAResultThatIsKeptCanBeTested) {
  using Locked = decltype(std::declval<Coordinator>().Lock("", LongTtl()));
  using Tried = decltype(std::declval<Coordinator>().TryLock("", LongTtl()));
  using Awaited = decltype(std::declval<AwaitingCoordinator>()
                               .Lock("", LongTtl())
                               .await_resume());
  EXPECT_FALSE(kCanBeTested<Locked>);
  EXPECT_FALSE(kCanBeTested<Tried>);
  EXPECT_FALSE(kCanBeTested<Awaited>);
  EXPECT_TRUE(kCanBeTested<Locked&>);
}

using LockSetTest = MemberOrClient;

TEST_P(LockSetTest, HoldsALockFromLockUntilRelease) {
  const OwnedCoordinator process = StartProcess();
  LockSet locks(process.get());
  ASSERT_TRUE(locks.Lock("key", kTtl).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(locks.Lock("key", kTtl)));
  EXPECT_TRUE(locks.Renew("key", LongTtl()).ok());
  EXPECT_TRUE(StaysHeld("key", kTtl + kBriefly));
  EXPECT_TRUE(ann_->Verify("key", locks.Find("key")->token()).ok());
  EXPECT_TRUE(locks.Release("key").ok());
  EXPECT_EQ(locks.Find("key"), nullptr);
  EXPECT_FALSE(StaysHeld("key", LongWait()));
}

TEST_P(LockSetTest, TouchesOnlyItsOwnGrant) {
  const OwnedCoordinator process = StartProcess();
  LockSet late(process.get());
  LockSet next(process.get());
  ASSERT_TRUE(late.Lock("key", absl::Milliseconds(100)).ok());
  ASSERT_TRUE(next.Lock("key", LongTtl()).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(late.Renew("key", LongTtl())));
  EXPECT_THAT(late.Release("key").ToString(), testing::HasSubstr("was lost"));
  EXPECT_THAT(late.Release("key").ToString(), testing::HasSubstr("not locked"));
  EXPECT_TRUE(ann_->Verify("key", next.Find("key")->token()).ok());
}

TEST_P(LockSetTest, TakesALostLockAgainAndReleasesAllAtItsEnd) {
  const OwnedCoordinator process = StartProcess();
  {
    LockSet locks(process.get());
    ASSERT_TRUE(locks.Lock("key", LongTtl()).ok());
    ASSERT_TRUE(ann_->ForceRelease("key", "a test").ok());
    AwaitStop(locks.Find("key")->stop_token());
    EXPECT_TRUE(locks.Lock("key", LongTtl(), {.wait = LongWait()}).ok());
  }
  EXPECT_FALSE(StaysHeld("key", LongWait()));
}

INSTANTIATE_TEST_SUITE_P(MemberAndClient, LockSetTest, testing::Bool());

}  // namespace
}  // namespace cachalot
