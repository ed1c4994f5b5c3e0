#include "engine/jobs/scheduler.h"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/jobs/job_rig.h"

namespace cachalot {
namespace {

class SchedulerTest : public testing::Test, protected JobRig {
 protected:
  using enum EndProcesses::Cause;

  static JobOptions Job(const JobPolicy& policy = {},
                        const std::string& schedule = "@every 1m",
                        const std::string& name = "job") {
    return {name, CronSchedule::Parse(schedule).value(), policy};
  }
  Host& Add(const JobPolicy& policy = {},
            const std::string& schedule = "@every 1m") {
    return AddHost({Job(policy, schedule)});
  }
  template <typename Body>
  void Fail(const std::string& key, Fault failure) {
    fault = [=](const Request& request) -> std::optional<Fault> {
      const auto* const body = std::get_if<Body>(&request);
      if (body == nullptr || body->key != key) return std::nullopt;
      return failure;
    };
  }
  template <typename Body>
  std::vector<absl::Duration> TimesOf() const {
    std::vector<absl::Duration> times;
    for (const auto& [time, request] : requests) {
      if (std::holds_alternative<Body>(request)) times.push_back(time);
    }
    return times;
  }
  void Trigger(int64_t second) {
    ChangeStatus([second](JobStatus& status) {
      status.triggered_at = AtSecond(second);
    });
  }
  void Stop(Host& host, absl::Duration drain = absl::ZeroDuration()) {
    host.scheduler.Stop(TimeAt(host), drain);
    RunUntil(0);
  }
  // "TICK/ATTEMPT HOST" of each run.
  std::vector<std::string> Attempts() const {
    std::vector<std::string> attempts;
    attempts.reserve(runs.size());
    for (const JobRig::Run& run : runs) {
      attempts.push_back(
          absl::StrCat(absl::ToInt64Seconds(run.order.tick - AtSecond(0)), "/",
                       run.order.attempt, " ", run.host->name));
    }
    return attempts;
  }
  // "FIRST/ATTEMPT xCOUNT REASON" of each stored drop.
  std::vector<std::string> Drops() {
    std::vector<std::string> drops;
    for (const JobDrop& drop : Status().drops) {
      drops.push_back(
          absl::StrCat(absl::ToInt64Seconds(drop.first - AtSecond(0)), "/",
                       drop.attempt, " x", drop.count, " ", drop.reason));
    }
    return drops;
  }
  // Calls `act` once, when a host is about to write the value of `key`.
  void AtWriteOf(const std::string& key, const std::function<void()>& act) {
    fault = [key, act, is_done = false](const Request& request) mutable {
      const auto* const write = std::get_if<SetValueRequest>(&request);
      if (write != nullptr && write->key == key &&
          !std::exchange(is_done, true))
        act();
      return std::nullopt;
    };
  }
  static auto Are(const auto&... items) {
    return testing::ElementsAre(items...);
  }
  static auto Says(const char* words) {
    return testing::ElementsAre(testing::HasSubstr(words));
  }
};

// --- Ticks and the status ----------------------------------------------------

TEST_F(SchedulerTest, AnIdleJobWritesOnceAndRenewsWithAllOthers) {
  Add();
  RunUntil(2.2);
  AddHost({Job({}, "@every 1m", "other")});
  RunUntil(50);
  EXPECT_EQ(Status().schedule, "@every 1m");
  EXPECT_EQ(Status().next_tick, AtSecond(60));
  EXPECT_EQ(Status().last(), nullptr);
  EXPECT_EQ(TimesOf<SetValueRequest>().size(), 4U);
  EXPECT_LE(TimesOf<GetRequest>().size(), 8U);
  const std::vector<absl::Duration> renewals = TimesOf<RenewRequest>();
  EXPECT_EQ(renewals.size(), 32U);
  EXPECT_EQ(std::set(renewals.begin(), renewals.end()).size(), 16U);
}

TEST_F(SchedulerTest, ARunningJobRenewsTwiceASecond) {
  exit_code.reset();
  Add();
  RunUntil(60);
  requests.clear();
  RunUntil(70);
  EXPECT_EQ(TimesOf<RenewRequest>().size(), 20U);
}

TEST_F(SchedulerTest, ASuccessorContinuesTheCountsAndTheHistory) {
  Host& first = Add();
  Add();
  RunUntil(70);
  Stop(first);
  EXPECT_TRUE(first.scheduler.has_ended());
  exit_code.reset();
  RunUntil(122);
  EXPECT_EQ(Status().current.value().host, "host2");
  EndRun(runs.back(), 3);
  RunUntil(123);
  const JobStatus status = Status();
  ASSERT_EQ(status.history.size(), 2U);
  EXPECT_EQ(status.history[0], (JobRun{.tick = AtSecond(120),
                                       .start = AtSecond(120),
                                       .host = "host2",
                                       .exit_code = 3,
                                       .duration = absl::Seconds(2)}));
  EXPECT_EQ(status.history[1].host, "host1");
  EXPECT_EQ(status.last_success, AtSecond(60));
  EXPECT_EQ(std::pair(status.runs, status.failures), std::pair(2UL, 1UL));
}

TEST_F(SchedulerTest, ARunThatNobodySawEndIsInterruptedAndNotRetried) {
  Value("cron/job#status") =
      JobStatus{.current = JobRun{.start = AtSecond(0)}}.ToString();
  Add({.retries = 1});
  RunUntil(50);
  EXPECT_EQ(Status().history.at(0).exit_code, JobRun::kInterrupted);
  EXPECT_TRUE(runs.empty());
}

TEST_F(SchedulerTest, TicksRunWithoutTheStatusWhichCatchesUpLater) {
  Fail<AcquireRequest>("cron/job#status", {});
  Add({}, "@every 3s");
  RunUntil(10);
  EXPECT_THAT(Ticks(), Are(3, 6, 9));
  EXPECT_EQ(runs[0].start, absl::Seconds(4));
  EXPECT_EQ(runs[1].start, absl::Milliseconds(6050));
  fault = nullptr;
  RunUntil(11);
  EXPECT_EQ(Status().runs, 3U);
}

TEST_F(SchedulerTest, ADeniedStatusIsReportedOnceAndDelaysNoTick) {
  Fail<AcquireRequest>("cron/job#status", {Outcome::kInvalid});
  const Host& host = Add();
  RunUntil(120);
  EXPECT_THAT(Ticks(), Are(60, 120));
  EXPECT_THAT(host.messages, Says("cannot show"));
  fault = nullptr;
  RunUntil(170);
  EXPECT_EQ(Status().runs, 2U);
}

TEST_F(SchedulerTest, ATickWaitsForItsRecord) {
  Add();
  RunUntil(50);
  Fail<SetValueRequest>("cron/job", {Outcome::kUnknown, /*takes_effect=*/true});
  RunUntil(65);
  EXPECT_TRUE(runs.empty());
  fault = nullptr;
  RunUntil(66);
  EXPECT_THAT(Ticks(), Are(60));
}

TEST_F(SchedulerTest, ARunnerThatCannotRecordGivesUpTheLock) {
  const Host& first = Add();
  Add();
  RunUntil(50);
  Fail<SetValueRequest>("cron/job", {});
  RunUntil(74);
  EXPECT_EQ(HolderOf("cron/job"), "host1");
  RunUntil(75);
  EXPECT_THAT(first.messages, Says("no tick can be recorded: a fault"));
  fault = nullptr;
  RunUntil(76);
  EXPECT_THAT(Attempts(), Are("60/1 host2"));
}

TEST_F(SchedulerTest, ARunnerThatCannotStartARunGivesUpTheLock) {
  exit_code.reset();
  Host& first = Add();
  Add();
  RunUntil(60);
  first.scheduler.OnRunEnded(TimeAt(first), "job", 126, RunEnd::kNotStarted);
  first.scheduler.OnLockUnused(TimeAt(first), "job");
  RunUntil(61);
  EXPECT_EQ(HolderOf("cron/job"), "host2");
}

TEST_F(SchedulerTest, AFormerRunnerDoesNotOverwriteItsSuccessor) {
  exit_code.reset();
  Add();
  RunUntil(60);
  const JobStatus successor = {.token = FencingToken(99), .host = "other"};
  Value("cron/job#status") = successor.ToString();
  EndRun(runs.back(), 0);
  RunUntil(70);
  EXPECT_EQ(Status(), successor);
}

TEST_F(SchedulerTest, AnErasedStatusIsWrittenAgain) {
  Add();
  RunUntil(70);
  ChangeStatus([](JobStatus& status) { status = {}; });
  RunUntil(71);
  EXPECT_EQ(Status().runs, 1U);
}

TEST_F(SchedulerTest, AStandbyWarnsOnceOfAnotherSchedule) {
  Add({}, "@hourly");
  const Host& alike = Add({}, "0 * * * *");
  const Host& other = Add({}, "@daily");
  RunUntil(200);
  EXPECT_TRUE(alike.messages.empty());
  EXPECT_THAT(other.messages, Says("another schedule"));
}

TEST_F(SchedulerTest, ARefusedLockIsReportedOnceAndAskedForAgain) {
  Fail<AcquireRequest>("cron/job", {Outcome::kInvalid});
  const Host& host = Add();
  RunUntil(100);
  EXPECT_THAT(host.messages, Says("cannot acquire cron/job"));
  EXPECT_EQ(TimesOf<AcquireRequest>().size(), 2U);
  fault = nullptr;
  RunUntil(130);
  EXPECT_EQ(HolderOf("cron/job"), "host1");
}

// --- Orders ------------------------------------------------------------------

TEST_F(SchedulerTest, ATriggerRunsOnceAndMovesNoTick) {
  Add();
  RunUntil(30);
  Trigger(30);
  RunUntil(70);
  EXPECT_THAT(Ticks(), Are(30, 60));
  EXPECT_TRUE(Status().history.at(1).is_triggered);
}

TEST_F(SchedulerTest, ATriggerRunsOnlyWhenItIsKnownToBeCleared) {
  Add({}, "@daily");
  size_t count = 0;
  for (const bool takes_effect : {false, true}) {
    const double second = takes_effect ? 20 : 10;
    RunUntil(second);
    Fail<SetValueRequest>("cron/job#status", {Outcome::kUnknown, takes_effect});
    Trigger(static_cast<int64_t>(second));
    RunUntil(second + 3);
    EXPECT_EQ(runs.size(), count);
    fault = nullptr;
    RunUntil(second + 9);
    EXPECT_EQ(runs.size(), ++count);
  }
}

TEST_F(SchedulerTest, OrdersArePolledWhileTheWatchIsRefused) {
  Fail<WatchRequest>("cron/job#status", {Outcome::kInvalid});
  Add();
  RunUntil(30.5);
  Trigger(30);
  RunUntil(50);
  EXPECT_THAT(Ticks(), Are(31));
  EXPECT_EQ(TimesOf<WatchRequest>().size(), 1U);
}

TEST_F(SchedulerTest, ARetiredJobRunsNothingAndMakesUpForNothing) {
  Value("cron/job#status") =
      JobStatus{.triggered_at = AtSecond(0), .retired_at = AtSecond(0)}
          .ToString();
  const Host& host = Add({.missed = MissedTicks::kRunAll});
  RunUntil(130);
  EXPECT_THAT(host.messages, Says("retired"));
  EXPECT_THAT(Drops(), Are("60/1 x2 retired"));
  ChangeStatus([](JobStatus& status) { status = {}; });
  RunUntil(190);
  EXPECT_THAT(Ticks(), Are(180));
}

TEST_F(SchedulerTest, TicksCountFromAResumeThatNoRunnerHasSeen) {
  Stop(Add());
  ChangeStatus([](JobStatus& status) {
    status.Retire(AtSecond(2));
    status.Resume(AtSecond(130));
  });
  RunUntil(190);
  Add({.missed = MissedTicks::kRunAll});
  EXPECT_THAT(Ticks(), Are(180));
}

TEST_F(SchedulerTest, AResumeFromAClockThatIsFarAheadStopsNoTick) {
  Value("cron/job#status") = JobStatus{.resumed_at = AtSecond(7200)}.ToString();
  Add();
  RunUntil(70);
  EXPECT_THAT(Ticks(), Are(60));
}

// --- Retries -----------------------------------------------------------------

TEST_F(SchedulerTest, AFailedRunIsRetriedAfterItsDelayOnAnotherHost) {
  exit_code = 1;
  Add({.retries = 2});
  Add({.retries = 2});
  RunUntil(65);
  EXPECT_EQ(Status().retry.value().due, AtSecond(70));
  RunUntil(110);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "60/2 host2", "60/3 host1"));
  EXPECT_EQ(runs[1].start, absl::Seconds(70));
  EXPECT_FALSE(Status().retry.has_value());
}

