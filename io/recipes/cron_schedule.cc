#include "io/recipes/cron_schedule.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace cachalot {
namespace {

// February 29 falls on each weekday at least once in forty years.
constexpr int kDaysBetweenTicksMax = 41 * 366;

// "5", "1-5", "*", each perhaps with "/STEP"; or several, with commas.
bool ParseField(absl::string_view text, size_t min, size_t max,
                std::bitset<60>& field) {
  using Two = std::pair<absl::string_view, absl::string_view>;
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    const auto [range, by] = Two(absl::StrSplit(item, absl::MaxSplits('/', 1)));
    const auto [from, to] = Two(absl::StrSplit(range, absl::MaxSplits('-', 1)));
    size_t first = min;
    size_t last = max;
    size_t step = 1;
    if (range != item && !absl::SimpleAtoi(by, &step)) return false;
    if (range != "*" && !absl::SimpleAtoi(from, &first)) return false;
    if (from != range && !absl::SimpleAtoi(to, &last)) return false;
    if (from == item && item != "*") last = first;
    if (first < min || first > last || last > max || step == 0 || step > max) {
      return false;
    }
    for (size_t i = first; i <= last; i += step) field.set(i);
  }
  return true;
}

absl::Status Record(const TickRunner& runner, absl::Time tick) {
  return runner.record(absl::FormatTime(tick, absl::UTCTimeZone()));
}

}  // namespace

absl::StatusOr<CronSchedule> CronSchedule::Parse(absl::string_view text,
                                                 absl::TimeZone zone) {
  const auto wrong = [text](absl::string_view why) {
    return absl::InvalidArgumentError(
        absl::StrCat("the schedule \"", text, "\" ", why));
  };
  CronSchedule schedule;
  schedule.zone_ = zone;
  if (absl::ConsumePrefix(&text, "@every ")) {
    absl::Duration& every = schedule.every_;
    if (absl::ParseDuration(text, &every) && every >= absl::Milliseconds(10) &&
        every != absl::InfiniteDuration()) {
      every = absl::Trunc(every, absl::Milliseconds(1));
      return schedule;
    }
    return wrong("needs a duration of at least 10ms, such as 90s");
  }
  const std::vector<absl::string_view> fields =
      absl::StrSplit(text, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  if (fields.size() != 5 || !ParseField(fields[0], 0, 59, schedule.minutes_) ||
      !ParseField(fields[1], 0, 23, schedule.hours_) ||
      !ParseField(fields[2], 1, 31, schedule.days_) ||
      !ParseField(fields[3], 1, 12, schedule.months_) ||
      !ParseField(fields[4], 0, 7, schedule.weekdays_)) {
    return wrong(
        "must be minute (0-59), hour (0-23), day (1-31), month (1-12) and "
        "weekday (0-7), as in \"30 2 * * 1-5\"; or \"@every 90s\"");
  }
  if (schedule.weekdays_[0]) schedule.weekdays_.set(7);  // both are Sunday
  schedule.is_either_day_ =
      !absl::StartsWith(fields[2], "*") && !absl::StartsWith(fields[4], "*");
  if (schedule.After(absl::UnixEpoch()) == absl::InfiniteFuture()) {
    return wrong("is never due");
  }
  return schedule;
}

absl::Time CronSchedule::After(absl::Time time) const {
  if (every_ > absl::ZeroDuration()) return UpTo(time) + every_;
  const absl::CivilDay today = absl::ToCivilDay(time, zone_);
  for (int days = 0; days < kDaysBetweenTicksMax; ++days) {
    const std::vector<absl::Time> ticks = TicksOf(today + days);
    const auto next = std::upper_bound(ticks.begin(), ticks.end(), time);
    if (next != ticks.end()) return *next;
  }
  return absl::InfiniteFuture();
}

absl::Time CronSchedule::UpTo(absl::Time time) const {
  if (every_ > absl::ZeroDuration()) {
    return absl::UnixEpoch() + absl::Floor(time - absl::UnixEpoch(), every_);
  }
  const absl::CivilDay today = absl::ToCivilDay(time, zone_);
  for (int days = 0; days < kDaysBetweenTicksMax; ++days) {
    const std::vector<absl::Time> ticks = TicksOf(today - days);
    const auto next = std::upper_bound(ticks.begin(), ticks.end(), time);
    if (next != ticks.begin()) return *std::prev(next);
  }
  return absl::InfinitePast();
}

std::vector<absl::Time> CronSchedule::TicksOf(absl::CivilDay day) const {
  const auto has = [](const Field& field, int number) {
    return field[static_cast<size_t>(number)];
  };
  const bool is_day = has(days_, day.day());
  const bool is_weekday =
      has(weekdays_, static_cast<int>(absl::GetWeekday(day)) + 1);
  const bool is_due =
      is_either_day_ ? is_day || is_weekday : is_day && is_weekday;
  if (!is_due || !has(months_, day.month())) return {};
  std::vector<absl::Time> ticks;
  for (absl::CivilMinute minute = day; minute < day + 1; ++minute) {
    if (!has(hours_, minute.hour()) || !has(minutes_, minute.minute())) {
      continue;
    }
    const absl::TimeZone::TimeInfo when = zone_.At(minute);
    ticks.push_back(when.kind == when.SKIPPED ? when.trans : when.pre);
    if (when.kind == when.REPEATED && hours_.count() == 24) {
      ticks.push_back(when.post);
    }
  }
  std::sort(ticks.begin(), ticks.end());
  return ticks;
}

absl::Status RunTicks(const CronSchedule& schedule, MissedTicks missed,
                      absl::string_view value, const TickRunner& runner) {
  absl::Time last = absl::InfiniteFuture();
  absl::ParseTime(absl::RFC3339_full, value, &last, nullptr);
  absl::Status status;
  absl::Duration pause;
  while (status.ok() && runner.pause(std::exchange(pause, {}))) {
    const absl::Time now = runner.now();
    if (last > now + absl::Hours(3) || last < absl::UnixEpoch()) {
      status = Record(runner, last = now);
      continue;
    }
    const absl::Time next = schedule.After(last);
    if (next > now) {
      pause = std::min(next - now, absl::Seconds(1));  // the clock may be set
      continue;
    }
    last = missed == MissedTicks::kRunAll ? next
                                          : std::max(next, schedule.UpTo(now));
    if (missed == MissedTicks::kSkip && now - last >= absl::Minutes(1)) {
      continue;
    }
    status = Record(runner, last);
    if (status.ok()) runner.run(last);
  }
  return status;
}

}  // namespace cachalot
