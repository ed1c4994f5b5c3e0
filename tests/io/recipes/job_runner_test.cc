#include "io/recipes/job_runner.h"

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "engine/jobs/job_status.h"
#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

absl::Time AtSecond(int64_t second) {
  return absl::FromUnixSeconds(1'800'000'000 + second);
}

// A job that is due every minute, on a clock that only its runner advances.
class JobRunnerTest : public testing::Test, private JobStore {
 protected:
  // A new runner has the job until `second`.
  void RunUntil(int64_t second, absl::string_view schedule = "@every 1m") {
    const JobRunner runner = {
        .token = FencingToken(++token_),
        .host = "host",
        .store = this,
        .now = [&] { return now_; },
        .pause =
            [&](absl::Duration time) {
              now_ += time;
              return now_ < AtSecond(second);
            },
        .record =
            [&](const std::string& value) {
              record_ = value;
              return absl::OkStatus();
            },
        .run =
            [&](absl::Time tick, absl::FunctionRef<void(int)> ended) {
              ticks_.push_back(absl::ToInt64Seconds(tick - AtSecond(0)));
              during_run_();
              now_ += absl::Seconds(2);
              ended(exit_code_);
            },
        .warn = [&](absl::string_view text) { warnings_.emplace_back(text); }};
    EXPECT_TRUE(RunJob(CronSchedule::Parse(schedule).value(),
                       MissedTicks::kRunOnce, std::string(record_), runner)
                    .ok());
  }
  JobStatus status() const { return JobStatus::Parse(stored_); }

  absl::Time now_ = AtSecond(1);
  uint64_t token_ = 0;
  std::string record_;
  std::string stored_;
  absl::Status write_error_;
  bool failed_writes_take_effect_ = false;
  int writes_ = 0;
  absl::Duration write_time_;
  int exit_code_ = 0;
  std::function<void()> during_run_ = [] {};
  std::vector<int64_t> ticks_;
  std::vector<std::string> warnings_;

 private:
  absl::StatusOr<JobStatus> Read(absl::Duration /*patience*/) override {
    return status();
  }
  absl::Status Update(absl::Duration patience,
                      absl::FunctionRef<void(JobStatus&)> change) override {
    ++writes_;
    if (patience < write_time_) return absl::DeadlineExceededError("slow");
    if (absl::IsDeadlineExceeded(write_error_)) now_ += patience;
    JobStatus changed = status();
    if (write_error_.ok() || failed_writes_take_effect_) change(changed);
    stored_ = changed.ToString();
    return write_error_;
  }
};

TEST_F(JobRunnerTest, AJobThatHasNeverRunHasNoLastRunAndIsWrittenOnce) {
  RunUntil(50);
  EXPECT_EQ(status().schedule, "@every 1m");
  EXPECT_EQ(status().next_tick, AtSecond(60));
  EXPECT_TRUE(status().history.empty());
  EXPECT_EQ(writes_, 1);
}

TEST_F(JobRunnerTest, ASuccessorGoesOnCountingAndKeepsTheLastRunWhileItRuns) {
  RunUntil(70);
  exit_code_ = 3;
  during_run_ = [&] {
    EXPECT_EQ(status().current.value().tick, AtSecond(120));
    EXPECT_EQ(status().history.at(0).tick, AtSecond(60));
  };
  RunUntil(130);
  EXPECT_EQ(status().history.at(0), (JobRun{.tick = AtSecond(120),
                                            .start = AtSecond(120),
                                            .host = "host",
                                            .exit_code = 3,
                                            .duration = absl::Seconds(2)}));
  EXPECT_EQ(status().last_success, AtSecond(60));
  EXPECT_EQ(status().runs, 2);
  EXPECT_EQ(status().failures, 1);
}

TEST_F(JobRunnerTest, ARunThatItsRunnerDidNotSeeEndIsAFailure) {
  during_run_ = [&] { write_error_ = absl::UnavailableError("cut off"); };
  RunUntil(70);
  write_error_ = absl::OkStatus();
  RunUntil(80);
  EXPECT_EQ(status().history.at(0).exit_code, JobRun::kInterrupted);
  EXPECT_EQ(status().failures, 1);
}

TEST_F(JobRunnerTest, TicksRunWithoutTheStatusWhichCatchesUpLater) {
  write_error_ = absl::UnavailableError("busy");
  during_run_ = [&] {
    if (ticks_.size() == 3) write_error_ = absl::OkStatus();
  };
  RunUntil(190);
  EXPECT_THAT(ticks_, ElementsAre(60, 120, 180));
  EXPECT_EQ(status().runs, 3);
}

TEST_F(JobRunnerTest, AStatusWhoseLockIsStuckCostsNoTick) {
  write_error_ = absl::DeadlineExceededError("a dead runner holds it");
  RunUntil(16, "@every 3s");
  EXPECT_THAT(ticks_, ElementsAre(3, 6, 9, 12, 15));
}

TEST_F(JobRunnerTest, AJobThatIsAlwaysLateIsRetiredOnASlowClusterToo) {
  write_time_ = absl::Milliseconds(300);
  write_error_ = absl::UnavailableError("no leader");
  during_run_ = [&] {
    if (ticks_.size() != 2) return;
    write_error_ = absl::OkStatus();
    stored_ = JobStatus{.retired_at = now_}.ToString();
  };
  RunUntil(100, "@every 1s");
  EXPECT_LT(ticks_.back(), 20);
}

TEST_F(JobRunnerTest, ADeniedStatusIsReportedOnceAndStopsNoTick) {
  write_error_ = absl::InvalidArgumentError("no rule allows it");
  RunUntil(130);
  EXPECT_THAT(ticks_, ElementsAre(60, 120));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("no rule allows it")));
}

