#ifndef IO_TELEMETRY_UPGRADE_LOG_H_
#define IO_TELEMETRY_UPGRADE_LOG_H_

#include <string>

#include "absl/time/time.h"
#include "engine/types/member.h"
#include "io/telemetry/log.h"

namespace cachalot {

// Logs that an upgrade will be finalized, when its waiting period begins and
// once on each day of it, and then that it has been finalized.
class UpgradeLog {
 public:
  // `log` is not owned, and may be null.
  explicit UpgradeLog(Logger* log) : log_(log) {}

  void Look(const UpgradeStatus& upgrade);
  // Whether it has seen pending features, but not yet their finalization.
  bool is_pending() const { return !features_.empty(); }

 private:
  Logger* const log_;
  std::string features_;
  // What was left at the last announcement, rounded up to whole days.
  absl::Duration announced_ = absl::InfiniteDuration();
};

}  // namespace cachalot

#endif  // IO_TELEMETRY_UPGRADE_LOG_H_
