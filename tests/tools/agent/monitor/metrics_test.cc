#include "tools/agent/monitor/metrics.h"

#include <unistd.h>

#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "engine/types/member.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/telemetry/agent_status.h"
#include "tools/agent/monitor/job_metrics.h"
#include "tools/agent/monitor/process_use.h"
#include "tools/agent/monitor/stuck_locks.h"

namespace cachalot::tools {
namespace {

using testing::HasSubstr;

AgentStatus LeaderStatus() {
  AgentStatus status;
  status.name = "n1";
  status.cluster_name = "locks";
  status.standing = {.joined = true, .has_leader = true, .has_session = true};
  status.role = MemberRole::kLeader;
  status.term = Term(7);
  status.outage.leaderless = absl::Milliseconds(1500);
  status.other_version = 3;
  status.measures.certificate_end = 2;
  status.measures.certificate_warning = 1;
  return status;
}

// Without labels, and without the ending that a part of a histogram has.
std::string MetricOf(absl::string_view series) {
  series = series.substr(0, series.find('{'));
  for (const char* part : {"_bucket", "_sum", "_count"}) {
    absl::ConsumeSuffix(&series, part);
  }
  return std::string(series);
}

// The values by name and labels, each checked as a reader of the format would:
// a value comes after the type of its metric, and none comes twice.
std::map<std::string, double> Parse(const std::string& text) {
  std::map<std::string, double> values;
  std::map<std::string, std::string> types;
  EXPECT_TRUE(absl::EndsWith(text, "\n"));
  const std::vector<std::string> lines =
      absl::StrSplit(text, '\n', absl::SkipEmpty());
  for (const std::string& line : lines) {
    if (absl::StartsWith(line, "# HELP ")) continue;
    if (absl::StartsWith(line, "# TYPE ")) {
      const std::vector<std::string> words = absl::StrSplit(line, ' ');
      EXPECT_EQ(words.size(), 4u) << line;
      EXPECT_TRUE(types.emplace(words[2], words[3]).second) << line;
      EXPECT_EQ(words[3] == "counter", absl::EndsWith(words[2], "_total"))
          << line;
      continue;
    }
    const size_t value_at = line.rfind(' ');
    const std::string series = line.substr(0, value_at);
    const std::string name = MetricOf(series);
    EXPECT_TRUE(types.contains(name)) << line;
    double value = -1;
    EXPECT_TRUE(absl::SimpleAtod(line.substr(value_at + 1), &value)) << line;
    EXPECT_TRUE(values.emplace(series, value).second) << line;
  }
  return values;
}

TEST(MetricsTest, SayWhereTheMemberStands) {
  const auto values = Parse(FormatMetrics(LeaderStatus(), ProcessUse()));
  EXPECT_EQ(values.at("cachalot_ready"), 1);
  EXPECT_EQ(values.at("cachalot_is_leader"), 1);
  EXPECT_EQ(values.at("cachalot_term"), 7);
  EXPECT_EQ(values.at("cachalot_leaderless_seconds"), 1.5);
  EXPECT_EQ(values.at("cachalot_dropped_total{reason=\"other_version\"}"), 3);
  EXPECT_FALSE(values.contains("process_open_fds")) << "not known";
  AgentStatus lost = LeaderStatus();
  lost.standing.has_leader = false;
  EXPECT_EQ(Parse(FormatMetrics(lost, ProcessUse())).at("cachalot_ready"), 0);
}

TEST(MetricsTest, LargeNumbersKeepTheirDigits) {
  const std::string text = FormatMetrics(
      LeaderStatus(), {.cpu_seconds = 1234567.89, .started_at = 1751234567.89});
  EXPECT_THAT(text, HasSubstr("\nprocess_cpu_seconds_total 1234567.89\n"));
  EXPECT_THAT(text, HasSubstr("\nprocess_start_time_seconds 1751234567.89\n"));
}

TEST(MetricsTest, OmitCertificateTimesThatTheAgentDoesNotReport) {
  const std::string end = "cachalot_certificate_end_time_seconds";
  const std::string warning = "cachalot_certificate_warning_time_seconds";
  AgentStatus status = LeaderStatus();
  const auto values = [&status] {
    return Parse(FormatMetrics(status, ProcessUse()));
  };
  EXPECT_EQ(values().at(warning), 1);
  EXPECT_EQ(values().at(end), 2);
  status.measures.certificate_end = 0;  // no certificate
  EXPECT_FALSE(values().contains(end));
}

TEST(MetricsTest, ANameCannotAddLines) {
  AgentStatus status = LeaderStatus();
  status.name = "a\"} 1\ncachalot_ready 0\\\xff";
  const std::string text = FormatMetrics(status, ProcessUse());
  EXPECT_EQ(Parse(text).at("cachalot_ready"), 1);
  EXPECT_THAT(text,
              HasSubstr(R"(name="a\"} 1\\x0acachalot_ready 0\\\\\\xff")"));
}

StuckLocks SomeStuckLocks() {
  return {
      .waits = {.locks = {{{.key = "db"}, {.waited = absl::Minutes(2)}},
                          {{.key = "new"}, {.waited = absl::Seconds(1)}}}},
      .holds = {{.key = "read", .held_for = absl::Minutes(9)},
                {.key = "idle", .is_cached = true, .held_for = absl::Hours(1)},
                {.key = "read", .held_for = absl::Minutes(5)},
                {.key = "db", .held_for = absl::Minutes(3)}}};
}

TEST(MetricsTest, HaveOneSampleForEachLongWaitAndLongHold) {
  const auto values = Parse(FormatStuckLocks(SomeStuckLocks(), true));
  EXPECT_EQ(values.size(), 3);
  EXPECT_EQ(values.at(R"(cachalot_lock_wait_seconds{key="db"})"), 120);
  EXPECT_EQ(values.at(R"(cachalot_lock_hold_seconds{key="read"})"), 540);
}

TEST(MetricsTest, ShowNoKeyIfThePageIsDisabled) {
  const auto values = Parse(FormatStuckLocks(SomeStuckLocks(), false));
  EXPECT_EQ(values.size(), 2);
  EXPECT_EQ(values.at(R"(cachalot_lock_hold_seconds{key=""})"), 540);
}

TEST(MetricsTest, TakeNoListOfAnOlderReleaseForWaits) {
  EXPECT_TRUE(LongestWaits::From({.locks = {{.key = "a"}}}).locks.empty());
}

TEST(MetricsTest, KnowWhatAProcessUses) {
  const ProcessUse use = ReadProcessUse(getpid());
  EXPECT_GT(use.resident_bytes.value_or(0), uint64_t{1} << 20);
  EXPECT_GE(use.open_files.value_or(0), 3u);
  EXPECT_GE(use.open_files_max.value_or(0), use.open_files.value_or(0));
  EXPECT_TRUE(use.cpu_seconds.has_value());
  EXPECT_GT(use.started_at.value_or(0), 1.7e9);
  const ProcessUse none = ReadProcessUse(0);
  EXPECT_FALSE(none.resident_bytes.has_value());
  EXPECT_FALSE(none.open_files.has_value());
}

TEST(MetricsTest, ThePageHasEachOfThem) {
  std::ifstream file("tools/docs/monitoring.md");
  std::stringstream page;
  page << file.rdbuf();
  const JobView job = {.status = {.next_tick = absl::UnixEpoch(),
                                  .history = {{.duration = absl::Seconds(1)}},
                                  .last_success = absl::UnixEpoch()}};
  const std::vector<JobView> jobs = {job};
  std::set<std::string> names = {"cachalot_up"};
  for (const auto& [series, value] :
       Parse(FormatMetrics(LeaderStatus(), ReadProcessUse(getpid())) +
             FormatStuckLocks(SomeStuckLocks(), true) +
             FormatJobMetrics(&jobs) + FormatRefusedFiles({{"h", "/a"}}))) {
    names.insert(MetricOf(series));
  }
  for (const std::string& name : names) {
    EXPECT_THAT(page.str(), HasSubstr(absl::StrCat("`", name, "`")));
  }
}

TEST(MetricsTest, SayWhetherTheLossOfEachZoneIsTolerated) {
  AgentStatus status = LeaderStatus();
  status.survival.zones = {
      {.name = "a", .voters = 2},
      {.name = "b\"", .voters = 1, .is_loss_tolerated = true}};
  const auto values = Parse(FormatMetrics(status, ProcessUse()));
  EXPECT_EQ(values.at(R"(cachalot_zone_voters{failure_zone="a"})"), 2);
  EXPECT_EQ(values.at(R"(cachalot_zone_loss_tolerated{failure_zone="a"})"), 0);
  EXPECT_EQ(values.at(R"(cachalot_zone_loss_tolerated{failure_zone="b\""})"),
            1);
}

TEST(MetricsTest, AMemberWhoseRequestsGetNoAnswerIsNotReady) {
  AgentStatus status = LeaderStatus();
  status.stalled = absl::Seconds(7);
  const auto values = Parse(FormatMetrics(status, ProcessUse()));
  EXPECT_EQ(values.at("cachalot_unanswered_seconds"), 7);
  EXPECT_EQ(values.at("cachalot_ready"), 0);
}

}  // namespace
}  // namespace cachalot::tools
