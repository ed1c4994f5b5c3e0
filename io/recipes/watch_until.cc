#include "io/recipes/watch_until.h"

#include "absl/algorithm/container.h"
#include "io/os/wait_deadline.h"

namespace cachalot {

absl::Status WatchUntil(Coordinator& coordinator, absl::string_view key,
                        WatchOptions watch,
                        absl::FunctionRef<absl::StatusOr<bool>()> is_done,
                        bool (*is_awaited)(const LockEvent&)) {
  const WaitDeadline deadline = WaitDeadline::After(watch.wait);
  watch.from = {};
  do {
    watch.wait = deadline.left();
    // First: what happens while `is_done` reads comes after this cursor.
    const absl::StatusOr<LockEvents> news = coordinator.Watch(key, watch);
    if (is_awaited != nullptr && news.ok() &&
        absl::c_any_of(news->events, is_awaited)) {
      return absl::OkStatus();
    }
    const absl::StatusOr<bool> done = news.ok() ? is_done() : news.status();
    if (done.ok() ? *done : !absl::IsUnavailable(done.status())) {
      return done.status();
    }
    if (done.ok()) watch.from = news->next;
  } while (!deadline.has_passed());
  return absl::DeadlineExceededError("the wait timed out");
}

}  // namespace cachalot
