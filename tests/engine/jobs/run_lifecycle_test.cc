#include "engine/jobs/run_lifecycle.h"

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/jobs/job_status.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

class RunLifecycleTest : public testing::Test {
 protected:
  static constexpr absl::Duration kGrace = absl::Seconds(5);
  static constexpr int kSighup = 1;
  static constexpr int kSigusr1 = 10;

  void Begin(RunLifecycle::Options options = {}) {
    options.grace = kGrace;
    run_ = RunLifecycle(now_, options);
  }
  void SetUp() override { Begin(); }

  // The signals that are due after `time`, such as "15 9".
  std::string After(absl::Duration time = absl::ZeroDuration()) {
    now_ = now_ + time;
    std::string signals;
    while (const auto signal = run_.Advance(now_)) {
      absl::StrAppend(&signals, signals.empty() ? "" : " ", signal->number,
                      signal->is_for_first_only ? " for the first" : "");
    }
    return signals;
  }
  std::string Report() const {
    const std::optional<ForcedEnd> end = run_.Report({});
    return end.has_value() ? end->ToLine() : "none";
  }

  FastInstant now_ = FastInstant::FromNanoseconds(1000);
  RunLifecycle run_;
};

TEST_F(RunLifecycleTest, AnOrdinaryExitLeavesOnlyDaemons) {
  for (const int code : {0, 1, 123, 125, 126, 127, 128, 193, 255}) {
    Begin();
    run_.OnExit(now_, code);
    EXPECT_EQ(After(absl::Hours(1)), "") << code;
    EXPECT_FALSE(run_.is_over()) << code;
    run_.OnOnlyDaemonsLeft();
    EXPECT_EQ(After(absl::Hours(1)), "") << code;
    EXPECT_TRUE(run_.is_over()) << code;
    EXPECT_EQ(run_.exit_code(), code);
    EXPECT_EQ(Report(), "none");
  }
}

TEST_F(RunLifecycleTest, ARunWhoseBackgroundWorkIsEndedDoesNotSucceed) {
  run_.OnExit(now_, 0);
  run_.Stop(kSighup);
  run_.End(now_, EndCause::kStop);
  EXPECT_EQ(After(), "15");
  run_.OnOnlyDaemonsLeft();
  EXPECT_FALSE(run_.is_over());
  EXPECT_EQ(After(kGrace), "9");
  run_.OnNoProcessLeft();
  EXPECT_EQ(run_.exit_code(), 143);
  EXPECT_EQ(run_.end(), RunEnd::kInterrupted);
  EXPECT_EQ(Report(), "0 1 0 1 stop");
}

TEST_F(RunLifecycleTest, ASignalOrATimeoutEndsTheOtherProcesses) {
  for (const int code : {124, 129, 137, 139, 141, 143, 192}) {
    Begin();
    run_.OnExit(now_, code);
    EXPECT_EQ(After(), "15") << code;
    EXPECT_EQ(run_.NextDeadline(), now_ + kGrace);
    EXPECT_EQ(After(kGrace), "9");
    EXPECT_FALSE(run_.is_over());
    run_.OnNoProcessLeft();
    EXPECT_TRUE(run_.is_over());
    EXPECT_EQ(run_.exit_code(), code);
    EXPECT_EQ(run_.end(), RunEnd::kFinished);
    EXPECT_EQ(Report(), "0 1 0 1 killed");
  }
}

TEST_F(RunLifecycleTest, NothingIsReportedIfNoProcessWasLeftToEnd) {
  run_.OnExit(now_, 143);
  run_.OnNoProcessLeft();
  run_.End(now_, EndCause::kTimeLimit);
  EXPECT_EQ(After(kGrace), "");
  EXPECT_EQ(run_.exit_code(), 143);
  EXPECT_EQ(Report(), "none");
}

TEST_F(RunLifecycleTest, ARunThatObeysItsTimeLimitStillFails) {
  Begin({.time_limit = absl::Minutes(1)});
  EXPECT_EQ(After(absl::Minutes(1)), "15");
  run_.OnExit(now_, 0);
  EXPECT_FALSE(run_.is_over());
  run_.OnNoProcessLeft();
  EXPECT_EQ(run_.exit_code(), 124);
  EXPECT_EQ(Report(), "0 1 0 0 time-limit");
}

