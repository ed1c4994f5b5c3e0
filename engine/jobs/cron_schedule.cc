#include "engine/jobs/cron_schedule.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/checksum.h"
#include "engine/base/typed_duration.h"
#include "engine/jobs/field_text.h"

namespace cachalot {
namespace {

// February 29 falls on each weekday at least once in forty years.
constexpr int kDaysBetweenTicksMax = 41 * 366;
// Bounds the work for a record that is very old.
constexpr int kDaysCountedMax = 400;

struct FieldForm {
  absl::string_view title;
  size_t min = 0;
  size_t max = 0;
  absl::string_view names;  // of the numbers from `min` on
};

constexpr FieldForm kFieldForms[] = {
    {"minute", 0, 59},
    {"hour", 0, 23},
    {"day of the month", 1, 31},
    {"month", 1, 12,
     "january february march april may june july august september october "
     "november december"},
    {"day of the week", 0, 7,
     "sunday monday tuesday wednesday thursday friday saturday"}};

constexpr std::pair<absl::string_view, absl::string_view> kNicknames[] = {
    {"@yearly", "0 0 1 1 *"},  {"@annually", "0 0 1 1 *"},
    {"@monthly", "0 0 1 * *"}, {"@weekly", "0 0 * * 0"},
    {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
    {"@hourly", "0 * * * *"}};

// A number, or at least three letters of a name.
bool ParseValue(absl::string_view text, const FieldForm& form, size_t& value) {
  if (absl::SimpleAtoi(text, &value)) return true;
  value = form.min;
  for (const absl::string_view name : absl::StrSplit(form.names, ' ')) {
    if (text.size() >= 3 && absl::StartsWith(name, text)) return true;
    ++value;
  }
  return false;
}

// "5", "1-5", "*", each perhaps with "/STEP"; or several, with commas.
bool ParseField(absl::string_view text, const FieldForm& form,
                std::bitset<60>& field) {
  using Two = std::pair<absl::string_view, absl::string_view>;
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    const auto [range, by] = Two(absl::StrSplit(item, absl::MaxSplits('/', 1)));
    const auto [from, to] = Two(absl::StrSplit(range, absl::MaxSplits('-', 1)));
    size_t first = form.min;
    size_t last = form.max;
    uint32_t step = 1;
    if (range != item && !absl::SimpleAtoi(by, &step)) return false;
    if (range != "*" && !ParseValue(from, form, first)) return false;
    if (from != range && !ParseValue(to, form, last)) return false;
    if (from == item && item != "*") last = first;
    if (form.max == 7 && last == 0 && first > 0) last = 7;  // "fri-sun"
    if (first < form.min || first > last || last > form.max || step == 0) {
      return false;
    }
    for (size_t i = first; i <= last; i += step) field.set(i);
  }
  return true;
}

}  // namespace

absl::StatusOr<CronSchedule> CronSchedule::Parse(absl::string_view text,
                                                 absl::TimeZone zone) {
  const auto wrong = [text](const auto&... why) {
    return absl::InvalidArgumentError(
        absl::StrCat("the schedule \"", EncodeField(text), "\" ", why...));
  };
  CronSchedule schedule;
  schedule.zone_ = zone;
  schedule.text_ = WithPlainSpaces(StripSpaces(text));
  const std::string lower = absl::AsciiStrToLower(schedule.text_);
  absl::string_view rest = lower;
  if (absl::ConsumePrefix(&rest, "@every")) {
    const absl::Duration every =
        ParseTypedDuration(rest).value_or(absl::ZeroDuration());
    if (every < absl::Milliseconds(10)) {
      return wrong("needs a duration of at least 10ms, such as 90s");
    }
    schedule.every_ = absl::Trunc(every, absl::Milliseconds(1));
    return schedule;
  }
  for (const auto& [nickname, meaning] : kNicknames) {
    if (rest == nickname) rest = meaning;
  }
  if (absl::StartsWith(rest, "@")) {
    return wrong("is not supported; use @hourly, @daily, @weekly, @monthly, ",
                 "@yearly or \"@every 90s\"");
  }
  const std::vector<absl::string_view> fields =
      absl::StrSplit(rest, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  if (fields.size() != std::size(kFieldForms)) {
    return wrong("must have five fields (minute, hour, day, month, weekday), ",
                 "not ", fields.size(), "; quote it, as in '30 2 * * mon-fri'");
  }
  Field* const parsed[] = {&schedule.minutes_, &schedule.hours_,
                           &schedule.days_, &schedule.months_,
                           &schedule.weekdays_};
  for (size_t i = 0; i < fields.size(); ++i) {
    const FieldForm& form = kFieldForms[i];
    if (ParseField(fields[i], form, *parsed[i])) continue;
    return wrong("has an invalid ", form.title, ", \"", EncodeField(fields[i]),
                 "\"; use ", form.min, " to ", form.max,
                 form.names.empty() ? "" : " or a name",
                 ", *, a rising range, a list or a step");
  }
  if (schedule.weekdays_[0]) schedule.weekdays_.set(7);  // both are Sunday
  schedule.weekdays_.reset(0);
  schedule.is_either_day_ =
      !absl::StartsWith(fields[2], "*") && !absl::StartsWith(fields[4], "*");
  schedule.follows_clock_ = absl::StartsWith(fields[0], "*") ||
                            absl::StartsWith(fields[1], "*") ||
                            schedule.hours_.count() == 24;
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

uint64_t CronSchedule::Count(absl::Time first, absl::Time last) const {
  if (last < first) return 0;
  if (every_ > absl::ZeroDuration()) {
    return static_cast<uint64_t>(
        (UpTo(last) - UpTo(first - absl::Nanoseconds(1))) / every_);
  }
  const absl::CivilDay end = absl::ToCivilDay(last, zone_);
  uint64_t count = 0;
  absl::Time counted = absl::InfinitePast();
  for (absl::CivilDay day =
           std::max(absl::ToCivilDay(first, zone_), end - kDaysCountedMax);
       day <= end; ++day) {
    for (const absl::Time tick : TicksOf(day)) {
      if (first <= tick && tick <= last && std::exchange(counted, tick) != tick)
        ++count;
    }
  }
  return count;
}

uint64_t CronSchedule::Fingerprint() const {
  if (every_ > absl::ZeroDuration()) {
    return Checksum(absl::StrCat(absl::ToInt64Milliseconds(every_)));
  }
  return Checksum(absl::StrCat(minutes_.to_string(), hours_.to_string(),
                               days_.to_string(), months_.to_string(),
                               weekdays_.to_string(), is_either_day_ ? 1 : 0,
                               zone_name()));
}

std::string CronSchedule::zone_name() const {
  std::string name = zone_.name();
  while (absl::StartsWith(name, "./") || absl::StartsWith(name, "/./"))
    name.erase(0, 2);
  return name;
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
    if (when.kind == when.SKIPPED && follows_clock_) continue;
    ticks.push_back(when.kind == when.SKIPPED ? when.trans : when.pre);
    if (when.kind == when.REPEATED && follows_clock_) {
      ticks.push_back(when.post);
    }
  }
  std::sort(ticks.begin(), ticks.end());
  return ticks;
}

}  // namespace cachalot
