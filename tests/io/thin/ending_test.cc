// What the end of a member or a client does to the work under its locks.

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "engine/jobs/job_status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/recipes/cron.h"
#include "io/recipes/work_queue.h"
#include "tests/io/testing/briefly.h"
#include "tests/io/thin/member_or_client.h"

namespace cachalot {
namespace {

class EndingTest : public MemberOrClient {
 protected:
  // The function goes on for `time` after it was told to stop.
  void EndUnderWork(const std::function<void(OwnedCoordinator&)>& end,
                    absl::Duration time, const LockOptions& options = {}) {
    OwnedCoordinator process = StartProcess();
    absl::Notification works;
    auto worker = std::async(std::launch::async, [&, own = process.get()] {
      return own->RunUnderLock("key", kTtl, options,
                               [&](const std::stop_token& stop) {
                                 works.Notify();
                                 AwaitStop(stop);
                                 return StaysHeld("key", time);
                               });
    });
    ASSERT_TRUE(works.WaitForNotificationWithTimeout(LongWait()));
    end(process);
    EXPECT_TRUE(worker.get().value());
    EXPECT_TRUE(
        Briefly(ann_->Lock("key", LongTtl(), {.wait = LongWait()})).ok());
  }
};

void ShutDown(OwnedCoordinator& process) {
  EXPECT_TRUE(process->Shutdown().ok());
}

TEST_P(EndingTest, WorkKeepsItsLockBeyondItsLease) {
  EndUnderWork(ShutDown, kTtl + kBriefly);
}

TEST_P(EndingTest, EveryEndWaitsForWork) {
  EndUnderWork([](OwnedCoordinator& own) { EXPECT_TRUE(own->Leave().ok()); },
               kBriefly);
  EndUnderWork([](OwnedCoordinator& own) { EXPECT_TRUE(own->Close().ok()); },
               kBriefly);
  EndUnderWork(ShutDown, kBriefly, {.cache = true});
  EndUnderWork([](OwnedCoordinator& own) { own.reset(); }, kBriefly);
}

TEST_P(EndingTest, TheEndInterruptsTheWaitsOfWork) {
  const OwnedCoordinator process = StartProcess();
  const HeldLock other = ann_->Lock("other", LongTtl()).value();
  auto worker = std::async(std::launch::async, [&] {
    return process->RunUnderLock("key", {}, [&] {
      return Briefly(process->Lock("other", LongTtl())).status();
    });
  });
  AwaitWaiters("other", 1);
  EXPECT_TRUE(process->Shutdown().ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(worker.get()));
}

TEST_P(EndingTest, WorkThatEndsItsOwnProcessKeepsItsLock) {
  const OwnedCoordinator process = StartProcess();
  const auto end = [&](const std::string& key) {
    EXPECT_TRUE(process->Shutdown().ok());
    return StaysHeld(key, kBriefly);
  };
  absl::Notification works;
  auto other = std::async(std::launch::async, [&] {
    return process->RunUnderLock("other", {}, [&](const std::stop_token& stop) {
      works.Notify();
      AwaitStop(stop);
      return end("other");
    });
  });
  ASSERT_TRUE(works.WaitForNotificationWithTimeout(LongWait()));
  EXPECT_TRUE(
      process->RunUnderLock("key", {}, [&] { return end("key"); }).value());
  EXPECT_TRUE(other.get().value());
  EXPECT_TRUE(Briefly(ann_->Lock("key", LongTtl(), {.wait = LongWait()})).ok());
}

TEST_P(EndingTest, AScheduledRunKeepsItsLock) {
  const OwnedCoordinator process = StartProcess();
  absl::Notification runs;
  auto runner = std::async(std::launch::async, [&] {
    return RunCron(*process, "job", CronSchedule::Parse("@every 1s").value(),
                   [&](absl::Time, const HeldLock& lock) {
                     runs.Notify();
                     AwaitStop(lock.stop_token());
                     EXPECT_TRUE(StaysHeld(lock.key(), kBriefly));
                   });
  });
  ASSERT_TRUE(runs.WaitForNotificationWithTimeout(LongWait()));
  EXPECT_TRUE(process->Shutdown().ok());
  EXPECT_FALSE(runner.get().ok());
}

TEST_P(EndingTest, WorkKeepsALockThatItHasConverted) {
  const OwnedCoordinator process = StartProcess();
  absl::Notification works;
  auto worker = std::async(std::launch::async, [&] {
    return process->RunUnderLock("key", {}, [&](HeldLock& lock) {
      EXPECT_TRUE(process->Convert(lock, LongTtl(), {}).ok());
      works.Notify();
      AwaitStop(lock.stop_token());
      return StaysHeld("key", kBriefly);
    });
  });
  ASSERT_TRUE(works.WaitForNotificationWithTimeout(LongWait()));
  EXPECT_TRUE(process->Shutdown().ok());
  EXPECT_TRUE(worker.get().value());
}

TEST_P(EndingTest, WorkKeepsALockThatAHelperHasConvertedInAnotherHandle) {
  const OwnedCoordinator process = StartProcess();
  std::future<absl::Status> end;
  const auto work = [&](HeldLock& lock) {
    HeldLock moved = std::move(lock);
    std::async(std::launch::async, [&] {
      EXPECT_TRUE(process->Convert(moved, LongTtl(), {}).ok());
    }).get();
    end = std::async(std::launch::async, [&] { return process->Shutdown(); });
    AwaitStop(moved.stop_token());
    return StaysHeld("key", kBriefly);
  };
  EXPECT_TRUE(process->RunUnderLock("key", {}, work).value());
  EXPECT_TRUE(end.get().ok());
}

TEST_P(EndingTest, ALockThatTheLibraryRenewsStaysRenewedWhenConverted) {
  const OwnedCoordinator process = StartProcess();
  WorkQueue queue(process.get(), "queue");
  ASSERT_TRUE(queue.Put("item", "payload").ok());
  HeldLock item = queue.Claim(LongWait()).value();
  const auto work = [&](HeldLock& lock) {
    for (HeldLock* const each : {&item, &lock, &lock})
      EXPECT_TRUE(process->Convert(*each, kTtl, {}).ok());
    return StaysHeld("key", kTtl * 1.5) && StaysHeld(item.key(), kBriefly);
  };
  EXPECT_TRUE(process->RunUnderLock("key", {}, work).value());
}

TEST_P(EndingTest, AConversionKeepsTheBoundsOfTheRenewal) {
  const OwnedCoordinator process = StartProcess();
  const auto hang = [&](HeldLock& lock) {
    EXPECT_TRUE(process->Convert(lock, kTtl, {}).ok());
    EXPECT_FALSE(StaysHeld("key", LongWait()));
  };
  for (const LockOptions& bound :
       {LockOptions{.max_hold = kTtl}, LockOptions{.must_progress = true}})
    EXPECT_TRUE(
        absl::IsUnknown(process->RunUnderLock("key", kTtl, bound, hang)));
}

TEST_P(EndingTest, AConvertedLockStillKeepsItsValues) {
  const OwnedCoordinator process = StartProcess();
  HeldLock lock = process->Lock("key", LongTtl()).value();
  lock.KeepValues();
  ASSERT_TRUE(process->Convert(lock, LongTtl(), {}).ok());
  ASSERT_TRUE(lock.SetValue("kept").ok());
  ASSERT_TRUE(lock.Release().ok());
  EXPECT_EQ(ann_->Get("key").value().value, "kept");
}

TEST_P(EndingTest, TheLastRunKeepsItsResult) {
  const OwnedCoordinator process = StartProcess();
  const auto job = [&](const CronRun&) {
    EXPECT_TRUE(process->Close().ok());
    return absl::InternalError("");
  };
  EXPECT_TRUE(absl::IsFailedPrecondition(RunCronJob(
      *process, "job", CronSchedule::Parse("@every 100ms").value(), job)));
  const JobStatus status =
      JobStatus::Parse(ann_->Get("cron/job#status").value().value);
  ASSERT_NE(status.last(), nullptr);
  EXPECT_EQ(status.last()->exit_code, 1);
}

TEST_P(EndingTest, ARunThatWasToldToStopIsNotRetried) {
  const OwnedCoordinator process = StartProcess();
  std::future<absl::Status> closed;
  const auto job = [&](const CronRun& run) {
    closed = std::async(std::launch::async, [&] { return process->Close(); });
    AwaitStop(run.lock.stop_token());
    return absl::CancelledError("");
  };
  RunCronJob(*process, "job", CronSchedule::Parse("@every 100ms").value(), job,
             {.retries = 1})
      .IgnoreError();
  const JobStatus status =
      JobStatus::Parse(ann_->Get("cron/job#status").value().value);
  EXPECT_NE(status.last(), nullptr);
  EXPECT_FALSE(status.retry.has_value());
}

// As exit() does with a static coordinator.
TEST_P(EndingTest, AScheduledRunMayDestroyItsCoordinator) {
  OwnedCoordinator process = StartProcess();
  EXPECT_TRUE(absl::IsFailedPrecondition(
      RunCron(*process, "job", CronSchedule::Parse("@every 100ms").value(),
              [&](absl::Time, const HeldLock&) { process.reset(); })));
  EXPECT_EQ(process, nullptr);
}

TEST_P(EndingTest, TheDestructorCompletesAShutdownThatItsWorkHasBegun) {
  OwnedCoordinator process = StartProcess();
  const auto work = [&] {
    EXPECT_TRUE(process->Shutdown().ok());
    process.reset();
    EXPECT_TRUE(ann_->Get("key").value().holders.empty());
  };
  process->RunUnderLock("key", LongTtl(), {}, work).IgnoreError();
  EXPECT_EQ(process, nullptr);
}

TEST_P(EndingTest, AnIdleRunnerLeavesItsTicksToOthersWhileWorkEnds) {
  OwnedCoordinator process = StartProcess();
  auto runner = std::async(std::launch::async, [own = process.get()] {
    return RunCron(*own, "job", CronSchedule::Parse("@yearly").value(),
                   [](absl::Time, const HeldLock&) {});
  });
  ASSERT_TRUE(Eventually([&] {
    return !ann_->Get("cron/job#status").value_or(LockState()).value.empty();
  }));
  absl::Notification works;
  auto worker = std::async(std::launch::async, [&, own = process.get()] {
    return own->RunUnderLock("key", {}, [&] {
      works.Notify();
      return StaysHeld("cron/job", LongWait());
    });
  });
  ASSERT_TRUE(works.WaitForNotificationWithTimeout(LongWait()));
  process.reset();
  EXPECT_FALSE(worker.get().value());
  EXPECT_TRUE(absl::IsFailedPrecondition(runner.get()));
}

TEST_P(EndingTest, NoEndFreesALockUnderItsHandle) {
  const std::function<void(OwnedCoordinator&)> ends[] = {
      ShutDown, [](OwnedCoordinator& own) { EXPECT_TRUE(own->Close().ok()); },
      [](OwnedCoordinator& own) { EXPECT_TRUE(own->Leave().ok()); },
      [](OwnedCoordinator& own) { own.reset(); }};
  for (const auto& end : ends) {
    OwnedCoordinator process = StartProcess();
    std::optional<HeldLock> lock = process->Lock("key", LongTtl()).value();
    auto ended = std::async(std::launch::async, [&] { end(process); });
    AwaitStop(lock->stop_token());
    EXPECT_TRUE(StaysHeld("key", kBriefly));
    lock.reset();
    ended.get();
    EXPECT_TRUE(
        Briefly(ann_->Lock("key", LongTtl(), {.wait = LongWait()})).ok());
  }
}

TEST_P(EndingTest, TheDestructorFreesNoDetachedLock) {
  StartProcess()->Lock("key", LongTtl()).value().Detach();
  EXPECT_TRUE(StaysHeld("key", kBriefly));
}

TEST_P(EndingTest, WorkThatHasLostItsLockDoesNotSucceed) {
  const OwnedCoordinator process = StartProcess();
  const auto lose = [&](HeldLock& lock) {
    EXPECT_TRUE(ann_->ForceRelease(lock.key(), "a test").ok());
    AwaitStop(lock.stop_token());
  };
  const absl::Status plain = process->RunUnderLock("plain", {}, lose);
  EXPECT_TRUE(absl::IsUnknown(plain)) << plain;
  EXPECT_THAT(plain.ToString(), testing::HasSubstr("(revoked: a test)"));
  EXPECT_FALSE(process
                   ->RunUnderLock("value", {},
                                  [&](HeldLock& lock) {
                                    lose(lock);
                                    lock.Release().IgnoreError();
                                    return 7;
                                  })
                   .ok());
  EXPECT_EQ(process->RunUnderLock("error", {},
                                  [&](HeldLock& lock) {
                                    lose(lock);
                                    return absl::NotFoundError("its own");
                                  }),
            absl::NotFoundError("its own"));
  EXPECT_EQ(process->RunUnderLock(
                "early", {}, [](HeldLock& lock) { return lock.Release(); }),
            absl::OkStatus());
}

TEST_P(EndingTest, ACloseLogsTheLossAndTheLockThatItWaitsFor) {
  const OwnedCoordinator process = StartProcess();
  std::optional<HeldLock> lock = process->Lock("slow", LongTtl()).value();
  auto end = std::async(std::launch::async, [&] { return process->Close(); });
  EXPECT_THAT(AwaitLog(LogEvent::kEndWaiting), testing::EndsWith(" slow"));
  EXPECT_THAT(FindLog(LogEvent::kLockLost), testing::HasSubstr("slow"));
  lock.reset();
  EXPECT_TRUE(end.get().ok());
}

TEST_P(EndingTest, AShutdownLogsTheWorkThatItWaitsFor) {
  const OwnedCoordinator process = StartProcess();
  HeldLock plain = process->Lock("plain", LongTtl()).value();
  std::future<absl::Status> end;
  const auto work = [&] {
    end = std::async(std::launch::async, [&] { return process->Shutdown(); });
    return AwaitLog(LogEvent::kEndWaiting);
  };
  EXPECT_THAT(process->RunUnderLock("slow", {}, work).value(),
              testing::EndsWith("holders of slow"));
  plain.Release().IgnoreError();
  EXPECT_TRUE(end.get().ok());
}

INSTANTIATE_TEST_SUITE_P(MemberAndClient, EndingTest, testing::Bool());

}  // namespace
}  // namespace cachalot
