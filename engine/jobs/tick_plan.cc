#include "engine/jobs/tick_plan.h"

#include <algorithm>
#include <utility>

namespace cachalot {
namespace {

// A record is a time in RFC 3339. Ticks are whole milliseconds, so the six
// digits below carry the fingerprint of the schedule. To 0.9.0 such a record
// still means the same tick.
absl::Duration FingerprintIn(absl::Time record) {
  return (record - absl::UnixEpoch()) % absl::Milliseconds(1);
}

}  // namespace

TickPlan::TickPlan(CronSchedule schedule, MissedTicks missed,
                   absl::string_view record)
    : schedule_(std::move(schedule)),
      missed_(missed),
      fingerprint_(absl::Nanoseconds(1 + schedule_.Fingerprint() % 999'999)),
      record_(record) {
  absl::Time last;
  if (!absl::ParseTime(absl::RFC3339_full, record, &last, nullptr) ||
      last < absl::UnixEpoch() || last == absl::InfiniteFuture()) {
    return;
  }
  // The ticks that 0.9.0 has recorded have no fingerprint.
  is_of_other_schedule_ = FingerprintIn(last) != absl::ZeroDuration() &&
                          FingerprintIn(last) != fingerprint_;
  MoveTo(last);
}

std::optional<absl::Time> TickPlan::FindRestart(absl::Time now) const {
  if (last_ > now + kLeadMax) return now;
  if (is_of_other_schedule_) return std::max(last_, now);
  return std::nullopt;
}

std::optional<absl::Time> TickPlan::FindDue(absl::Time now) {
  if (next_ > now) return std::nullopt;
  if (missed_ == MissedTicks::kRunAll) return next_;
  const absl::Time latest = std::max(next_, schedule_.UpTo(now));
  if (missed_ == MissedTicks::kRunOnce || now - latest < absl::Minutes(1))
    return latest;
  MoveTo(latest);
  return std::nullopt;
}

const std::string& TickPlan::Record(absl::Time time) {
  is_of_other_schedule_ = false;
  MoveTo(time);
  record_ = absl::FormatTime(time - FingerprintIn(time) + fingerprint_,
                             absl::UTCTimeZone());
  return record_;
}

void TickPlan::SkipTo(absl::Time time) {
  if (time > last_) MoveTo(time);
}

void TickPlan::MoveTo(absl::Time last) {
  last_ = last;
  next_ = schedule_.After(last);
}

}  // namespace cachalot