TEST_F(JobRunnerTest, ATriggerRunsOnceAndMovesNoTick) {
  stored_ = JobStatus{.triggered_at = now_}.ToString();
  RunUntil(30);
  EXPECT_TRUE(status().history.at(0).is_triggered);
  RunUntil(70);
  EXPECT_THAT(ticks_, ElementsAre(1, 60));
}

TEST_F(JobRunnerTest, ATriggerDoesNotRunUnlessItIsKnownToBeCleared) {
  write_error_ = absl::UnknownError("no answer");
  for (const bool takes_effect : {false, true}) {
    failed_writes_take_effect_ = takes_effect;
    stored_ = JobStatus{.triggered_at = now_}.ToString();
    RunUntil(takes_effect ? 40 : 20);
    EXPECT_THAT(ticks_, IsEmpty());
    EXPECT_FALSE(status().current.has_value());
  }
}

TEST_F(JobRunnerTest, ARetiredJobRunsNothingAndMakesUpForNothing) {
  stored_ = JobStatus{.triggered_at = now_, .retired_at = now_}.ToString();
  RunUntil(130);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("retired")));
  stored_ = "";
  RunUntil(190);
  EXPECT_THAT(ticks_, ElementsAre(180));
}

TEST_F(JobRunnerTest, AFormerRunnerDoesNotOverwriteItsSuccessor) {
  const JobStatus successor = {.token = FencingToken(9), .host = "other"};
  during_run_ = [&] { stored_ = successor.ToString(); };
  RunUntil(70);
  EXPECT_EQ(status(), successor);
}

// The stored format of 0.10.0.
TEST(JobStatusTest, ReadsItsFormatAndKeepsTheLinesOfALaterOne) {
  const std::string text = R"(token: 7
host: a\x0ab
schedule: 30 2 * * *
zone: Europe/Berlin
next-tick: 2027-01-15T08:02:00+00:00
last-success: 2027-01-15T08:00:00+00:00
runs: 5
failures: 2
triggered: 2027-01-15T08:01:01+00:00
retired: 2027-01-15T08:01:02+00:00
current-tick: 2027-01-15T08:01:00+00:00
current-start: 2027-01-15T08:01:00.5+00:00
current-host: b
last-tick: 2027-01-15T08:00:30+00:00
last-start: 2027-01-15T08:00:30+00:00
last-host: c
last-triggered: yes
last-exit-code: 3
last-duration: 1.5s
priority: high
)";
  const JobStatus status = JobStatus::Parse(text);
  EXPECT_EQ(status.host, "a\nb");
  EXPECT_EQ(status.next_tick, AtSecond(120));
  EXPECT_EQ(status.unknown_lines, "priority: high\n");
  EXPECT_EQ(status.ToString(), text);
}

TEST(JobStatusTest, FitsAValueWhateverItsTexts) {
  const std::string text(5000, '\n');
  const JobStatus status = {.host = text,
                            .schedule = text,
                            .zone = text,
                            .current = JobRun{.host = text},
                            .history = {{.host = text}}};
  EXPECT_LT(status.ToString().size(), limits::kValueBytesMax - 512);
}

}  // namespace
}  // namespace cachalot