TEST_F(SchedulerTest,
       ARetryStaysWithoutAStandbyThatMovesJobsAndEndsWithASuccess) {
  exit_code = 1;
  Add({.retries = 5});
  Add();
  RunUntil(65);
  exit_code = 0;
  RunUntil(110);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "60/2 host1"));
}

TEST_F(SchedulerTest, ALaterTickReplacesARetry) {
  exit_code = 1;
  Add({.retries = 1, .retry_delay = absl::Seconds(90)});
  RunUntil(170);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "120/1 host1"));
  EXPECT_THAT(Drops(), Are("60/2 x1 replaced"));
}

TEST_F(SchedulerTest, TicksWaitForRetriesIfEachMatters) {
  exit_code = 1;
  const JobPolicy policy = {.missed = MissedTicks::kRunAll,
                            .retries = 1,
                            .retry_delay = absl::Seconds(90)};
  Add(policy);
  Add(policy);
  RunUntil(170);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "60/2 host2", "120/1 host1"));
}

TEST_F(SchedulerTest, ARetryOutlivesItsRunnerButNotARestore) {
  exit_code = 1;
  for (const double second : {60, 120}) {
    Host& first = Add({.retries = 1});
    RunUntil(second + 1);
    Stop(first);
    if (second == 120)
      Value("cron/job") = absl::FormatTime(AtSecond(121), absl::UTCTimeZone());
    Host& successor = Add({.retries = 1});
    RunUntil(second + 50);
    Stop(successor);
  }
  EXPECT_THAT(Attempts(), Are("60/1 host1", "60/2 host2", "120/1 host3"));
}

