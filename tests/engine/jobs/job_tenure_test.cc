#include "engine/jobs/job_tenure.h"

#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/jobs/port_fixture.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

// The record is at second 0. Renewals stay unanswered.
class JobTenureTest : public JobPortTest {
 protected:
  JobTenure::Context context() { return {now_, job_, port_}; }

  void RecordAt(int second, int every = 60) {
    record_ =
        TickPlan(Every(every), MissedTicks::kRunAll, "").Record(At(second));
  }
  void SetUp() override { RecordAt(0); }
  void Begin(double second = 1) { Begin(second, second); }
  void Begin(double second, double loaded_at) {
    now_ = Clocks(second);
    port_ = {};
    tenure_ = std::make_unique<JobTenure>(
        context(), "host", Granted(kToken, record_), JobLoad{At(loaded_at)});
    Settle();
  }
  // Answers requests, as far as the three switches allow.
  void Settle() {
    do {
      tenure_->Advance(context());
      tenure_->CheckInvariants();
    } while (tenure_->ending() == nullptr && ServeOne());
  }
  bool ServeOne() {
    Answer lock = {.outcome = Outcome::kOk, .locks = {{.token = kToken}}};
    lock.waiters = standbys_;
    const Answer status = Granted(kStatusToken, stored_.ToString());
    if (serves_status_ && Asks<AcquireRequest>(kStatusKey)) {
      Reply<AcquireRequest>(status, kStatusKey);
    } else if (serves_status_ && Asks<GetRequest>(kStatusKey)) {
      Reply<GetRequest>(status, kStatusKey);
    } else if (serves_status_ && Asks<SetValueRequest>(kStatusKey)) {
      stored_ =
          JobStatus::Parse(Reply<SetValueRequest>(status, kStatusKey).value);
    } else if (confirms_ && Asks<GetRequest>(kKey)) {
      Reply<GetRequest>(lock);
    } else if (records_ && Asks<SetValueRequest>(kKey)) {
      record_ = Reply<SetValueRequest>(lock).value;
    } else {
      return false;
    }
    return true;
  }
  template <typename Body>
  Body Reply(const Answer& answer, const char* key = kKey) {
    const auto [request, body] = Take<Body>(key);
    tenure_->OnAnswer(context(), request, answer);
    return body;
  }
  // Wakes it only at its own deadlines.
  void RunUntil(double second) {
    const JobTime end = Clocks(second);
    Settle();
    while (tenure_->ending() == nullptr &&
           tenure_->NextDeadline() <= end.fast) {
      const FastInstant due = tenure_->NextDeadline();
      ASSERT_GT(due, now_.fast) << "it spins";
      now_ = {due, end.wall - (end.fast - due)};
      Settle();
    }
    now_ = end;
  }
  void EndRun(int exit_code) {
    tenure_->OnRunEnded(context(), exit_code, RunEnd::kFinished);
    tenure_->OnLockUnused();
    Settle();
  }
  void ReadOrders() {
    tenure_->OnStatusChanged(stored_.ToString());
    Settle();
  }
  void Notify(Belief belief, LossReason reason = LossReason::kNone) {
    tenure_->OnNotice({.token = kToken, .belief = belief, .reason = reason});
    Settle();
  }
  // The tick of second 0 has failed on another host.
  void StoreRetry(double due) {
    job_.policy.retries = 1;
    stored_ = {.current = JobRun{.tick = At(0), .start = At(0)}};
    stored_.EndRun(1, absl::ZeroDuration());
    stored_.retry = {At(due), record_};
  }
  size_t starts() { return out().starts.size(); }
  bool is_over() const { return tenure_->ending() != nullptr; }

  bool confirms_ = true;
  bool records_ = true;
  bool serves_status_ = true;
  std::string record_;
  JobStatus stored_;
  std::vector<WaiterInfo> standbys_;
  std::unique_ptr<JobTenure> tenure_;
};

// --- The lock and the record -------------------------------------------------

