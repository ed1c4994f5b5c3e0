// Coordinator::Drain(), of a member and of a client.

#include <future>
#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/recipes/cron.h"
#include "io/recipes/election.h"
#include "tests/io/testing/briefly.h"
#include "tests/io/thin/member_or_client.h"

namespace cachalot {
namespace {

class DrainTest : public MemberOrClient {
 protected:
  // Returns when the drain has begun.
  static std::future<absl::Status> BeginDrain(Coordinator& process) {
    std::promise<absl::Status> promise;
    std::future<absl::Status> end = promise.get_future();
    process.DrainAsync(LongWait(), [promise = std::move(promise)](
                                       absl::Status status) mutable {
      promise.set_value(std::move(status));
    });
    // The calling thread may be that of a holder.
    std::async(std::launch::async, [&] {
      ExpectDraining(Briefly(process.TryLock("new", LongTtl())).status());
    }).get();
    return end;
  }
  static void ExpectDraining(const absl::Status& status) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    EXPECT_THAT(std::string(status.message()), testing::HasSubstr("draining"));
  }
};

TEST_P(DrainTest, AHolderKeepsItsLockAndIsToldNothing) {
  OwnedCoordinator process = StartProcess();
  Changes changes;
  HeldLock lock =
      process
          ->Lock("key", kTtl, {.on_change = changes.callback(), .renew = true})
          .value();
  auto drained = BeginDrain(*process);
  EXPECT_TRUE(StaysHeld("key", kTtl + kBriefly));
  EXPECT_TRUE(lock.SetValue("done").ok());
  for (const LockChange& change : changes.all())
    EXPECT_EQ(change.reason, LossReason::kNone);
  EXPECT_TRUE(lock.Release().ok());
  EXPECT_TRUE(drained.get().ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(process->Get("key").status()));
  process.reset();
  EXPECT_EQ(FindLog(LogEvent::kLockLost), "");
}

TEST_P(DrainTest, WorkIsNotToldToStop) {
  const OwnedCoordinator process = StartProcess();
  std::future<absl::Status> drained;
  const auto work = [&](const std::stop_token& stop) {
    drained = BeginDrain(*process);
    return StaysHeld("key", kBriefly) && !stop.stop_requested();
  };
  EXPECT_TRUE(process->RunUnderLock("key", {}, work).value());
  EXPECT_TRUE(drained.get().ok());
}

TEST_P(DrainTest, AHolderTakesFurtherLocks) {
  const OwnedCoordinator process = StartProcess();
  HeldLock first = process->Lock("first", LongTtl()).value();
  std::optional<HeldLock> taken = ann_->Lock("taken", LongTtl()).value();
  auto waiter = std::async(std::launch::async, [&] {
    return Briefly(
               process->Lock("taken", LongTtl(), {.holding = {first.token()}}))
        .status();
  });
  AwaitWaiters("taken", 1);
  std::future<absl::Status> drained;
  const auto nest = [&] {
    drained = BeginDrain(*process);
    ExpectDraining(Election(process.get(), "boss").Campaign(LongWait()));
    return process->RunUnderLock("inner", {.cache = true}, [] {});
  };
  EXPECT_EQ(process->RunUnderLock("outer", {}, nest), absl::OkStatus());
  taken.reset();
  EXPECT_EQ(waiter.get(), absl::OkStatus());
  EXPECT_TRUE(first.Release().ok());
  EXPECT_EQ(drained.get(), absl::OkStatus());
}

TEST_P(DrainTest, EndsWaitsWhileALockIsHeld) {
  const OwnedCoordinator process = StartProcess();
  HeldLock own = process->Lock("own", LongTtl()).value();
  const HeldLock other = ann_->Lock("other", LongTtl()).value();
  auto waiter = std::async(std::launch::async, [&] {
    return Briefly(process->Lock("other", LongTtl())).status();
  });
  AwaitWaiters("other", 1);
  const EventCursor cursor = process->Get("quiet").value().cursor;
  auto watcher = std::async(std::launch::async, [&] {
    return process->Watch("quiet", {.from = cursor}).status();
  });
  auto drained = BeginDrain(*process);
  ExpectDraining(waiter.get());
  ExpectDraining(watcher.get());
  EXPECT_TRUE(own.Release().ok());
  EXPECT_TRUE(drained.get().ok());
}

TEST_P(DrainTest, DoesNotWaitForAnUnusedCachedLock) {
  const OwnedCoordinator process = StartProcess();
  ASSERT_TRUE(Briefly(process->Lock("key", LongTtl(), {.cache = true}))
                  ->Release()
                  .ok());
  EXPECT_TRUE(process->Drain(LongWait()).ok());
  EXPECT_TRUE(Briefly(ann_->Lock("key", LongTtl(), {.wait = LongWait()})).ok());
}

TEST_P(DrainTest, MayBeRepeatedAndMayFollowAClose) {
  const OwnedCoordinator process = StartProcess();
  EXPECT_TRUE(process->Close().ok());
  EXPECT_TRUE(process->Drain(absl::InfiniteDuration()).ok());
  EXPECT_TRUE(process->Drain(absl::InfiniteDuration()).ok());
}

TEST_P(DrainTest, AScheduledRunFinishesAndIsTheLast) {
  const OwnedCoordinator process = StartProcess();
  std::future<absl::Status> drained;
  int runs = 0;
  const auto job = [&](absl::Time, const HeldLock& lock) {
    ++runs;
    drained = BeginDrain(*process);
    EXPECT_FALSE(lock.stop_token().stop_requested());
  };
  EXPECT_EQ(RunCron(*process, "job",
                    CronSchedule::Parse("@every 100ms").value(), job),
            absl::OkStatus());
  EXPECT_EQ(runs, 1);
  EXPECT_TRUE(drained.get().ok());
}

TEST_P(DrainTest, ATimeoutNamesTheLocksAndNoLaterEndFreesThem) {
  for (const bool shuts_down : {true, false}) {
    OwnedCoordinator process = StartProcess();
    std::optional<HeldLock> lock = process->Lock("slow", LongTtl()).value();
    const absl::Status drained = process->Drain(absl::ZeroDuration());
    EXPECT_TRUE(absl::IsDeadlineExceeded(drained)) << drained;
    EXPECT_THAT(std::string(drained.message()), testing::EndsWith(": slow"));
    EXPECT_EQ(AwaitLog(LogEvent::kDrainTimedOut), drained.message());
    AwaitStop(lock->stop_token());
    auto end = std::async(std::launch::async, [&] {
      if (shuts_down) process->Shutdown().IgnoreError();
      process.reset();
    });
    EXPECT_TRUE(StaysHeld("slow", kBriefly));
    lock.reset();
    end.get();
    EXPECT_TRUE(
        Briefly(ann_->Lock("slow", LongTtl(), {.wait = LongWait()})).ok());
  }
}

TEST_P(DrainTest, NamesAReleaseThatAnOutageLeavesUnconfirmed) {
  const OwnedCoordinator process = StartProcess();
  std::optional<HeldLock> lock = process->Lock("key", LongTtl()).value();
  auto drained = BeginDrain(*process);
  {
    const Silenced ann(*ann_), bob(*bob_), eve(*eve_);
    lock.reset();
    EXPECT_THAT(AwaitLog(LogEvent::kEndWaiting),
                testing::EndsWith("the release of key"));
  }
  EXPECT_TRUE(drained.get().ok());
}

INSTANTIATE_TEST_SUITE_P(MemberAndClient, DrainTest, testing::Bool());

}  // namespace
}  // namespace cachalot