TEST_F(SchedulerTest, ARevokedRunKeepsItsLockUntilItEndsAndIsNotRetried) {
  exit_code.reset();
  Add({.retries = 1});
  Add({.retries = 1});
  RunUntil(61);
  Revoke("cron/job");
  RunUntil(64);
  EXPECT_EQ(HolderOf("cron/job"), "host1");
  EndRun(runs.back(), 143);
  RunUntil(110);
  EXPECT_EQ(HolderOf("cron/job"), "host2");
  EXPECT_EQ(runs.size(), 1U);
  EXPECT_EQ(Status().history.at(0).exit_code, 143);
}

TEST_F(SchedulerTest, LeftoversEndBeforeTheJobMoves) {
  exit_code.reset();
  Host& first = Add({.retries = 1});
  Add({.retries = 1});
  RunUntil(60);
  EndRun(runs.back(), 1, /*leaves_processes=*/true);
  RunUntil(75);
  EXPECT_THAT(first.ends, Are(kHandOver));
  EXPECT_EQ(HolderOf("cron/job"), "host1");
  first.scheduler.OnLockUnused(TimeAt(first), "job");
  RunUntil(76);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "60/2 host2"));
}

// --- Limits, drains and reloads ----------------------------------------------

TEST_F(SchedulerTest, ATimeLimitEndsARunAsAFailure) {
  exit_code.reset();
  const Host& host = Add({.retries = 1, .time_limit = absl::Seconds(5)});
  RunUntil(64.9);
  EXPECT_TRUE(host.ends.empty());
  RunUntil(66);
  EXPECT_THAT(host.ends, Are(kTimeLimit));
  EndRun(runs.back(), 143);
  RunUntil(77);
  EXPECT_EQ(Status().history.at(0).exit_code, JobRun::kTimedOut);
  EXPECT_EQ(Status().current.value().attempt, 2U);
}