TEST_F(JobTenureTest, RecordsNothingUnlessTheReadShowsItsToken) {
  confirms_ = false;
  for (const auto& locks :
       {std::vector<LockInfo>{}, {{.token = FencingToken(6)}}}) {
    Begin(60);
    Reply<GetRequest>({.outcome = Outcome::kOk, .locks = locks});
    EXPECT_FALSE(Asks<SetValueRequest>(kKey));
    Settle();
    EXPECT_THAT(Log(), HasSubstr("lost cron/job"));
    EXPECT_TRUE(is_over());
  }
}

TEST_F(JobTenureTest, RepeatsAFailedReadAfterAPauseAndThenResigns) {
  confirms_ = false;
  Begin(60);
  Reply<GetRequest>({.outcome = Outcome::kUnavailable, .text = "no quorum"});
  RunUntil(60.05);
  EXPECT_FALSE(Asks<GetRequest>(kKey));
  RunUntil(60.2);
  EXPECT_TRUE(Asks<GetRequest>(kKey));
  RunUntil(75);
  EXPECT_THAT(Log(), HasSubstr("no tick can be recorded: no quorum"));
}

// The process is stopped while it confirms a tick. When it resumes, it gets the
// old answer before the notice that its lock has expired.
TEST_F(JobTenureTest, ResignsOnlyALockThatIsStillValid) {
  confirms_ = records_ = false;
  for (const bool has_expired : {false, true}) {
    now_ = Clocks(60);
    port_ = {};
    Answer grant = Granted(kToken, record_);
    grant.lease_end = Clocks(has_expired ? 90 : 91).fast;
    tenure_ =
        std::make_unique<JobTenure>(context(), "host", grant, JobLoad{At(60)});
    Settle();
    now_ = Clocks(90);
    Reply<GetRequest>({.outcome = Outcome::kOk, .locks = {{.token = kToken}}});
    Settle();
    ASSERT_TRUE(is_over());
    EXPECT_EQ(tenure_->ending()->pause,
              has_expired ? absl::Seconds(1) : job_.policy.ttl);
    EXPECT_THAT(
        Log(),
        HasSubstr(has_expired
                      ? "lost cron/job: no agent confirmed the lock in time"
                      : "no tick can be recorded"));
  }
}

TEST_F(JobTenureTest, AFullTableIsReportedAndALostLockEndsTheRecord) {
  records_ = false;
  Begin(60);
  Reply<SetValueRequest>({.outcome = Outcome::kUnknown});
  RunUntil(61);
  EXPECT_EQ(Log(), "");
  Reply<SetValueRequest>({.outcome = Outcome::kBusy, .text = "full"});
  RunUntil(65);
  EXPECT_EQ(Log(), "cannot record a tick in cron/job: full\n");
  EXPECT_FALSE(Asks<SetValueRequest>(kKey));
  RunUntil(66);
  Reply<SetValueRequest>({.outcome = Outcome::kNotHeld});
  Settle();
  EXPECT_TRUE(is_over());
  EXPECT_THAT(Log(), HasSubstr("did not start here"));
}

TEST_F(JobTenureTest, ARecordedTickWaitsWhileTheLockIsSuspect) {
  Begin();
  Notify(Belief::kSuspect);
  RunUntil(90);
  EXPECT_EQ(starts(), 0);
  Notify(Belief::kHeld);
  EXPECT_EQ(starts(), 1);
}

TEST_F(JobTenureTest, ALossBeforeTheStartDropsATickButNotATrigger) {
  for (const bool is_tick : {true, false}) {
    stored_ = {};
    RecordAt(0);
    Begin();
    Notify(Belief::kSuspect);
    if (!is_tick) stored_.triggered_at = At(1);
    ReadOrders();
    RunUntil(is_tick ? 60 : 30);
    Notify(Belief::kLost, LossReason::kExpired);
    EXPECT_THAT(Log(),
                HasSubstr(is_tick ? "dropped run" : "did not start here"));
    EXPECT_FALSE(stored_.current.has_value());
  }
}

TEST_F(JobTenureTest, AnEditDuringTheReadCancelsTheRetryThatItForbids) {
  StoreRetry(1);
  confirms_ = false;
  Begin();
  job_.policy.retries = 0;
  tenure_->Reconfigure(context());
  confirms_ = true;
  RunUntil(50);
  EXPECT_EQ(starts(), 0);
  EXPECT_EQ(stored_.drops.at(0).reason, JobDrop::kChanged);
  EXPECT_FALSE(is_over());
}

