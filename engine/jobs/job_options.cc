#include "engine/jobs/job_options.h"

#include "engine/base/checksum.h"

namespace cachalot {

absl::Duration JobOptions::delay() const {
  const int64_t range = absl::ToInt64Milliseconds(policy.spread);
  if (range <= 0) return absl::ZeroDuration();
  return absl::Milliseconds(Checksum(name) % static_cast<uint64_t>(range));
}

}  // namespace cachalot
