#include "engine/lifecycle/wait_report.h"

#include <utility>

#include "absl/time/time.h"
#include "engine/types/observer.h"

namespace cachalot {
namespace {

constexpr absl::Duration kWaitReportDelay = absl::Seconds(3);

}  // namespace

void WaitReport::Update(const NodeCore& core, const AwaitedOrder& awaited) {
  const bool waits = awaited.kind != AwaitedOrder::Kind::kNone;
  if (std::exchange(kind_, awaited.kind) != awaited.kind)
    report_at_ =
        waits ? core.now.slow + kWaitReportDelay : SlowInstant::Never();
  if (waits ? core.now.slow < report_at_ : !is_reported_) return;
  report_at_ = SlowInstant::Never();
  is_reported_ = waits;
  core.Observe([&] { return OrderAwaited{awaited}; });
}

}  // namespace cachalot
