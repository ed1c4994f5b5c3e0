#include "io/telemetry/upgrade_log.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/telemetry/log_event.h"

namespace cachalot {

void UpgradeLog::Look(const UpgradeStatus& upgrade) {
  if (!upgrade.pending.empty())
    features_ = absl::StrJoin(upgrade.pending, ", ");
  if (upgrade.state == UpgradeStatus::State::kFinal && is_pending()) {
    LogTo(log_, LogEvent::kUpgradeFinalized, [&] {
      return LogText{
          "the upgrade is finalized, and cannot be rolled back; enabled "
          "features: " +
              features_,
          {{"features", features_}}};
    });
    features_.clear();
  }
  if (upgrade.state != UpgradeStatus::State::kPending) {
    announced_ = absl::InfiniteDuration();
    return;
  }
  const absl::Duration left = upgrade.finalizes_in;
  const absl::Duration days = absl::Ceil(left, absl::Hours(24));
  if (std::exchange(announced_, days) <= days) return;
  LogTo(log_, LogEvent::kUpgradeScheduled, [&] {
    return LogText{
        absl::StrCat("the upgrade will be finalized in ",
                     absl::FormatDuration(absl::Ceil(left, absl::Minutes(1))),
                     ", and cannot be rolled back afterwards; to prevent that, "
                     "run `cachalot upgrade hold`"),
        {{"features", features_},
         {"finalizes_in_ms", absl::ToInt64Milliseconds(left)}}};
  });
}

}  // namespace cachalot