TEST_F(JobTenureTest, EditsReachTheStatusWhileItWaitsAndWhileItRuns) {
  Begin();
  job_.policy.alert_after = absl::Hours(1);
  tenure_->Reconfigure(context());
  Settle();
  EXPECT_EQ(stored_.alert_after, absl::Hours(1));
  RunUntil(61);
  EXPECT_EQ(stored_.next_tick, At(120));
  job_.command = 7;
  tenure_->Reconfigure(context());
  Settle();
  EXPECT_EQ(stored_.command, 7);
}

TEST_F(JobTenureTest, AnEditDuringARunLeavesItsNextTickToASuccessor) {
  Begin(60);
  job_.schedule = Every(100);
  tenure_->Reconfigure(context());
  Settle();
  EXPECT_EQ(stored_.schedule, "@every 100s");
  Begin(110, /*loaded_at=*/30);
  ASSERT_EQ(starts(), 1);
  EXPECT_EQ(out().starts[0].tick, At(100));
}

TEST_F(JobTenureTest, DropsATickThatWasDueBeforeItsScheduleWasRecorded) {
  const auto skips = [&](const std::string& record, int loaded_at) {
    record_ = record;
    stored_ = {};
    Begin(61, loaded_at);
    EXPECT_EQ(starts(), 0);
    return testing::Value(Log(), HasSubstr("08:01:00+00:00: ")) &&
           stored_.drops.at(0).last == At(60);
  };
  RecordAt(0, 1000);
  EXPECT_TRUE(skips(record_, -10));
  EXPECT_TRUE(skips("", 50));
  EXPECT_FALSE(skips("", 61));
  job_.policy.spread = absl::Hours(1);
  EXPECT_TRUE(skips("", 61));
}

// --- A slow status -----------------------------------------------------------

TEST_F(JobTenureTest, ASlowStatusDelaysOneTickInTenSecondsByASecond) {
  job_.schedule = Every(4);
  RecordAt(0, 4);
  serves_status_ = false;
  Begin();
  for (const double start : {5.0, 8.05, 12.05, 17.0}) {
    RunUntil(start - 0.01);
    EXPECT_FALSE(tenure_->is_running()) << start;
    RunUntil(start + 0.01);
    EXPECT_TRUE(tenure_->is_running()) << start;
    EndRun(0);
  }
}

TEST_F(JobTenureTest, ARetiredJobStaysRetiredWhileTheStatusIsSlow) {
  stored_.Retire(At(0));
  Begin();
  serves_status_ = false;
  RunUntil(70);
  EXPECT_EQ(starts(), 0);
}

TEST_F(JobTenureTest, ARetryAwaitsItsClaimUntilATickIsDue) {
  StoreRetry(10);
  Begin();
  serves_status_ = false;
  RunUntil(59);
  EXPECT_EQ(Log(), "");
  RunUntil(60);
  EXPECT_THAT(Log(), HasSubstr("dropped retry 1"));
  RunUntil(61);
  EXPECT_EQ(out().starts.at(0).tick, At(60));
}

TEST_F(JobTenureTest, ADenialCancelsRetriesAndTriggers) {
  StoreRetry(1);
  stored_.triggered_at = At(1);
  confirms_ = false;
  Begin();
  serves_status_ = false;
  tenure_->OnStatusChanged("other");
  Settle();
  Reply<GetRequest>({.outcome = Outcome::kInvalid}, kStatusKey);
  Reply<GetRequest>({.outcome = Outcome::kUnavailable});
  RunUntil(5);
  EXPECT_THAT(Log(), HasSubstr("dropped retry 1"));
  EXPECT_FALSE(Asks<GetRequest>(kKey));
}

TEST_F(JobTenureTest, AnotherScheduleIsAwaitedForFiveSecondsUnlessDenied) {
  RecordAt(0, 20);
  serves_status_ = confirms_ = false;
  Begin();
  RunUntil(5.9);
  EXPECT_FALSE(Asks<GetRequest>(kKey));
  Reply<AcquireRequest>({.outcome = Outcome::kInvalid}, kStatusKey);
  Settle();
  EXPECT_TRUE(Asks<GetRequest>(kKey));
}