TEST_F(SchedulerTest, ASuccessThatIsReportedAfterTheTimeLimitIsNotRetried) {
  exit_code.reset();
  Add({.retries = 1, .time_limit = absl::Seconds(5)});
  RunUntil(66);
  EndRun(runs.back(), 0);
  RunUntil(77);
  EXPECT_EQ(Status().history.at(0).exit_code, 0);
  EXPECT_EQ(runs.size(), 1U);
}

TEST_F(SchedulerTest, ADrainLetsTheRunFinishAndStartsNoOther) {
  exit_code.reset();
  Host& host = Add({}, "@every 10s");
  RunUntil(11);
  Stop(host, absl::Minutes(1));
  RunUntil(50);
  EXPECT_FALSE(host.scheduler.has_ended());
  EndRun(runs.back(), 0);
  RunUntil(50);
  EXPECT_TRUE(host.scheduler.has_ended());
  EXPECT_THAT(host.ends, Are(kExit));
  EXPECT_THAT(Ticks(), Are(10));
  EXPECT_EQ(Status().last_success, AtSecond(10));
  EXPECT_EQ(HolderOf("cron/job"), "");
}

TEST_F(SchedulerTest, ARunEndsWithItsDrain) {
  exit_code.reset();
  Host& host = Add();
  RunUntil(61);
  Stop(host, absl::Seconds(5));
  RunUntil(65.9);
  EXPECT_TRUE(host.ends.empty());
  RunUntil(70);
  EXPECT_THAT(host.ends, Are(kShutdown));
}

TEST_F(SchedulerTest, AGrantThatCrossesAStopIsReleased) {
  Host& first = Add();
  Host& second = Add();
  first.scheduler.Stop(TimeAt(first), absl::ZeroDuration());
  fault = [&](const Request& request) {
    if (std::holds_alternative<ReleaseRequest>(request))
      second.scheduler.Stop(TimeAt(second), absl::ZeroDuration());
    return std::nullopt;
  };
  RunUntil(2);
  EXPECT_EQ(HolderOf("cron/job"), "");
}

TEST_F(SchedulerTest, AReloadEndsNoRunAndStartsNoneBesideIt) {
  exit_code.reset();
  Host& host = Add();
  RunUntil(61);
  host.scheduler.Configure(TimeAt(host), {});
  RunUntil(62);
  host.scheduler.Configure(TimeAt(host), {Job({}, "@every 5s")});
  RunUntil(82);
  EXPECT_TRUE(host.ends.empty());
  EndRun(runs.back(), 0);
  RunUntil(86);
  EXPECT_THAT(Ticks(), Are(60, 80));
  host.scheduler.Configure(TimeAt(host), {});
  EndRun(runs.back(), 0);
  RunUntil(100);
  EXPECT_FALSE(host.scheduler.has_job("job"));
  EXPECT_EQ(HolderOf("cron/job"), "");
}

TEST_F(SchedulerTest, ARunThatItsRunnerInterruptsIsNotRetried) {
  exit_code.reset();
  Host& host = Add({.retries = 1});
  RunUntil(61);
  host.scheduler.OnRunEnded(TimeAt(host), "job", 143, RunEnd::kInterrupted);
  RunUntil(121);
  Stop(host);
  EndRun(runs.back(), 143);
  Add({.retries = 1});
  RunUntil(170);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "120/1 host1"));
}

TEST_F(SchedulerTest, ANewTimeLimitAppliesFromTheNextRun) {
  exit_code.reset();
  Host& host = Add();
  RunUntil(70);
  host.scheduler.Configure(TimeAt(host),
                           {Job({.time_limit = absl::Seconds(5)})});
  RunUntil(100);
  EXPECT_TRUE(host.ends.empty());
  EndRun(runs.back(), 0);
  RunUntil(126);
  EXPECT_THAT(host.ends, Are(kTimeLimit));
}

TEST_F(SchedulerTest, ARollingEditRunsEachSharedTickOnce) {
  for (const char* const schedule : {"@every 20s", "@every 20s", "@every 10s"})
    Add({.spreads_over_hosts = true}, schedule);
  RunUntil(600);
  for (int64_t tick = 20; tick <= 600; tick += 20)
    EXPECT_THAT(Ticks(), testing::Contains(tick).Times(1));
}

