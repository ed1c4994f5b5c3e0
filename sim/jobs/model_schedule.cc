#include "sim/jobs/model_schedule.h"

#include <cstddef>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"

namespace cachalot::sim {
namespace {

enum CronField : size_t { kMinute, kHour, kDay, kMonth, kWeekday };

struct FieldRange {
  int64_t min = 0;
  int64_t max = 0;
  int64_t first_max = 0;  // so that each schedule has a tick in every month
  const char* names = nullptr;
};

constexpr FieldRange kFieldRanges[] = {
    {0, 59, 59},
    {0, 23, 23},
    {1, 31, 28},
    {1, 12, 12, "JanFebMarAprMayJunJulAugSepOctNovDec"},
    {0, 7, 6, "SunMonTueWedThuFriSatSun"}};

// Adds the numbers of a random item of a list, and returns its text.
std::string DrawItem(Chance& chance, const FieldRange& range,
                     std::set<int64_t>& numbers) {
  const bool is_all = chance.Happens(Rate::Percent(35));
  const bool is_range = is_all || chance.Happens(Rate::Percent(50));
  const int64_t first =
      is_all ? range.min : chance.Between(range.min, range.first_max);
  const int64_t last = is_all     ? range.max
                       : is_range ? chance.Between(first, range.max)
                                  : first;
  const int64_t step =
      is_range ? chance.Pick(std::vector<int64_t>{1, 1, 2, 5}) : 1;
  for (int64_t number = first; number <= last; number += step)
    numbers.insert(number);
  // "Sun-Sun" would be one day.
  const bool has_names = range.names != nullptr && last - first != 7 &&
                         chance.Happens(Rate::Percent(50));
  const auto spell = [&](int64_t number) {
    return has_names ? std::string(range.names + 3 * (number - range.min), 3)
                     : absl::StrCat(number);
  };
  std::string text = is_all     ? "*"
                     : is_range ? spell(first) + "-" + spell(last)
                                : spell(first);
  if (step > 1) absl::StrAppend(&text, "/", step);
  return text;
}

}  // namespace

ModelSchedule::ModelSchedule(Chance& chance)
    : zone_(absl::FixedTimeZone(static_cast<int>(chance.Around0(-20, 24)) *
                                1800)) {
  for (size_t i = 0; i < fields_.size(); ++i) {
    std::string list = DrawItem(chance, kFieldRanges[i], fields_[i]);
    if (chance.Happens(Rate::Percent(25)))
      list += "," + DrawItem(chance, kFieldRanges[i], fields_[i]);
    if ((i == kDay || i == kWeekday) && list[0] == '*') is_either_day_ = false;
    if (i > 0) text_ += chance.Happens(Rate::Percent(20)) ? '\t' : ' ';
    text_ += list;
  }
  if (fields_[kWeekday].contains(0)) fields_[kWeekday].insert(7);
}

absl::Time ModelSchedule::After(absl::Time time) const {
  for (absl::CivilDay day = absl::ToCivilDay(time, zone_);; ++day) {
    const bool is_day = fields_[kDay].contains(day.day());
    const bool is_weekday = fields_[kWeekday].contains(
        static_cast<int64_t>(absl::GetWeekday(day)) + 1);
    if (!fields_[kMonth].contains(day.month()) ||
        !(is_either_day_ ? is_day || is_weekday : is_day && is_weekday))
      continue;
    for (const int64_t hour : fields_[kHour]) {
      for (const int64_t minute : fields_[kMinute]) {
        const absl::Time tick = absl::FromCivil(day, zone_) +
                                absl::Hours(hour) + absl::Minutes(minute);
        if (tick > time) return tick;
      }
    }
  }
}

}  // namespace cachalot::sim
