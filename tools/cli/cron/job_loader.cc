#include "tools/cli/cron/job_loader.h"

namespace cachalot::tools {
namespace {

constexpr absl::Duration kZoneCheckInterval = absl::Seconds(2);
constexpr absl::Duration kLoadPollInterval = absl::Milliseconds(20);
// Background gives up work that hangs after 30 s.
constexpr absl::Duration kLoadPatience = absl::Seconds(31);

}  // namespace

absl::StatusOr<JobLoader::Change> JobLoader::Turn() {
  if (std::optional<Loaded> loaded = loading_.Take()) {
    const Change change = std::exchange(awaited_, Change::kNone);
    next_ = WaitDeadline::After(kZoneCheckInterval);
    if (*loaded == nullptr) return Change::kNone;
    jobs_ = *std::move(loaded);
    return change;
  }
  if (awaited_ != Change::kNone) {
    if (!next_.has_passed()) return Change::kNone;
    if (std::exchange(awaited_, Change::kNone) == Change::kReloaded)
      return absl::DeadlineExceededError("the file has not been read in 30s");
  }
  if (std::exchange(must_reload_, false)) {
    awaited_ = Change::kReloaded;
    loading_.Start([former = jobs_, load = load_]() -> Loaded {
      auto jobs = std::make_shared<JobSet>(*former);
      load(*jobs);
      return {std::move(jobs)};
    });
  } else if (jobs_->zones.has_files() && next_.has_passed()) {
    awaited_ = Change::kZones;
    loading_.Start([former = jobs_]() -> Loaded {
      ZoneTable zones = former->zones;
      if (!zones.Refresh()) return {nullptr};
      auto jobs = std::make_shared<JobSet>(*former);
      jobs->UseZones(std::move(zones));
      return {std::move(jobs)};
    });
  }
  if (awaited_ != Change::kNone) next_ = WaitDeadline::After(kLoadPatience);
  return Change::kNone;
}

absl::Duration JobLoader::UntilTurn() const {
  if (awaited_ != Change::kNone || must_reload_) return kLoadPollInterval;
  return jobs_->zones.has_files() ? next_.left() : absl::InfiniteDuration();
}

}  // namespace cachalot::tools
