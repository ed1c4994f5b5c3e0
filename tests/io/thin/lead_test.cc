// Election::Lead(), of a member and of a client.

#include <atomic>
#include <functional>
#include <future>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/recipes/election.h"
#include "tests/io/testing/briefly.h"
#include "tests/io/thin/member_or_client.h"

namespace cachalot {
namespace {

class LeadTest : public MemberOrClient {
 protected:
  static constexpr char kKey[] = "election/scheduler";

  bool IsFree() {
    return Briefly(ann_->Lock(kKey, kTtl, {.wait = LongWait()})).ok();
  }
  // The work continues for `time` after its signal.
  void EndUnderLeader(
      const std::function<void(OwnedCoordinator&, std::stop_source&)>& end,
      absl::Duration time = kBriefly) {
    OwnedCoordinator process = StartProcess();
    Election election(process.get(), "scheduler", {.ttl = 2 * kTtl});
    std::stop_source shutdown;
    absl::Notification leads;
    const auto work = [&](const HeldLock&, const std::stop_token& stop) {
      leads.Notify();
      AwaitStop(stop);
      EXPECT_TRUE(StaysHeld(kKey, time));
      return absl::CancelledError("");
    };
    auto led = std::async(std::launch::async, [&] {
      return election.Lead(work, shutdown.get_token());
    });
    ASSERT_TRUE(leads.WaitForNotificationWithTimeout(LongWait()));
    end(process, shutdown);
    EXPECT_EQ(led.get(), absl::OkStatus());
    EXPECT_TRUE(IsFree());
  }
};

TEST_P(LeadTest, ResignsOnlyAfterTheWorkHoweverTheProcessEnds) {
  EndUnderLeader(
      [](OwnedCoordinator&, auto& shutdown) { shutdown.request_stop(); });
  EndUnderLeader([](OwnedCoordinator& own, auto&) {
    EXPECT_TRUE(own->Drain(LongWait()).ok());
  });
  EndUnderLeader(
      [](OwnedCoordinator& own, auto&) { EXPECT_TRUE(own->Shutdown().ok()); });
  EndUnderLeader(
      [](OwnedCoordinator& own, auto&) { EXPECT_TRUE(own->Close().ok()); });
  EndUnderLeader(
      [](OwnedCoordinator& own, auto&) { EXPECT_TRUE(own->Leave().ok()); });
  EndUnderLeader([](OwnedCoordinator& own, auto&) { own.reset(); });
}

TEST_P(LeadTest, StaysRenewedAfterTheTimeoutOfADrain) {
  const auto drain = [](OwnedCoordinator& own, auto&) {
    EXPECT_TRUE(absl::IsDeadlineExceeded(own->Drain(absl::ZeroDuration())));
  };
  EndUnderLeader(drain, 2 * kTtl + kBriefly);
}

TEST_P(LeadTest, ADrainEndsACampaign) {
  const OwnedCoordinator process = StartProcess();
  const HeldLock leader = ann_->Lock(kKey, LongTtl()).value();
  Election election(process.get(), "scheduler");
  const auto work = [](const HeldLock&, const std::stop_token&) {
    ADD_FAILURE();
  };
  auto led =
      std::async(std::launch::async, [&] { return election.Lead(work); });
  AwaitWaiters(kKey, 1);
  EXPECT_TRUE(process->Drain(LongWait()).ok());
  EXPECT_EQ(led.get(), absl::OkStatus());
  EXPECT_EQ(election.Lead(work), absl::OkStatus());
}

TEST_P(LeadTest, AnAcquireThatTheDrainRefusesIsNoErrorOfTheWork) {
  const OwnedCoordinator process = StartProcess();
  Election election(process.get(), "scheduler");
  const auto work = [&](const HeldLock&, const std::stop_token&) {
    process->DrainAsync(LongWait(), [](const absl::Status&) {});
    return std::async(std::launch::async,
                      [&] {
                        return absl::Status(
                            Briefly(process->Lock("step", LongTtl())).status());
                      })
        .get();
  };
  EXPECT_EQ(election.Lead(work), absl::OkStatus());
}

TEST_P(LeadTest, CampaignsAgainAfterARevocation) {
  const OwnedCoordinator process = StartProcess();
  Election election(process.get(), "scheduler");
  std::vector<FencingToken> tokens;
  const auto work = [&](const HeldLock& held, const std::stop_token& stop) {
    EXPECT_FALSE(stop.stop_requested());
    tokens.push_back(held.token());
    if (tokens.size() == 2) return absl::NotFoundError("its own end");
    EXPECT_TRUE(ann_->ForceRelease(kKey, "a test").ok());
    AwaitStop(stop);
    EXPECT_TRUE(StaysHeld(kKey, kBriefly));
    return absl::InternalError("a stale token");
  };
  EXPECT_EQ(election.Lead(work), absl::NotFoundError("its own end"));
  ASSERT_EQ(tokens.size(), 2u);
  EXPECT_LT(tokens[0], tokens[1]);
  EXPECT_THAT(AwaitLog(LogEvent::kLeadInterrupted),
              testing::HasSubstr("a stale token"));
  EXPECT_TRUE(IsFree());
}

TEST_P(LeadTest, ResignsIfTheWorkThrows) {
  const OwnedCoordinator process = StartProcess();
  Election election(process.get(), "scheduler");
  const auto work = [](const HeldLock&, const std::stop_token&) {
    throw std::runtime_error("");
  };
  EXPECT_THROW(election.Lead(work).IgnoreError(), std::runtime_error);
  EXPECT_TRUE(IsFree());
}

TEST_P(LeadTest, TheWorkMayProclaimButNotResign) {
  const OwnedCoordinator process = StartProcess();
  Election election(process.get(), "scheduler");
  const auto work = [&](const HeldLock&, const std::stop_token&) {
    EXPECT_TRUE(absl::IsFailedPrecondition(election.Resign()));
    EXPECT_TRUE(absl::IsFailedPrecondition(election.Campaign()));
    return election.Proclaim("here");
  };
  EXPECT_EQ(election.Lead(work), absl::OkStatus());
}

TEST_P(LeadTest, ReturnsAnErrorThatNoRetryCures) {
  const OwnedCoordinator process = StartProcess();
  Election election(process.get(), "scheduler", {.ttl = absl::Milliseconds(1)});
  EXPECT_TRUE(absl::IsInvalidArgument(
      election.Lead([](const HeldLock&, const std::stop_token&) {})));
}

// With a long lease, the validity of a member's lock ends with its session,
// which is still renewed after the revocation.
TEST_P(LeadTest, ReportsAnOverrunBeforeARevokedLockPassesOn) {
  const OwnedCoordinator process = StartProcess();
  std::stop_source shutdown;
  absl::Notification overruns;
  Election election(
      process.get(), "scheduler",
      {.ttl = LongTtl(), .on_overrun = [&] { overruns.Notify(); }});
  const auto work = [&](const HeldLock&, const std::stop_token&) {
    EXPECT_TRUE(ann_->ForceRelease(kKey, "a test").ok());
    EXPECT_TRUE(IsFree());
    EXPECT_TRUE(overruns.HasBeenNotified());
    shutdown.request_stop();
  };
  EXPECT_EQ(election.Lead(work, shutdown.get_token()), absl::OkStatus());
  EXPECT_THAT(AwaitLog(LogEvent::kLeadOverrun), testing::HasSubstr(kKey));
}

TEST_P(LeadTest, ABlockedLibraryThreadDelaysNeitherSignalNorOverrun) {
  const OwnedCoordinator process = StartProcess();
  std::stop_source shutdown;
  absl::Notification overruns;
  Election election(process.get(), "scheduler",
                    {.ttl = kTtl, .on_overrun = [&] { overruns.Notify(); }});
  const auto work = [&](const HeldLock&, const std::stop_token& stop) {
    const Silenced silenced(*process);
    AwaitStop(stop);
    EXPECT_TRUE(overruns.WaitForNotificationWithTimeout(LongWait()));
    shutdown.request_stop();
  };
  EXPECT_EQ(election.Lead(work, shutdown.get_token()), absl::OkStatus());
}

TEST_P(LeadTest, InAnOutageTheCallsOfTheWorkDoNotCauseAnOverrun) {
  const OwnedCoordinator process = StartProcess();
  std::stop_source shutdown;
  Election election(process.get(), "scheduler",
                    {.ttl = 2 * kTtl, .on_overrun = [] { ADD_FAILURE(); }});
  std::optional<Silenced> voters[3];
  const auto step = [&](HeldLock& lock) {
    voters[0].emplace(*ann_);
    voters[1].emplace(*bob_);
    voters[2].emplace(*eve_);
    // Together, the timeouts of these and of the release exceed the lease.
    for (int write = 0; write < 3; ++write)
      EXPECT_FALSE(lock.SetValue("unconfirmed").ok());
    EXPECT_TRUE(absl::IsUnavailable(process->Get("step").status()));
    shutdown.request_stop();
  };
  const auto work = [&](const HeldLock&, const std::stop_token&) {
    return process->RunUnderLock("step", {}, step);
  };
  EXPECT_EQ(election.Lead(work, shutdown.get_token()), absl::OkStatus());
}

TEST_P(LeadTest, CallsWaitWhileARevokedLeadershipRunsOut) {
  const OwnedCoordinator process = StartProcess();
  std::stop_source shutdown;
  absl::Notification overruns;
  Election election(
      process.get(), "scheduler",
      {.ttl = 2 * kTtl, .on_overrun = [&] { overruns.Notify(); }});
  const auto work = [&](const HeldLock&, const std::stop_token&) {
    shutdown.request_stop();
    HeldLock lock = process->Lock("request", LongTtl()).value();
    absl::Status status = ann_->ForceRelease(kKey, "a test").status();
    while (status.ok() &&
           !overruns.WaitForNotificationWithTimeout(absl::Milliseconds(20)))
      status = lock.SetValue("confirmed");
    EXPECT_EQ(status, absl::OkStatus());
  };
  EXPECT_EQ(election.Lead(work, shutdown.get_token()), absl::OkStatus());
}

INSTANTIATE_TEST_SUITE_P(MemberAndClient, LeadTest, testing::Bool());

}  // namespace
}  // namespace cachalot
