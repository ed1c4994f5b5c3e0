#ifndef IO_RECIPES_WATCH_UNTIL_H_
#define IO_RECIPES_WATCH_UNTIL_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/api/coordinator.h"
#include "io/api/lock_query.h"

namespace cachalot {

// Calls `is_done` now, and again after events of what is watched, until it says
// true. Goes on through times without a leader; then `watch.wait` may be
// exceeded by LeaseOptions::request_timeout. `watch.from` is not read.
// An event that `is_awaited` ends the wait, too.
//
// Errors: DeadlineExceeded, and those of `is_done` and Coordinator::Watch()
// except Unavailable.
absl::Status WatchUntil(Coordinator& coordinator, absl::string_view key,
                        WatchOptions watch,
                        absl::FunctionRef<absl::StatusOr<bool>()> is_done,
                        bool (*is_awaited)(const LockEvent&) = nullptr);

}  // namespace cachalot

#endif  // IO_RECIPES_WATCH_UNTIL_H_
