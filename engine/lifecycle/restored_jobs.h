#ifndef ENGINE_LIFECYCLE_RESTORED_JOBS_H_
#define ENGINE_LIFECYCLE_RESTORED_JOBS_H_

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/kept_values.h"

namespace cachalot {

// A lost cluster may have started any run that was due by `now`. So the record
// of a scheduled job moves there, and its status loses a pending trigger. Other
// values are not changed.
void SkipDueRuns(absl::Time now, KeptValue& kept);

// Whether two values of `key` differ at most in what SkipDueRuns() changes.
bool AreEqualOnceRestored(absl::string_view key, absl::string_view a,
                          absl::string_view b);

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_RESTORED_JOBS_H_
