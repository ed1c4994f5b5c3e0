#include "engine/jobs/tick_plan.h"

#include <algorithm>
#include <utility>

namespace cachalot {
namespace {

constexpr absl::Duration kSkippedAge = absl::Minutes(1);
constexpr size_t kErasMax = 16;
// Bounds the search for a tick that two schedules share.
constexpr int kSharedTickStepsMax = 256;

// A record is a time in RFC 3339. Ticks are whole milliseconds, so the six
// digits below carry the fingerprint of the schedule.
absl::Duration FingerprintIn(absl::Time record) {
  return (record - absl::UnixEpoch()) % absl::Milliseconds(1);
}

absl::Duration ShortenFingerprint(uint64_t fingerprint) {
  return absl::Nanoseconds(1 + fingerprint % 999'999);
}

absl::Duration FingerprintOf(const CronSchedule& schedule) {
  return ShortenFingerprint(schedule.Fingerprint());
}

// The first tick of both in (`after`, `through`].
std::optional<absl::Time> FindSharedTick(const CronSchedule& a,
                                         const CronSchedule& b,
                                         absl::Time after, absl::Time through) {
  for (int step = 0; step < kSharedTickStepsMax; ++step) {
    const absl::Time of_a = a.After(after);
    const absl::Time of_b = b.After(after);
    if (std::max(of_a, of_b) > through) break;
    if (of_a == of_b) return of_a;
    after = std::max(of_a, of_b) - absl::Nanoseconds(1);
  }
  return std::nullopt;
}

}  // namespace

TickPlan::TickPlan(CronSchedule schedule, MissedTicks missed,
                   absl::string_view record)
    : schedule_(std::move(schedule)),
      missed_(missed),
      fingerprint_(FingerprintOf(schedule_)),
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

void TickPlan::Reconfigure(CronSchedule schedule, MissedTicks missed,
                           absl::Time now) {
  missed_ = missed;
  std::swap(schedule_, schedule);
  fingerprint_ = FingerprintOf(schedule_);
  if (last_ == absl::InfiniteFuture()) return;
  if (FingerprintOf(schedule) != fingerprint_) {
    if (eras_.size() == kErasMax) eras_.pop_back();
    eras_.push_back({std::move(schedule), now});
  }
  MoveTo(last_);
}

absl::Time TickPlan::DateChange(absl::Time loaded_at, absl::Time now) const {
  if (loaded_at <= last_) return now;
  const absl::Time first = schedule_.After(loaded_at);
  return first > now ? now : std::max(loaded_at, first - absl::Milliseconds(1));
}

void TickPlan::NoteChange(absl::Time now) {
  eras_.push_back({std::nullopt, now});
  MoveTo(last_);
}

bool TickPlan::Identify(absl::string_view schedule,
                        const std::optional<ScheduleNote>& note) {
  const auto adopt = [&](absl::TimeZone zone,
                         std::optional<uint64_t> fingerprint) {
    const absl::StatusOr<CronSchedule> former =
        CronSchedule::Parse(schedule, zone);
    if (!former.ok() || ShortenFingerprint(fingerprint.value_or(
                            former->Fingerprint())) != FingerprintIn(last_))
      return false;
    eras_.front().schedule = *former;
    MoveTo(last_);
    return true;
  };
  if (!is_of_other_schedule_ || eras_.empty()) return false;
  // Loading another time zone would be I/O.
  return adopt(schedule_.zone(), std::nullopt) ||
         adopt(absl::UTCTimeZone(), std::nullopt) ||
         (note.has_value() &&
          adopt(absl::FixedTimeZone(note->utc_offset), note->fingerprint));
}

void TickPlan::ContinueAt(absl::Time next) {
  if (eras_.empty() || next > eras_.front().until || next <= last_ ||
      schedule_.UpTo(next) != next)
    return;
  eras_.front().schedule = schedule_;
  MoveTo(next - absl::Nanoseconds(1));
}

std::optional<absl::Time> TickPlan::FindRestart(absl::Time now) const {
  if (last_ > now + kLeadMax) return now;
  if (!eras_.empty()) {
    if (next_ <= eras_.back().until) return std::nullopt;
    return std::max(last_, eras_.back().until);
  }
  if (is_of_other_schedule_) return std::max(last_, now);
  return std::nullopt;
}

std::optional<absl::Time> TickPlan::FindDue(absl::Time now) const {
  if (next_ > now) return std::nullopt;
  if (missed_ == MissedTicks::kRunAll) return next_;
  const absl::Time latest = LatestDue(now);
  if (missed_ == MissedTicks::kRunOnce || now - latest < kSkippedAge)
    return latest;
  return std::nullopt;
}

std::optional<absl::Time> TickPlan::FindExpired(absl::Time now) const {
  if (next_ > now || NextExpiry() > now) return std::nullopt;
  const std::optional<absl::Time> due = FindDue(now);
  if (!due.has_value()) return LatestDue(now);
  const JobDrop replaced = Between(last_, *due - absl::Nanoseconds(1));
  return replaced.count > 0 ? std::optional(replaced.last) : std::nullopt;
}

absl::Time TickPlan::NextExpiry() const {
  if (missed_ == MissedTicks::kRunAll || next_ == absl::InfiniteFuture())
    return absl::InfiniteFuture();
  return missed_ == MissedTicks::kSkip
             ? std::min(After(next_), next_ + kSkippedAge)
             : After(next_);
}

absl::Time TickPlan::LatestDue(absl::Time now) const {
  absl::Time latest = std::max(next_, schedule_.UpTo(now));
  // Before a change, that one may be a tick of the new schedule alone.
  for (int step = 0; !eras_.empty() && latest > next_ &&
                     After(latest - absl::Nanoseconds(1)) != latest;
       ++step) {
    latest = step < kSharedTickStepsMax
                 ? schedule_.UpTo(latest - absl::Nanoseconds(1))
                 : next_;
  }
  return latest;
}

bool TickPlan::MaySkip(absl::Time now) const {
  return missed_ == MissedTicks::kSkip && now - next_ >= kSkippedAge;
}

const std::string& TickPlan::Record(absl::Time time) {
  std::erase_if(eras_, [time](const Era& era) { return era.until <= time; });
  is_of_other_schedule_ = false;
  MoveTo(time);
  record_ = absl::FormatTime(time - FingerprintIn(time) + fingerprint_,
                             absl::UTCTimeZone());
  return record_;
}

void TickPlan::SkipTo(absl::Time time) {
  if (time > last_) MoveTo(time);
}

JobDrop TickPlan::Between(absl::Time after, absl::Time through) const {
  JobDrop ticks;
  const auto add = [&](const CronSchedule& schedule, absl::Time until) {
    const absl::Time first =
        after < until ? schedule.After(after) : absl::InfiniteFuture();
    if (first > until) return;
    if (ticks.count == 0) ticks.first = first;
    ticks.last = schedule.UpTo(until);
    ticks.count += schedule.Count(first, ticks.last);
  };
  for (const Era& era : eras_) {
    if (era.schedule.has_value())
      add(*era.schedule, std::min(era.until, through));
    after = std::max(after, era.until);
  }
  add(schedule_, through);
  return ticks;
}

absl::Time TickPlan::After(absl::Time time) const {
  for (const Era& era : eras_) {
    if (era.schedule.has_value()) {
      const std::optional<absl::Time> shared =
          FindSharedTick(*era.schedule, schedule_, time, era.until);
      if (shared.has_value()) return *shared;
    }
    time = std::max(time, era.until);
  }
  return schedule_.After(time);
}

void TickPlan::MoveTo(absl::Time last) {
  last_ = last;
  next_ = After(last);
}

}  // namespace cachalot
