#include "engine/jobs/job_status.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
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

TEST(JobStatusTest, EveryFieldSurvivesBeingStored) {
  const absl::Time time = absl::FromUnixSeconds(900);
  JobStatus status = MakeBusyStatus("a\\x41 ax41 \\n41\n");
  status.history[0].duration = absl::Microseconds(1234);
  status.history[0].is_triggered = true;
  status.history[1].duration.reset();
  status.token = FencingToken(7);
  status.host = status.schedule = status.zone = "text";
  status.schedule_note = {1, -3600};
  status.alert_after = absl::Hours(1);
  status.next_tick = status.triggered_at = status.retired_at =
      status.resumed_at = time;
  status.command = 3;
  status.accounted_through = time - absl::Nanoseconds(1);
  status.conflict = {time, 4, "standby"};
  status.AddDrop({time, time + absl::Minutes(1), 2, 1, JobDrop::kMissed});
  EXPECT_EQ(JobStatus::Parse(status.ToString()), status);

  for (const bool is_retry : {true, false}) {
    status.current = JobRun{.tick = is_retry ? status.last()->tick : time,
                            .start = time,
                            .is_triggered = is_retry,
                            .attempt = is_retry ? 3U : 1U};
    EXPECT_EQ(JobStatus::Parse(status.ToString()).current, status.current);
    EXPECT_EQ(status.ToString().find("retry"), std::string::npos);
  }
}

TEST(JobStatusTest, OneDamagedWordVoidsItsLineAlone) {
  const std::string rest = "\ntoken: 7\nlast-start: 1970-01-01T00:00:05Z\n";
  const JobStatus without = JobStatus::Parse(rest);
  for (const char* const line :
       {"run-0: 1 2 3 4 5 1 text", "drop-0: 1 2 3 4 text", "retry: 5000 1 text",
        "command: 7 1", "schedule-note: 7 1 2",
        "accounted-through: 7 2027-01-01T00:00:00Z",
        "conflict: 2027-01-01T00:00:00Z 1 text",
        "retired: 2027-01-01T00:00:00Z"}) {
    EXPECT_NE(JobStatus::Parse(line + rest), without) << line;
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    for (size_t i = 1; i < words.size(); ++i) {
      std::vector<std::string> damaged = words;
      if (words[i] == "text") {
        damaged.pop_back();
      } else {
        damaged[i] = "?";
      }
      const std::string text = absl::StrJoin(damaged, " ");
      EXPECT_EQ(JobStatus::Parse(text + rest), without) << text;
    }
  }
}

TEST(JobStatusTest, JoinsOnlyConsecutiveTicksWithOneReason) {
  const auto drop = [](int second, uint32_t attempt, const char* reason) {
    const absl::Time tick = absl::FromUnixSeconds(second);
    return JobDrop{tick, tick, 1, attempt, reason};
  };
  const auto after = [](const std::vector<JobDrop>& drops) {
    JobStatus status = MakeBusyStatus();  // its last tick is at 720
    for (const JobDrop& each : drops) status.AddDrop(each);
    return status.drops;
  };
  const JobDrop later = drop(840, 1, "a");
  JobDrop both = drop(780, 1, "a");
  const std::vector<JobDrop> joined = after({both, later});
  both.last = later.last;
  both.count = 2;
  EXPECT_EQ(joined, std::vector{both});
  for (const JobDrop& first : {drop(780, 1, "b"), drop(780, 2, "a"),
                               drop(900, 1, "a"), drop(660, 1, "a")})
    EXPECT_EQ(after({first, later}).size(), 2) << first.ToString();
  EXPECT_EQ(after({later, drop(900, 2, "a")}).size(), 2);
  EXPECT_EQ(after(std::vector(20, later)).size(), JobStatus::kHistoryMax);
}

TEST(JobStatusTest, ATickIsNoRetryOfATriggerOfTheSameTime) {
  JobStatus status = {.current = JobRun{.is_triggered = true}};
  status.EndRun(0, absl::ZeroDuration());
  status.current = JobRun();
  EXPECT_EQ(JobStatus::Parse(status.ToString()).current, status.current);
}

TEST(JobStatusTest, JoinsNoDropsAcrossTheCurrentRun) {
  const auto at = absl::FromUnixSeconds;
  JobStatus status;
  status.AddDrop({at(60), at(60), 1, 1, JobDrop::kOverlap});
  status.current = JobRun{.tick = at(120)};
  status.AddDrop({at(180), at(180), 1, 1, JobDrop::kOverlap});
  status.AddDrop({at(240), at(240), 1, 1, JobDrop::kOverlap});
  ASSERT_EQ(status.drops.size(), 2);
  EXPECT_EQ(status.drops[0].count, 2);
}

TEST(JobStatusTest, RetiringCancelsATriggerAndKeepsItsFirstTime) {
  JobStatus status = {.triggered_at = absl::FromUnixSeconds(1)};
  status.Retire(absl::FromUnixSeconds(2));
  status.Retire(absl::FromUnixSeconds(3));
  EXPECT_EQ(status, JobStatus{.retired_at = absl::FromUnixSeconds(2)});
}

}  // namespace
}  // namespace cachalot