TEST_F(RunLifecycleTest, TheEndOfLeftoversDoesNotChangeTheResult) {
  Begin({.time_limit = absl::Minutes(1)});
  run_.OnExit(now_, 0);
  run_.OnOnlyDaemonsLeft();
  run_.Stop(15);
  run_.End(now_, EndCause::kStop);
  EXPECT_EQ(After(), "");
  EXPECT_EQ(After(absl::Minutes(1)), "15");
  EXPECT_EQ(run_.exit_code(), 0);
  EXPECT_EQ(run_.end(), RunEnd::kFinished);
  EXPECT_EQ(Report(), "0 1 1 0 time-limit");
}

TEST_F(RunLifecycleTest, AStopHasNoGraceUntilTheWorkIsGone) {
  run_.Stop(15);
  run_.End(now_, EndCause::kStop);
  EXPECT_EQ(After(), "15");
  run_.OnExit(now_, 143);
  EXPECT_EQ(After(absl::Hours(1)), "");
  run_.OnWorkGone(now_);
  EXPECT_EQ(After(), "15");
  EXPECT_EQ(After(kGrace), "9");
  EXPECT_EQ(run_.end(), RunEnd::kInterrupted);
}

TEST_F(RunLifecycleTest, SigtermFollowsAnotherSignalOfAStop) {
  run_.Stop(kSighup);
  EXPECT_EQ(After(), "1");
  run_.OnExit(now_, 129);
  EXPECT_EQ(After(absl::Hours(1)), "15");
}

TEST_F(RunLifecycleTest, ARunThatIsKilledDuringAStopHasOnlyTheGrace) {
  run_.Stop(15);
  After();
  run_.OnExit(now_, 137);
  EXPECT_EQ(After(kGrace), "15 9");
}

TEST_F(RunLifecycleTest, ALaterOrderCanOnlyHastenSigkill) {
  run_.End(now_, EndCause::kStop);
  EXPECT_EQ(After(absl::Seconds(1)), "15");
  run_.End(now_, EndCause::kTimeLimit);
  EXPECT_EQ(run_.NextDeadline(), now_ + absl::Seconds(4));
  run_.End(now_, EndCause::kLockLost, absl::Seconds(1));
  EXPECT_EQ(After(absl::Seconds(1)), "9");
}

TEST_F(RunLifecycleTest, ARunDiesWithItsRunner) {
  run_.Kill(EndCause::kRunnerDied);
  EXPECT_EQ(After(), "9");
}

TEST_F(RunLifecycleTest, TheCommandRunLeavesLeftoversAfterAKill) {
  Begin({.is_only_run = true});
  run_.Kill(EndCause::kRunnerDied);
  EXPECT_EQ(After(), "9 for the first");
  run_.OnExit(now_, 137);
  EXPECT_EQ(After(absl::Hours(1)), "");
  EXPECT_TRUE(run_.is_over());
  run_.EndLeftovers();
  EXPECT_EQ(After(), "15");
}

TEST_F(RunLifecycleTest, ARunThatDiesOfAForwardedSignalIsInterrupted) {
  run_.NoteForwarded(kSigusr1);
  run_.OnExit(now_, 128 + kSigusr1);
  EXPECT_EQ(run_.end(), RunEnd::kInterrupted);
}

TEST(ForcedEndTest, TheStatusStoresItInALineOfItsOwn) {
  const JobStatus status = JobStatus::Parse(
      "end-0: 60000 2 1 1 handover\nend-1: 0 1 0 0 a later cause\nend-2: 0\n");
  ASSERT_EQ(status.forced_ends.size(), 2);
  EXPECT_EQ(status.forced_ends[0].ToString(),
            "killed the leftovers of retry 1 of run 1970-01-01T00:01:00+00:00, "
            "because its lock passes to another host");
  EXPECT_EQ(status.forced_ends[1].ToString(),
            "ended the processes of run 1970-01-01T00:00:00+00:00");
  EXPECT_EQ(JobStatus::Parse(status.ToString()), status);
}

}  // namespace
}  // namespace cachalot