TEST_F(SchedulerTest, OnlySharedTicksFromBeforeAnEditAreMadeUpFor) {
  Stop(Add({}, "@every 20s"));
  RunUntil(155);
  Add({.missed = MissedTicks::kRunAll}, "@every 30s");
  RunUntil(180);
  EXPECT_THAT(Ticks(), Are(60, 120, 180));
  EXPECT_THAT(Drops(),
              Are("140/1 x1 changed", "80/1 x2 changed", "20/1 x2 changed"));
}

TEST_F(SchedulerTest, AStandbyRunsTheFirstTickAfterItsReload) {
  exit_code.reset();
  Host& first = Add();
  Host& second = Add();
  RunUntil(70);
  second.scheduler.Configure(TimeAt(second), {Job({}, "@every 100s")});
  first.scheduler.Stop(TimeAt(first), absl::InfiniteDuration());
  RunUntil(110);
  EndRun(runs.back(), 0);
  RunUntil(119);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "100/1 host2"));
}

TEST_F(SchedulerTest, AStandbyWithAStaleScheduleMakesUpForNothing) {
  Host& first = Add();
  RunUntil(2);
  Add({}, "@every 100s");
  RunUntil(110);
  Stop(first);
  RunUntil(119);
  EXPECT_THAT(Attempts(), Are("60/1 host1"));
}

TEST_F(SchedulerTest, AJobThatIsPutBackRunsBesideItsLeftovers) {
  exit_code.reset();
  Host& host = Add();
  RunUntil(60);
  EndRun(runs.back(), 0, /*leaves_processes=*/true);
  host.scheduler.Configure(TimeAt(host), {});
  RunUntil(70);
  host.scheduler.Configure(TimeAt(host), {Job({})});
  RunUntil(120);
  EXPECT_THAT(Ticks(), Are(60, 120));
}

TEST_F(SchedulerTest, AnEditOfTheZoneKeepsASharedTick) {
  Stop(AddHost(
      {{"job",
        CronSchedule::Parse("* * * * *", absl::FixedTimeZone(3600)).value()}}));
  RunUntil(61);
  Add({}, "* * * * *");
  EXPECT_THAT(Ticks(), Are(60));
}

TEST_F(SchedulerTest, AnEditOfZoneSpreadAndScheduleAccountsForEachTick) {
  const absl::TimeZone zone = absl::FixedTimeZone(1800);
  Stop(AddHost({{"job",
                 CronSchedule::Parse("31-33 * * * *", zone).value(),
                 {.spread = absl::Seconds(20)}}}));
  RunUntil(250);
  Add({}, "3-4 * * * *");
  EXPECT_THAT(Ticks(), Are(180));
  EXPECT_EQ(Status().dropped, 2U);
}

TEST_F(SchedulerTest, ASharedTickSurvivesAReloadAndThenAChangeOfRunner) {
  const JobPolicy policy = {.spread = absl::Hours(1)};
  Host& host = Add(policy, "@hourly");
  RunUntil(3601);
  host.scheduler.Configure(TimeAt(host), {Job(policy, "0,30 * * * *")});
  RunUntil(3602);
  Stop(host);
  Add(policy, "0,30 * * * *");
  RunUntil(3620 + absl::ToDoubleSeconds(Job(policy).delay()));
  EXPECT_THAT(Attempts(), Are("3600/1 host2"));
}

TEST_F(SchedulerTest, TheDueTickOfAnUnknownScheduleIsReported) {
  const absl::TimeZone zone = absl::FixedTimeZone(1800);
  Stop(AddHost({{"job", CronSchedule::Parse("* * * * *", zone).value()}}));
  // As after a runner of 0.11.0, which keeps the lines of its predecessor.
  Value("cron/job#status").insert(0, "token: 99\n");
  RunUntil(61);
  Add({}, "@daily");
  EXPECT_THAT(Drops(), Are("60/1 x1 changed"));
}

TEST_F(SchedulerTest, AnEditKeepsADelayedTickAndARetry) {
  exit_code = 1;
  const JobPolicy policy = {.retries = 1, .spread = absl::Hours(1)};
  Host& host = Add(policy, "@hourly");
  RunUntil(3601);
  host.scheduler.Configure(TimeAt(host), {Job(policy, "0,30 * * * *")});
  RunUntil(3620 + absl::ToDoubleSeconds(Job(policy).delay()));
  EXPECT_THAT(Attempts(), Are("3600/1 host1", "3600/2 host1"));
}

// --- Traces ------------------------------------------------------------------

TEST_F(SchedulerTest, TicksDuringARunAreDroppedWithTheirReason) {
  exit_code.reset();
  const Host& host = Add({}, "* * * * *");
  RunUntil(250);
  EXPECT_THAT(Drops(), Are("120/1 x2 overlap"));
  EndRun(runs.back(), 0);
  RunUntil(251);
  EXPECT_THAT(Drops(), Are("120/1 x2 overlap"));
  using testing::HasSubstr;
  EXPECT_THAT(host.traces,
              Are(HasSubstr("started on host1"), HasSubstr("had not ended"),
                  HasSubstr("had not ended"),
                  HasSubstr("succeeded after 3m10s"), HasSubstr("started")));
}

