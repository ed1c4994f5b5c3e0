#include "engine/lifecycle/restored_jobs.h"

#include <string>

#include "absl/strings/match.h"
#include "engine/jobs/job_status.h"
#include "engine/types/backup.h"

namespace cachalot {
namespace {

bool ParseJobRecord(absl::string_view value, absl::Time* tick) {
  return absl::ParseTime(absl::RFC3339_full, value, tick, nullptr);
}

std::string WithoutTrigger(absl::string_view value) {
  JobStatus status = JobStatus::Parse(value);
  if (!status.triggered_at.has_value()) return {value.data(), value.size()};
  status.triggered_at.reset();
  return status.ToString();
}

}  // namespace

void SkipDueRuns(absl::Time now, KeptValue& kept) {
  auto& [key, value] = kept;
  if (!absl::StartsWith(key, kCronPrefix)) return;
  if (absl::EndsWith(key, kJobStatusSuffix)) value = WithoutTrigger(value);
  absl::Time tick;
  if (!ParseJobRecord(value, &tick)) return;
  if (tick < absl::UnixEpoch() || tick >= now) {
    return;
  }
  // The digits below a millisecond identify the schedule
  // (engine/jobs/tick_plan.cc), and stay.
  tick += absl::Ceil(now - tick, absl::Milliseconds(1));
  value = absl::FormatTime(tick, absl::UTCTimeZone());
}

bool AreEqualOnceRestored(absl::string_view key, absl::string_view a,
                          absl::string_view b) {
  if (a == b) return true;
  if (!absl::StartsWith(key, kCronPrefix)) return false;
  absl::Time tick;
  if (ParseJobRecord(a, &tick) && ParseJobRecord(b, &tick)) return true;
  return absl::EndsWith(key, kJobStatusSuffix) &&
         WithoutTrigger(a) == WithoutTrigger(b);
}

}  // namespace cachalot
