#include "engine/lifecycle/restore_hold.h"

#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/command.h"
#include "engine/types/features.h"

namespace cachalot {
namespace {

constexpr absl::Duration kHoldLookInterval = absl::Seconds(1);
// A hold is renewed when less than this is left of its minute.
constexpr absl::Duration kHoldLeftMin = absl::Seconds(50);
constexpr absl::Duration kStalledAfter = absl::Minutes(1);

// The table stays closed if the part says that values are `missing`.
void SubmitEmptyPart(NodeCore& core, RequestRouter& router, uint64_t source,
                     uint32_t missing) {
  const uint32_t taken = core.table().restore().taken;
  std::vector<LockCommand> part = {
      RestoreValues{.session = core.client.session(),
                    .source = source,
                    .first = taken,
                    .total = taken + missing}};
  router.Submit(core, part);
}

}  // namespace

void RestoreHold::Fire(NodeCore& core, RequestRouter& router, bool sends) {
  if (core.identity.cluster.IsNone()) {
    taken_since_ = next_look_ = SlowInstant::Never();
    return;
  }
  const RestoreProgress& progress = core.table().restore();
  // Only a founder's identity has a quarantine.
  if (progress.source != 0 || core.client.has_session() ||
      core.identity.quarantine == absl::ZeroDuration())
    named_ = 0;
  const bool is_held = core.options.keeps_log && !core.leader().IsNone() &&
                       progress.closed_until != ClusterTime() &&
                       core.IsClosed();
  if (!is_held) {
    taken_since_ = SlowInstant::Never();
  } else if (taken_since_ == SlowInstant::Never() || taken_ != progress.taken) {
    taken_ = progress.taken;
    taken_since_ = core.now.slow;
  }
  const bool may_name = named_ != 0 && core.consensus.leads() &&
                        core.IsClosed() &&
                        HasBaseFeatures(core.consensus.committed_features());
  if (sends || (!is_held && !may_name)) {
    next_look_ = SlowInstant::Never();
    return;
  }
  if (next_look_ != SlowInstant::Never() && core.now.slow < next_look_) return;
  next_look_ = core.now.slow + kHoldLookInterval;
  if (may_name) {
    SubmitEmptyPart(core, router, named_, /*missing=*/1);
  } else if (core.consensus.leads() &&
             progress.closed_until <
                 core.consensus.TimeAt(core.now.slow) + kHoldLeftMin) {
    SubmitEmptyPart(core, router, progress.source, /*missing=*/1);
  }
}

void RestoreHold::End(NodeCore& core, RequestRouter& router) const {
  if (IsStalled(core))
    SubmitEmptyPart(core, router, core.table().restore().source, /*missing=*/0);
}

bool RestoreHold::IsStalled(const NodeCore& core) const {
  return taken_since_ != SlowInstant::Never() &&
         taken_since_ + kStalledAfter <= core.now.slow;
}

}  // namespace cachalot