TEST_F(JobTenureTest, AStatusThatOvertakesTheReadStillSavesASharedTick) {
  RecordAt(0, 20);
  stored_.schedule = "@every 20s";
  serves_status_ = confirms_ = false;
  Begin(70);
  RunUntil(76);
  serves_status_ = confirms_ = true;
  Settle();
  EXPECT_EQ(out().starts.at(0).tick, At(60));
}

TEST_F(JobTenureTest, KeepsTheJobUntilItHasReadTheStatus) {
  job_.policy.spreads_over_hosts = true;
  standbys_ = {{.owner = "other"}};
  serves_status_ = false;
  Begin();
  for (const double second : {62, 122}) {
    RunUntil(second);
    EndRun(1);
  }
  EXPECT_EQ(starts(), 2);
  serves_status_ = true;
  RunUntil(180);
  ASSERT_TRUE(is_over());
  EXPECT_EQ(tenure_->ending()->successor, "other");
}

TEST_F(JobTenureTest, AStopWaitsOneSecondForTheStatus) {
  serves_status_ = false;
  Begin();
  tenure_->Stop(now_.fast);
  RunUntil(1.9);
  EXPECT_FALSE(is_over());
  RunUntil(2);
  EXPECT_TRUE(is_over());
  EXPECT_EQ(out().withdrawals.size(), 1);
}

TEST_F(JobTenureTest, AStopWaitsOneSecondForTheRecord) {
  records_ = false;
  Begin(60);
  tenure_->Stop(now_.fast);
  RunUntil(60.9);
  EXPECT_FALSE(is_over());
  RunUntil(61);
  EXPECT_TRUE(is_over());
}

// --- The predecessor ---------------------------------------------------------

TEST_F(JobTenureTest, ReportsUnreportedTicksOnlyOnAPlausibleStatus) {
  const auto dropped = [&](const char* schedule, absl::Time next, int record) {
    stored_ = {.schedule = schedule, .next_tick = next};
    RecordAt(record);
    Begin();
    return stored_.dropped;
  };
  EXPECT_EQ(dropped("@every 60s", At(-60), 0), 2);
  EXPECT_EQ(dropped("@every 60s", At(-70), 0), 0);
  EXPECT_EQ(dropped("@every 30s", At(-60), 0), 0);
  EXPECT_EQ(dropped("@every 60s", At(-60), 600), 0);
  EXPECT_EQ(dropped("@every 60s", absl::FromUnixSeconds(-60), 0), 0);
  job_.policy.spread = absl::Seconds(30);
  EXPECT_EQ(dropped("@every 60s", At(-60) + job_.delay(), 0), 2);
}

TEST_F(JobTenureTest, DropsTheNextTickOfAnUnknownScheduleOnlyIfItWasDue) {
  for (const int next : {-20, 20, 60, 80}) {
    stored_ = {.schedule = "@unknown", .next_tick = At(next)};
    RecordAt(0, 20);
    Begin(70);
    EXPECT_EQ(stored_.dropped, next == 20 ? 1 : 0) << next;
    EXPECT_EQ(starts(), next == 60 ? 1 : 0) << next;
  }
}

TEST_F(JobTenureTest, OnlySkippedTicksOfThePastMoveThePlan) {
  const auto runs_after = [&](MissedTicks missed, const JobDrop& drop) {
    job_.policy = {.missed = missed, .retries = 1};
    stored_ = {.schedule = "@every 60s", .next_tick = At(60), .drops = {drop}};
    RecordAt(0);
    Begin(190);
    return starts() == 1;
  };
  EXPECT_FALSE(
      runs_after(MissedTicks::kSkip, {At(60), At(180), 3, 1, "missed"}));
  EXPECT_TRUE(
      runs_after(MissedTicks::kRunOnce, {At(60), At(180), 3, 1, "missed"}));
  EXPECT_TRUE(
      runs_after(MissedTicks::kSkip, {At(60), At(600), 10, 1, "missed"}));
  EXPECT_TRUE(
      runs_after(MissedTicks::kSkip, {At(185), At(185), 1, 2, "changed"}));
}

// --- Runs --------------------------------------------------------------------

