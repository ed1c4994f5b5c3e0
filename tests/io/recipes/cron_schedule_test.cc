#include "io/recipes/cron_schedule.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using testing::ElementsAre;

constexpr char kFormat[] = "%Y-%m-%d %H:%M";

absl::Time Utc(const std::string& text) {
  absl::Time time;
  EXPECT_TRUE(absl::ParseTime(kFormat, text, &time, nullptr)) << text;
  return time;
}

// The next three, in UTC.
std::vector<std::string> Ticks(const char* text, const char* from,
                               const char* zone_name = "UTC") {
  absl::TimeZone zone;
  EXPECT_TRUE(absl::LoadTimeZone(zone_name, &zone));
  const CronSchedule schedule = CronSchedule::Parse(text, zone).value();
  std::vector<std::string> ticks;
  for (absl::Time tick = Utc(from); ticks.size() < 3;) {
    tick = schedule.After(tick);
    EXPECT_EQ(schedule.UpTo(schedule.After(tick) - absl::Seconds(1)), tick);
    ticks.push_back(absl::FormatTime(kFormat, tick, absl::UTCTimeZone()));
  }
  return ticks;
}

TEST(CronScheduleTest, ReadsWhatACrontabSays) {
  EXPECT_THAT(
      Ticks("*/25 23 * * *", "2026-12-31 23:00"),
      ElementsAre("2026-12-31 23:25", "2026-12-31 23:50", "2027-01-01 23:00"));
  // The 28th, or a Sunday.
  EXPECT_THAT(
      Ticks("0 6 28 * 0", "2026-12-25 00:00"),
      ElementsAre("2026-12-27 06:00", "2026-12-28 06:00", "2027-01-03 06:00"));
  EXPECT_THAT(
      Ticks("1,5-6 0 29 2 *", "2096-02-29 00:01"),
      ElementsAre("2096-02-29 00:05", "2096-02-29 00:06", "2104-02-29 00:01"));
  for (const char* wrong :
       {"", "* * * *", "60 * * * *", "*/0 * * * *", "5-1 * * * *", "1, * * * *",
        "* * 0 * *", "0 0 30 2 *", "* * * * mo", "@reboot", "* * * * * *",
        "@every 0s", "@every inf"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(CronSchedule::Parse(wrong).status()))
        << wrong;
  }
}

TEST(CronScheduleTest, NamesAndNicknamesMeanWhatTheirNumbersDo) {
  for (const auto& [typed, meant] :
       {std::pair("0 9 * * MON-FRI", "0 9 * * 1-5"),
        {"0 0 1 jan,July *", "0 0 1 1,7 *"},
        {"0 0 * * fri-sun", "0 0 * * 0,5,6"},
        {"*/60 * * * *", "0 * * * *"},
        {"0 */24 * * *", "0 0 * * *"},
        {" @Daily\r\n", "0 0 * * *"},
        {"@hourly", "0 * * * *"},
        {"@weekly", "0 0 * * 7"},
        {"@every 1d", "@every 24h"}}) {
    EXPECT_EQ(Ticks(typed, "2026-12-25 10:00"),
              Ticks(meant, "2026-12-25 10:00"));
    EXPECT_EQ(CronSchedule::Parse(typed)->Fingerprint(),
              CronSchedule::Parse(meant)->Fingerprint())
        << typed;
  }
}

TEST(CronScheduleTest, AnErrorNamesTheField) {
  EXPECT_THAT(std::string(CronSchedule::Parse("0 24 * * *").status().message()),
              testing::HasSubstr("invalid hour, \"24\"; use 0 to 23"));
}

TEST(CronScheduleTest, DaylightSavingNeitherSkipsNorDoublesAJob) {
  EXPECT_THAT(
      Ticks("30 2 * * *", "2026-03-28 00:00", "Europe/Berlin"),
      ElementsAre("2026-03-28 01:30", "2026-03-29 01:00", "2026-03-30 00:30"));
  EXPECT_THAT(
      Ticks("30 2 * * *", "2026-10-24 00:00", "Europe/Berlin"),
      ElementsAre("2026-10-24 00:30", "2026-10-25 00:30", "2026-10-26 01:30"));
  EXPECT_THAT(
      Ticks("30 * * * *", "2026-10-25 00:00", "Europe/Berlin"),
      ElementsAre("2026-10-25 00:30", "2026-10-25 01:30", "2026-10-25 02:30"));
}