TEST_F(SchedulerTest, AHungRunStaysOverdueAndItsDropsAreCountedOnce) {
  exit_code.reset();
  Host& host = Add();
  Add();
  RunUntil(310);
  host.scheduler.Configure(TimeAt(host), {Job()});
  RunUntil(311);
  EXPECT_EQ(Status().next_tick, AtSecond(120));
  Revoke("cron/job");
  EndRun(runs.back(), 143);
  RunUntil(312);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "300/1 host2"));
  EXPECT_THAT(Drops(), Are("120/1 x3 overlap"));
}

TEST_F(SchedulerTest, ThePolicyDecidesWhichTicksOfARunAreDropped) {
  exit_code.reset();
  Host& host = Add({.missed = MissedTicks::kRunAll}, "@every 10m");
  RunUntil(1810);
  EXPECT_THAT(Drops(), Are());
  host.scheduler.Configure(TimeAt(host),
                           {Job({.missed = MissedTicks::kSkip}, "@every 10m")});
  RunUntil(1859);
  EXPECT_THAT(Drops(), Are("1200/1 x1 overlap"));
  RunUntil(1860);
  EXPECT_THAT(Drops(), Are("1200/1 x2 overlap"));
}

TEST_F(SchedulerTest, AnEditDuringADelayedRunDoesNotDropItsTick) {
  exit_code.reset();
  const JobPolicy policy = {.spread = absl::Hours(1)};
  Host& host = Add(policy, "@hourly");
  RunUntil(3601);
  host.scheduler.Configure(TimeAt(host), {Job(policy, "@every 30m")});
  RunUntil(3620 + absl::ToDoubleSeconds(Job(policy).delay()));
  EXPECT_THAT(Ticks(), Are(3600));
  EXPECT_THAT(Drops(), testing::Not(testing::Contains("3600/1 x1 changed")));
}

TEST_F(SchedulerTest, ANewJobReportsEachTickOfAnOutage) {
  Fail<AcquireRequest>("cron/job", {});
  const Host& host = Add();
  RunUntil(190);
  fault = nullptr;
  RunUntil(239);
  EXPECT_THAT(Drops(), Are("60/1 x3 missed"));
  EXPECT_THAT(host.traces, Says("and 2 more"));
}

TEST_F(SchedulerTest, AClockThatIsSetBeforeTheFirstRecordInventsNoTicks) {
  Fail<AcquireRequest>("cron/job", {});
  Host& host = Add();
  host.clock_error = absl::Hours(24 * 365);
  RunUntil(70);
  fault = nullptr;
  RunUntil(110);
  EXPECT_EQ(Status().dropped, 1U);
}

TEST_F(SchedulerTest, ALostRecordMakesNoEarlierRunADrop) {
  Add();
  RunUntil(130);
  Fail<AcquireRequest>("cron/job", {});
  Revoke("cron/job");
  RunUntil(190);
  Value("cron/job").clear();
  fault = nullptr;
  RunUntil(200);
  EXPECT_THAT(Drops(), Are("180/1 x1 unreported"));
}

TEST_F(SchedulerTest, AJobThatAReloadAddsBeginsWithItsNextTick) {
  exit_code = 1;
  const JobOptions job = Job({.missed = MissedTicks::kRunAll, .retries = 1});
  Host& host = AddHost({job});
  RunUntil(61);
  host.scheduler.Configure(TimeAt(host), {});
  RunUntil(190);
  host.scheduler.Configure(TimeAt(host), {job});
  RunUntil(191);
  // A process that is started afterwards makes up for nothing either.
  Stop(host);
  AddHost({job});
  RunUntil(240);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "240/1 host2"));
  EXPECT_THAT(Drops(), Are("60/2 x1 disabled", "120/1 x2 disabled"));
}

TEST_F(SchedulerTest, AJobThatIsPutBackDuringItsRunBeginsWithItsNextTick) {
  exit_code.reset();
  Host& host = Add();
  RunUntil(61);
  host.scheduler.Configure(TimeAt(host), {});
  RunUntil(130);
  host.scheduler.Configure(TimeAt(host), {Job()});
  EndRun(runs.back(), 0);
  RunUntil(180);
  EXPECT_THAT(Ticks(), Are(60, 180));
  EXPECT_THAT(Drops(), Are("120/1 x1 disabled"));
}

TEST_F(SchedulerTest, AStandbyThatAReloadAddsRunsTheTicksOfItsRunner) {
  exit_code.reset();
  const JobOptions job = Job({.missed = MissedTicks::kRunAll});
  Host& first = AddHost({job});
  Host& second = AddHost({});
  RunUntil(130);
  second.scheduler.Configure(TimeAt(second), {job});
  RunUntil(140);
  Stop(first, absl::Minutes(1));
  EndRun(runs.back(), 0);
  RunUntil(141);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "120/1 host2"));
}

TEST_F(SchedulerTest, TheReportsOfAnOlderRunnerCountWithoutItsLedgerLine) {
  Host& host = Add();
  RunUntil(70);
  Stop(host);
  // A runner of 0.12.0 has run two ticks, and has kept the unknown line.
  Value("cron/job") =
      TickPlan(Job().schedule, MissedTicks::kRunOnce, "").Record(AtSecond(180));
  Value("cron/job#status")
      .insert(0,
              absl::StrCat("token: 99\nnext-tick: ",
                           absl::FormatTime(AtSecond(240), absl::UTCTimeZone()),
                           "\n"));
  RunUntil(190);
  Add();
  EXPECT_EQ(Status().host, "host2");
  EXPECT_THAT(Drops(), Are());
}

