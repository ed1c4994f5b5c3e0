#ifndef ENGINE_JOBS_CRON_SCHEDULE_H_
#define ENGINE_JOBS_CRON_SCHEDULE_H_

#include <bitset>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"

namespace cachalot {

// When a job is due: its ticks. Reads no clock. A copyable value.
//
// A time of day that daylight saving skips is due when the clocks change. One
// that comes twice is due once. As under Debian's cron(8), neither applies if
// the minute or the hour begins with "*": such a job follows the clock, and so
// does one that runs in every hour.
class CronSchedule {
 public:
  // `text`: minute, hour, day, month and weekday as in crontab(5)
  // ("30 2 * * mon-fri", "*/10 * * * *", "@daily"); or "@every 90s", for the
  // multiples of a duration of at least 10 ms since 1970.
  // Errors: InvalidArgument (also if it is never due).
  static absl::StatusOr<CronSchedule> Parse(
      absl::string_view text, absl::TimeZone zone = absl::UTCTimeZone());

  // The first tick after `time`, and the last one that is not.
  absl::Time After(absl::Time time) const;
  absl::Time UpTo(absl::Time time) const;
  // The number of ticks from `first` to `last`, both included. For five fields,
  // it looks at no more than the last 400 days.
  uint64_t Count(absl::Time first, absl::Time last) const;

  // Equal for schedules with the same times of day, days and zone, however they
  // are spelled, and in every release.
  uint64_t Fingerprint() const;

  const std::string& text() const { return text_; }
  const absl::TimeZone& zone() const { return zone_; }
  // Abseil loads the rules of a name once, so new rules are loaded as "./NAME"
  // or "/./PATH". This is the name without that prefix.
  std::string zone_name() const;

 private:
  using Field = std::bitset<60>;

  CronSchedule() = default;
  std::vector<absl::Time> TicksOf(absl::CivilDay day) const;  // rising

  std::string text_;
  absl::Duration every_;  // zero: the fields count
  absl::TimeZone zone_;
  Field minutes_, hours_, days_, months_, weekdays_;
  bool is_either_day_ = false;  // day and weekday are both given
  bool follows_clock_ = false;  // when daylight saving begins or ends
};

// What becomes of ticks that were due while nobody could run them.
enum class MissedTicks : uint8_t {
  kSkip,     // the latest runs if it is less than a minute old
  kRunOnce,  // the latest runs
  kRunAll,   // each runs, the oldest first
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_CRON_SCHEDULE_H_