TEST(CronScheduleTest, AScheduleWithAWildcardFollowsTheClock) {
  EXPECT_THAT(
      Ticks("17 * * * *", "2026-03-29 00:00", "Europe/Berlin"),
      ElementsAre("2026-03-29 00:17", "2026-03-29 01:17", "2026-03-29 02:17"));
  EXPECT_THAT(
      Ticks("5 */2 * * *", "2026-10-25 00:00", "Europe/Berlin"),
      ElementsAre("2026-10-25 00:05", "2026-10-25 01:05", "2026-10-25 03:05"));
}

// An hourly job, whose runners see the clock at given times of one day.
class RunTicksTest : public testing::Test {
 protected:
  // The hours of the ticks that run.
  std::vector<int> RunAt(std::vector<std::string> times,
                         MissedTicks missed = MissedTicks::kRunOnce) {
    size_t now = 0;
    std::vector<int> hours;
    const TickRunner runner = {
        .now = [&] { return Utc("2026-12-25 " + times[now]); },
        .pause =
            [&](absl::Duration pause) {
              return pause == absl::ZeroDuration() || ++now < times.size();
            },
        .record =
            [&](const std::string& value) {
              if (recording_.ok()) value_ = value;
              return recording_;
            },
        .run =
            [&](absl::Time tick) {
              hours.push_back(
                  absl::ToCivilHour(tick, absl::UTCTimeZone()).hour());
            }};
    EXPECT_EQ(RunTicks(*CronSchedule::Parse(schedule_, zone_), missed,
                       std::string(value_), runner),
              recording_);
    return hours;
  }

  std::string schedule_ = "0 * * * *";
  absl::TimeZone zone_;
  std::string value_;
  absl::Status recording_;
};

TEST_F(RunTicksTest, NoTickRunsTwiceWhenClocksGoBack) {
  EXPECT_THAT(RunAt({"09:30", "10:00", "08:59", "09:00", "10:00"}),
              ElementsAre(10));
  EXPECT_THAT(RunAt({"09:59", "10:00", "11:00"}), ElementsAre(11));
}

TEST_F(RunTicksTest, AClockThatWasFarAheadDoesNotStopTheJob) {
  EXPECT_THAT(RunAt({"09:30", "23:00"}), ElementsAre(23));
  EXPECT_THAT(RunAt({"09:40", "10:00"}), ElementsAre(10));
}

TEST_F(RunTicksTest, MissedTicksRunAsThePolicySays) {
  EXPECT_THAT(RunAt({"01:30"}), ElementsAre());
  EXPECT_THAT(RunAt({"04:30"}, MissedTicks::kRunAll), ElementsAre(2, 3, 4));
  EXPECT_THAT(RunAt({"07:30"}, MissedTicks::kRunOnce), ElementsAre(7));
  EXPECT_THAT(RunAt({"10:30", "11:00"}, MissedTicks::kSkip), ElementsAre(11));
}

TEST_F(RunTicksTest, AScheduleCountsFromItsChange) {
  schedule_ = "0 3 * * *";
  EXPECT_THAT(RunAt({"02:59", "03:00"}), ElementsAre(3));
  schedule_ = "0 3,4,12 * * *";
  EXPECT_THAT(RunAt({"10:00"}), ElementsAre());
  EXPECT_THAT(RunAt({"13:00"}), ElementsAre(12));
  zone_ = absl::FixedTimeZone(-2 * 3600);
  EXPECT_THAT(RunAt({"15:00"}), ElementsAre());
}

TEST_F(RunTicksTest, AChangeOfScheduleRepeatsNoTickOfAClockThatIsAhead) {
  EXPECT_THAT(RunAt({"09:30", "10:00"}), ElementsAre(10));
  schedule_ = "0 10,11 * * *";
  EXPECT_THAT(RunAt({"09:59", "10:00", "11:00"}), ElementsAre(11));
}

// 0.9.0 has stored the tick alone.
TEST_F(RunTicksTest, ARecordWithoutAFingerprintIsContinued) {
  value_ = "2026-12-25T08:00:00+00:00";
  EXPECT_THAT(RunAt({"09:30"}), ElementsAre(9));
  EXPECT_THAT(value_, testing::StartsWith("2026-12-25T09:00:00.000"));
  absl::Time time;
  EXPECT_TRUE(absl::ParseTime(absl::RFC3339_full, value_, &time, nullptr));
}

TEST_F(RunTicksTest, ATickThatIsNotRecordedDoesNotRun) {
  RunAt({"01:30"});
  recording_ = absl::FailedPreconditionError("lost");
  EXPECT_THAT(RunAt({"02:00"}), ElementsAre());
}

}  // namespace
}  // namespace cachalot
