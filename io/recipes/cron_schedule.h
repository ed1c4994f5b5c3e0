#ifndef IO_RECIPES_CRON_SCHEDULE_H_
#define IO_RECIPES_CRON_SCHEDULE_H_

#include <bitset>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"

namespace cachalot {

// When a job is due: its ticks. Reads no clock. A copyable value.
//
// A time of day that daylight saving skips is due when the clocks change. One
// that comes twice is due once, unless the job runs in every hour.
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

  // Equal for schedules with the same ticks and zone, however they are spelled,
  // and in every release.
  uint64_t Fingerprint() const;

  const std::string& text() const { return text_; }
  const absl::TimeZone& zone() const { return zone_; }

 private:
  using Field = std::bitset<60>;

  CronSchedule() = default;
  std::vector<absl::Time> TicksOf(absl::CivilDay day) const;  // rising

  std::string text_;
  absl::Duration every_;  // zero: the fields count
  absl::TimeZone zone_;
  Field minutes_, hours_, days_, months_, weekdays_;
  bool is_either_day_ = false;  // day and weekday are both given
};

// What becomes of ticks that were due while nobody could run them.
enum class MissedTicks : uint8_t {
  kSkip,     // the latest runs if it is less than a minute old
  kRunOnce,  // the latest runs
  kRunAll,   // each runs, the oldest first
};

// What RunTicks() needs of the process that holds the job's lock.
struct TickRunner {
  std::function<absl::Time()> now;
  // Waits for so long, which may be zero. False: no more ticks are to run.
  std::function<bool(absl::Duration)> pause;
  // Writes the value of the lock, so that it stays. It should verify the lock
  // first: a write that is sent without a quorum may commit after the lock is
  // lost, and then its tick is recorded but never runs.
  std::function<absl::Status(const std::string& value)> record;
  std::function<void(absl::Time tick)> run;
};

// Runs the ticks after the one that `value` has recorded, until `pause` says no
// or `record` fails. A tick is recorded before it runs, so none runs twice,
// whoever has the lock next. But a record that is
// more than three hours ahead is taken for the work of a wrong clock, and is
// ignored; cron(8) has the same bound. If another schedule wrote the record,
// the ticks count from now.
absl::Status RunTicks(const CronSchedule& schedule, MissedTicks missed,
                      absl::string_view value, const TickRunner& runner);

}  // namespace cachalot

#endif  // IO_RECIPES_CRON_SCHEDULE_H_
