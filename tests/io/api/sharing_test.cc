// Locks that several hold, through the API.

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "engine/types/demand.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/api/held_lock.h"
#include "tests/io/testing/briefly.h"
#include "tests/io/testing/members.h"

namespace cachalot {
namespace {

using ::testing::HasSubstr;

LockOptions Shared(std::string owner = "") {
  LockOptions options = OwnedBy(std::move(owner));
  options.mode = LockMode::kShared;
  return options;
}

LockOptions Permits(uint32_t permits, uint32_t takes = 1) {
  LockOptions options;
  options.permits = permits;
  options.takes = takes;
  return options;
}

TEST(SharingTest, ReadersOfOneProcessHoldALockEachByItself) {
  const std::unique_ptr<Coordinator> member = StartFounder();
  absl::StatusOr<HeldLock> first =
      member->TryLock("file", LongTtl(), Shared("a"));
  absl::StatusOr<HeldLock> second =
      member->TryLock("file", LongTtl(), Shared("b"));
  ASSERT_TRUE(first.ok()) << first.status();
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_TRUE(absl::IsAlreadyExists(
      Briefly(member->TryLock("file", LongTtl(), OwnedBy("c"))).status()));

  const absl::StatusOr<std::vector<LockInfo>> locks = member->GetLocks("file");
  ASSERT_TRUE(locks.ok()) << locks.status();
  ASSERT_EQ(locks->size(), 2u);
  EXPECT_EQ(locks->back().demand.mode, LockMode::kShared);
  EXPECT_EQ(locks->back().owner, "b");

  // By the key alone each owner means its own.
  EXPECT_TRUE(member->Release("file", "a").ok());
  EXPECT_EQ(first->state(), Belief::kLost);
  EXPECT_EQ(second->state(), Belief::kHeld);
  EXPECT_TRUE(member->Renew("file", 2 * LongTtl(), "b").ok());
  EXPECT_TRUE(second->Release().ok());
  EXPECT_TRUE(Briefly(member->TryLock("file", LongTtl())).ok());
}

TEST(SharingTest, PermitsAreForSoManyAtATime) {
  const std::unique_ptr<Coordinator> member = StartFounder();
  std::vector<HeldLock> held;
  for (int i = 0; i < 2; ++i) {
    absl::StatusOr<HeldLock> lock =
        member->TryLock("pool", LongTtl(), Permits(3));
    ASSERT_TRUE(lock.ok()) << lock.status();
    held.push_back(*std::move(lock));
  }
  EXPECT_TRUE(absl::IsAlreadyExists(
      Briefly(member->TryLock("pool", LongTtl(), Permits(3, 2))).status()));
  EXPECT_TRUE(Briefly(member->TryLock("pool", LongTtl(), Permits(3))).ok());
}

TEST(SharingTest, WhoHasALockCanTakeItInAnotherMode) {
  const std::unique_ptr<Coordinator> member = StartFounder();
  absl::StatusOr<HeldLock> reads = member->Lock("file", LongTtl(), Shared("a"));
  ASSERT_TRUE(reads.ok()) << reads.status();
  LockOptions options = OwnedBy("a");
  EXPECT_TRUE(absl::IsAlreadyExists(
      Briefly(member->TryLock("file", LongTtl(), options)).status()));
  options.holding = {reads->token()};
  absl::StatusOr<HeldLock> writes = member->TryLock("file", LongTtl(), options);
  ASSERT_TRUE(writes.ok()) << writes.status();
  EXPECT_EQ(reads->state(), Belief::kHeld);
  // Each is kept, renewed and given up by itself.
  EXPECT_TRUE(reads->Release().ok());
  EXPECT_TRUE(writes->Renew(2 * LongTtl()).ok());
  EXPECT_TRUE(absl::IsAlreadyExists(
      Briefly(member->TryLock("file", LongTtl(), Shared("b"))).status()));
  // What it names has ended.
  const absl::Status ended =
      Briefly(member->TryLock("file", LongTtl(), options)).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(ended)) << ended;
  EXPECT_THAT(std::string(ended.message()), HasSubstr("is no longer held"));
}

TEST(SharingTest, ADeadlockIsRefusedInWords) {
  const std::unique_ptr<Coordinator> member = StartFounder();
  absl::StatusOr<HeldLock> left = member->Lock("left", LongTtl());
  absl::StatusOr<HeldLock> right = member->Lock("right", LongTtl());
  ASSERT_TRUE(left.ok() && right.ok());
  absl::Notification granted;
  LockOptions options;
  options.holding = {left->token()};
  member->LockAsync("right", LongTtl(), options,
                    [&granted](const absl::StatusOr<HeldLock>& lock) {
                      EXPECT_TRUE(lock.ok()) << lock.status();
                      granted.Notify();
                    });
  options.holding = {right->token()};
  const absl::Status refused =
      Briefly(member->Lock("left", LongTtl(), options)).status();
  EXPECT_TRUE(absl::IsAborted(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()),
              HasSubstr("waiting would deadlock: left is held by"));
  EXPECT_TRUE(right->Release().ok());
  EXPECT_TRUE(granted.WaitForNotificationWithTimeout(LongWait()));
}

TEST(SharingTest, WhatOthersDoNotAgreeWithIsRefusedInWords) {
  const std::unique_ptr<Coordinator> member = StartFounder();
  const absl::StatusOr<HeldLock> held =
      member->TryLock("pool", LongTtl(), Permits(3));
  ASSERT_TRUE(held.ok()) << held.status();
  const auto refusal_of = [&](LockOptions options) {
    const absl::Status status =
        Briefly(member->TryLock("pool", LongTtl(), std::move(options)))
            .status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    return std::string(status.message());
  };
  EXPECT_TRUE(Briefly(member->TryLock("pool", LongTtl(), Permits(5, 2))).ok());
  EXPECT_THAT(refusal_of(Shared()),
              HasSubstr("other clients hold this lock as 1 of 3 permits, so it "
                        "cannot be acquired as shared"));
  EXPECT_THAT(refusal_of(Permits(3, 4)), HasSubstr("it must take 1 to 3"));
  EXPECT_THAT(refusal_of(Permits(3, 0)), HasSubstr("it must take 1 to 3"));
  EXPECT_THAT(refusal_of(Permits(70'000)), HasSubstr("at most 65535"));
  LockOptions both = Permits(3);
  both.mode = LockMode::kShared;
  EXPECT_THAT(refusal_of(std::move(both)),
              HasSubstr("cannot be acquired in mode shared"));
}

}  // namespace
}  // namespace cachalot
