#ifndef ENGINE_BASE_TYPED_DURATION_H_
#define ENGINE_BASE_TYPED_DURATION_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace cachalot {

// Reads "1m30s", "1.5 hours", "5min" or "1D". The units go from nanoseconds to
// weeks, in any letter case. Returns nothing if a number other than 0 has no
// unit, or if the duration is negative or infinite.
std::optional<absl::Duration> ParseTypedDuration(absl::string_view text);

}  // namespace cachalot

#endif  // ENGINE_BASE_TYPED_DURATION_H_
