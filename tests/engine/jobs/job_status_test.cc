#include "engine/jobs/job_status.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "engine/types/limits.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

// Twelve runs, of which the last has failed at its second attempt.
JobStatus MakeBusyStatus(const std::string& host = "a host") {
  JobStatus status;
  for (int i = 1; i <= 12; ++i) {
    status.current = JobRun{.tick = absl::FromUnixSeconds(int64_t{60} * i),
                            .start = absl::FromUnixSeconds(60 * i + 1),
                            .host = host,
                            .is_triggered = i == 5,
                            .attempt = i == 12 ? 2U : 1U};
    status.EndRun(i % 4 == 0 ? 3 : 0,
                  i == 8 ? std::nullopt : std::optional(absl::Milliseconds(i)));
  }
  status.retry = JobRetry{absl::FromUnixSeconds(800), "the record"};
  return status;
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
  EXPECT_EQ(status.next_tick, absl::FromUnixSeconds(1'800'000'120));
  EXPECT_EQ(status.unknown_lines, "priority: high\n");
  EXPECT_EQ(status.ToString(),
            text + "run-0: 1800000030000 1800000030000 1500 3 1 1 c\n");
}

TEST(JobStatusTest, KeepsTenRunsAndTheRetry) {
  const JobStatus status = MakeBusyStatus();
  EXPECT_EQ(status.history.size(), 10U);
  EXPECT_EQ(JobStatus::Parse(status.ToString()), status);
}

// A runner of 0.10.0 changes its own lines, and keeps the others.
TEST(JobStatusTest, ARunOfAnOlderRunnerJoinsTheHistoryAndCancelsTheRetry) {
  const JobStatus status = JobStatus::Parse(absl::StrReplaceAll(
      MakeBusyStatus().ToString(),
      {{"last-start: 1970-01-01T00:12", "last-start: 1970-01-01T00:13"}}));
  ASSERT_EQ(status.history.size(), 10U);
  EXPECT_EQ(status.history[0].start, absl::FromUnixSeconds(781));
  EXPECT_EQ(status.history[0].attempt, 1U);
  EXPECT_EQ(status.history[1].attempt, 2U);
  EXPECT_FALSE(status.retry.has_value());
}

TEST(JobStatusTest, FitsAValueWhateverItsTexts) {
  const std::string text(5000, '\n');
  JobStatus status = MakeBusyStatus(text);
  status.host = status.schedule = status.zone = text;
  status.current = JobRun{.host = text};
  EXPECT_LT(status.ToString().size(), limits::kValueBytesMax);
  EXPECT_EQ(JobStatus::Parse(status.ToString()).history.at(0).attempt, 2U);
}

TEST(JobStatusTest, IgnoresMalformedLines) {
  const JobStatus status = JobStatus::Parse(
      "run-0: 1 2\nrun-1: a b c d e f g\nretry: x\nruns: many\n");
  EXPECT_EQ(status, JobStatus());
}

}  // namespace
}  // namespace cachalot