TEST_F(SchedulerTest, TicksOfAnOutageAfterALongRunAreNoOverlap) {
  exit_code.reset();
  Host& host = Add();
  RunUntil(130);
  Stop(host, absl::Minutes(1));
  EndRun(runs.back(), 0);
  RunUntil(310);
  Add();
  EXPECT_THAT(Drops(), Are("180/1 x2 missed", "120/1 x1 overlap"));
}

TEST_F(SchedulerTest, ARemovedJobLogsItsDueTicksAndItsRetry) {
  exit_code.reset();
  Host& host = Add({.retries = 1});
  RunUntil(70);
  host.scheduler.Configure(TimeAt(host), {});
  RunUntil(250);
  EndRun(runs.back(), 1);
  RunUntil(251);
  using testing::ContainsRegex;
  EXPECT_THAT(host.traces, Are(ContainsRegex("started"),
                               ContainsRegex("retry 1 .* did not start"),
                               ContainsRegex("with 2 more. did not start")));
}

TEST_F(SchedulerTest, SkippedTicksAreCountedOnce) {
  for (const double second : {1, 7300, 7400}) {
    RunUntil(second);
    Stop(Add({.missed = MissedTicks::kSkip}, "@hourly"));
  }
  EXPECT_THAT(Drops(), Are("3600/1 x2 missed"));
  EXPECT_EQ(Status().dropped, 2U);
}

TEST_F(SchedulerTest, ATickThatIsRecordedDuringAStopIsReported) {
  Host& host = Add();
  Add();
  AtWriteOf("cron/job",
            [&] { host.scheduler.Stop(TimeAt(host), absl::ZeroDuration()); });
  RunUntil(70);
  EXPECT_THAT(Drops(), Are("60/1 x1 stopped"));
}

TEST_F(SchedulerTest, ARetryThatIsClaimedDuringAStopGoesToTheSuccessor) {
  exit_code = 1;
  Host& host = Add({.retries = 1});
  RunUntil(65);
  AtWriteOf("cron/job#status",
            [&] { host.scheduler.Stop(TimeAt(host), absl::ZeroDuration()); });
  RunUntil(75);
  Add({.retries = 1});
  EXPECT_THAT(Attempts(), Are("60/1 host1", "60/2 host2"));
}

TEST_F(SchedulerTest, ASuccessorReportsATickThatWasOnlyRecorded) {
  Add();
  Add();
  Fail<SetValueRequest>("cron/job", {Outcome::kUnknown, /*takes_effect=*/true});
  RunUntil(80);
  EXPECT_THAT(Drops(), Are("60/1 x1 unreported"));
}

TEST_F(SchedulerTest, AStandbyIsInTheStatusWhileItsCommandDiffers) {
  JobOptions job = Job();
  job.command = 1;
  JobOptions other = job;
  other.command = 2;
  AddHost({job});
  Host& standby = AddHost({other});
  AddHost({job});
  RunUntil(121);
  EXPECT_THAT(standby.messages, Says("another command"));
  EXPECT_EQ(Status().conflict.value().host, "host2");
  standby.scheduler.Configure(TimeAt(standby), {job});
  RunUntil(125);
  EXPECT_FALSE(Status().conflict.has_value());
  EXPECT_EQ(HolderOf("cron/job#status"), "");
}

// --- Spreading ---------------------------------------------------------------

TEST_F(SchedulerTest, ASpreadDelaysEachTickAlikeAndSkipsNone) {
  const JobOptions job =
      Job({.missed = MissedTicks::kSkip, .spread = absl::Hours(1)}, "@hourly");
  ASSERT_GT(job.delay(), absl::Minutes(1));
  EXPECT_NE(job.delay(), Job(job.policy, "@hourly", "other").delay());
  AddHost({job});
  EXPECT_EQ(Status().next_tick, AtSecond(3600) + job.delay());
  RunUntil(7200);
  EXPECT_THAT(Ticks(), Are(3600));
  EXPECT_EQ(runs.at(0).start, absl::Hours(1) + job.delay());
}

TEST_F(SchedulerTest, JobsSpreadOverTheirHostsFromTheFirstTick) {
  std::vector<JobOptions> jobs;
  jobs.reserve(18);
  for (int i = 0; i < 18; ++i)
    jobs.push_back(
        Job({.spreads_over_hosts = true}, "@every 1m", absl::StrCat("job", i)));
  for (int i = 0; i < 3; ++i) AddHost(jobs);
  RunUntil(60);
  std::map<std::string, int> counts;
  for (const JobRig::Run& run : runs) ++counts[run.host->name];
  EXPECT_EQ(runs.size(), 18U);
  EXPECT_THAT(counts,
              testing::Each(testing::Pair(testing::_, testing::Le(10))));
  EXPECT_EQ(counts.size(), 3U);
}