TEST_F(JobTenureTest, ARetirementCancelsTheRetryAndIgnoresATrigger) {
  StoreRetry(10);
  stored_.retired_at = stored_.triggered_at = At(0);
  confirms_ = false;
  Begin();
  EXPECT_EQ(stored_.drops.at(0).reason, JobDrop::kRetired);
  EXPECT_FALSE(Asks<GetRequest>(kKey));
  RunUntil(61);
  tenure_->Stop(now_.fast);
  Settle();
  EXPECT_THAT(Log(), Not(HasSubstr("did not start here")));
}

TEST_F(JobTenureTest, DividesDroppedTicksAtTheEndOfTheLastRun) {
  stored_.current = JobRun{.tick = At(0), .start = At(0)};
  stored_.EndRun(0, absl::Seconds(130));
  Begin(310);
  EXPECT_THAT(stored_.drops,
              ElementsAre(JobDrop{At(180), At(240), 2, 1, JobDrop::kMissed},
                          JobDrop{At(60), At(120), 2, 1, JobDrop::kOverlap}));
  EXPECT_THAT(Log(), HasSubstr("and 1 more, up to 2027-01-15T08:02:00+00:00: "
                               "the previous run had not ended"));
}

TEST_F(JobTenureTest, ATickOfARunIsDroppedOnlyWhenItsRecordIsAcknowledged) {
  Begin(60);
  records_ = false;
  RunUntil(180);
  Reply<SetValueRequest>({.outcome = Outcome::kUnknown});
  RunUntil(181);
  EndRun(0);
  RunUntil(182);
  EXPECT_EQ(stored_.dropped, 0);
  EXPECT_EQ(starts(), 1);
  records_ = true;
  Settle();
  EXPECT_THAT(stored_.drops,
              ElementsAre(JobDrop{At(120), At(120), 1, 1, JobDrop::kOverlap}));
  EXPECT_EQ(out().starts.at(1).tick, At(180));
}

TEST_F(JobTenureTest, ARunMovesNoRecordUnderASuspectLockOrClock) {
  for (const bool is_clock : {false, true}) {
    RecordAt(0);
    stored_ = {};
    Begin(60);
    const std::string record = record_;
    if (is_clock) {
      tenure_->OnClockStepped();
    } else {
      Notify(Belief::kSuspect);
    }
    RunUntil(300);
    EXPECT_EQ(record_, record);
    EXPECT_EQ(stored_.dropped, 0);
  }
}

TEST_F(JobTenureTest, TheDriverReportsTheLossOfALockThatIsInUse) {
  for (const bool is_run_over : {false, true}) {
    RecordAt(0);
    Begin(60);
    if (is_run_over) {
      tenure_->OnRunEnded(context(), 0, RunEnd::kFinished);
    } else {
      tenure_->OnLockUnused();
    }
    Notify(Belief::kLost, LossReason::kExpired);
    EXPECT_THAT(Log(), Not(HasSubstr("lost")));
    EXPECT_TRUE(out().ends.empty());
  }
}

TEST_F(JobTenureTest, ARunThatEndsAfterTheLossIsStoredOnceAndNotRetried) {
  job_.policy.retries = 1;
  Begin(60);
  Notify(Belief::kLost, LossReason::kExpired);
  tenure_->OnRunEnded(context(), 1, RunEnd::kFinished);
  EndRun(1);
  EXPECT_EQ(stored_.runs, 1);
  EXPECT_FALSE(stored_.retry.has_value());
  EXPECT_THAT(Log(), Not(HasSubstr("lost")));
  EXPECT_TRUE(is_over());
}

TEST_F(JobTenureTest, AnInterruptedRunIsNeitherTimedOutNorRetried) {
  job_.policy = {.retries = 1, .time_limit = absl::Seconds(5)};
  Begin(60);
  RunUntil(70);
  EXPECT_EQ(out().ends.size(), 1);
  EndRun(JobRun::kInterrupted);
  EXPECT_THAT(Log(), HasSubstr("was interrupted after 10s"));
  EXPECT_EQ(stored_.history.at(0).exit_code, JobRun::kInterrupted);
  EXPECT_FALSE(stored_.retry.has_value());
}

}  // namespace
}  // namespace cachalot
