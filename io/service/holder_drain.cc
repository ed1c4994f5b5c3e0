#include "io/service/holder_drain.h"

#include <algorithm>
#include <string>
#include <utility>

#include "io/service/end_log.h"
#include "io/service/exit_watch.h"
#include "io/service/lock_service.h"
#include "io/service/status_codes.h"

namespace cachalot {

void HolderDrain::Begin(absl::Duration timeout, Done done) {
  const FastInstant deadline =
      service_.ReadClock().fast + std::max(timeout, absl::ZeroDuration());
  callers_.insert(
      std::ranges::upper_bound(callers_, deadline, {}, &Caller::deadline),
      {deadline, std::move(done)});
  service_.work().CloseForRunners();
  if (!begun_.request_stop()) return;
  service_.EndWaits();
  service_.RecallCachedLocks();
}

void HolderDrain::Advance(FastInstant now) {
  if (callers_.empty()) return;
  // A runner of a scheduled job still has to record its last run.
  if (grants_.all().size() == 0 && !service_.HasOpenChanges() &&
      !service_.work().has_runners())
    Close();
  if (NextDeadline() > now) return;
  Done done = std::move(callers_.front().done);
  callers_.erase(callers_.begin());
  absl::Status result = TimeOut();
  Close();
  done(std::move(result));
}

FastInstant HolderDrain::NextDeadline() const {
  return callers_.empty() ? FastInstant::Never() : callers_.front().deadline;
}

void HolderDrain::Abandon() { Finish(service_.ClosedError()); }

absl::Status HolderDrain::TimeOut() {
  std::vector<std::string> keys =
      grants_.ListKeys([](const Grant&) { return true; });
  if (keys.empty()) return absl::OkStatus();
  if (!has_left_holders_.exchange(true)) WatchForExit();
  LogText text = WithKeys(
      "the drain timed out, and these locks are still held: ", std::move(keys));
  absl::Status status = absl::DeadlineExceededError(text.message);
  LogOrPrint(service_.driver().log(), LogEvent::kDrainTimedOut,
             std::move(text));
  return status;
}

void HolderDrain::Close() {
  if (std::exchange(is_closing_, true)) return;
  service_.Shutdown([this](const Answer& answer) {
    is_closing_ = false;
    Finish(ToStatus(answer));
  });
}

void HolderDrain::Finish(const absl::Status& status) {
  for (Caller& caller : std::exchange(callers_, {})) caller.done(status);
}

}  // namespace cachalot