TEST_F(SchedulerTest, HostsWithDifferentSchedulesStillRunTheirTicks) {
  Add({.spreads_over_hosts = true}, "@every 10s");
  Add({.spreads_over_hosts = true}, "@every 11s");
  RunUntil(600);
  absl::Duration last;
  for (const JobRig::Run& run : runs)
    EXPECT_LE(run.start - std::exchange(last, run.start), absl::Seconds(22));
  EXPECT_GT(last, absl::Seconds(570));
}

// --- Wall clocks -------------------------------------------------------------

TEST_F(SchedulerTest, AClockThatIsAheadForAMomentCostsNoTick) {
  Host& host = Add();
  RunUntil(10);
  host.clock_error = absl::Hours(2);
  RunUntil(16);
  host.clock_error = absl::ZeroDuration();
  RunUntil(70);
  EXPECT_THAT(Ticks(), Are(60));
  EXPECT_THAT(host.messages, Says("clock of this host was set"));
}

TEST_F(SchedulerTest, AStandbyWhoseClockWasSetDoesNotTakeTheJobAtOnce) {
  Host& first = Add();
  Host& second = Add();
  RunUntil(10);
  second.clock_error = absl::Hours(2);
  Stop(first);
  RunUntil(24);
  EXPECT_TRUE(runs.empty());
  RunUntil(26);
  EXPECT_THAT(Ticks(), Are(7200));
}

TEST_F(SchedulerTest, AStandbyWhoseClockWasSetLongAgoTakesTheJobAtOnce) {
  Host& first = Add();
  Host& second = Add();
  RunUntil(10);
  second.clock_error = absl::Hours(2);
  RunUntil(50);
  Stop(first);
  RunUntil(52);
  EXPECT_THAT(Ticks(), Are(7200));
}

TEST_F(SchedulerTest, ARunnerWhoseClockIsBehindTheRecordGivesWay) {
  Stop(Add());
  Host& late = AddHost({});
  late.clock_error = -absl::Hours(2);
  late.scheduler.Configure(TimeAt(late), {Job()});
  RunUntil(40);
  EXPECT_EQ(Status().next_tick, AtSecond(60));
  EXPECT_THAT(late.messages, Says("which is in the future"));
  Add();
  RunUntil(70);
  EXPECT_THAT(Attempts(), Are("60/1 host3"));
}

// --- The voters' clocks ------------------------------------------------------

TEST_F(SchedulerTest, NoTickRunsBeforeTheClockIsCompared) {
  voter_errors = {{}, {}, {}};
  Value("cron/job") = absl::FormatTime(AtSecond(0));
  fault = [is_first = true](const Request& request) mutable {
    const bool fails = std::holds_alternative<GetRequest>(request) &&
                       std::exchange(is_first, false);
    return fails ? std::optional(Fault()) : std::nullopt;
  };
  AddHost({Job()}, absl::Hours(1));
  RunUntil(70);
  EXPECT_THAT(Ticks(), Are(60));
}

TEST_F(SchedulerTest, AClockThatIsSetChangesNothingForTheJob) {
  voter_errors = {{}, {}, {}};
  Host& host = Add();
  for (const int hours : {2, -5, 0}) {
    host.clock_error = absl::Hours(hours);
    RunUntil(60 * static_cast<double>(runs.size() + 1) + 1);
  }
  ASSERT_THAT(Ticks(), Are(60, 120, 180));
  EXPECT_EQ(runs[0].order.token, runs[2].order.token);
  EXPECT_THAT(host.messages, Are(testing::HasSubstr("2h ahead of"),
                                 testing::HasSubstr("agrees")));
}

TEST_F(SchedulerTest, AClockThatIsAheadOfTheOnlyVoterRunsNoFutureTick) {
  voter_errors = {{}};
  Host& fast = AddHost({Job()}, absl::Hours(1));
  RunUntil(70);
  Add();
  Stop(fast);
  RunUntil(130);
  EXPECT_THAT(Attempts(), Are("60/1 host1", "120/1 host2"));
}

TEST_F(SchedulerTest, AClockThatIsBehindTheOnlyVoterGivesWay) {
  voter_errors = {{}};
  AddHost({Job()}, -absl::Hours(1));
  Add();
  RunUntil(130);
  EXPECT_THAT(Attempts(), testing::IsSupersetOf({"60/1 host2", "120/1 host2"}));
  EXPECT_EQ(HolderOf("cron/job"), "host2");
}

TEST_F(SchedulerTest, ADisputedClockVoidsNoRecord) {
  voter_errors = {{}};
  Host& first = Add();
  RunUntil(70);
  Stop(first);
  AddHost({Job()}, -absl::Hours(10));
  RunUntil(100);
  Add();
  RunUntil(130);
  EXPECT_THAT(Ticks(), Are(60, 120));
  EXPECT_EQ(Status().dropped, 0U);
}

// The ticks up to that record may have run early.
TEST_F(SchedulerTest, AFutureRecordOfAnOlderReleaseRepeatsNoTick) {
  Host& old = AddHost({Job()}, absl::Minutes(5));
  RunUntil(70);
  Stop(old);
  voter_errors = {{}, {}, {}};
  const Host& host = Add();
  RunUntil(430);
  EXPECT_THAT(Ticks(), Are(360, 420));
  EXPECT_THAT(host.messages, Says("which is in the future"));
}

}  // namespace
}  // namespace cachalot
