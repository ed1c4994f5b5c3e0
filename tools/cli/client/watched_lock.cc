#include "tools/cli/client/watched_lock.h"

namespace cachalot::tools {

void LockCondition::Note(const LeaseNotice& notice) {
  const NotifyHolder& change = notice.change;
  valid_until = std::max(valid_until, change.lease_end);
  stop_by = notice.stop_by;
  span = notice.span;
  const LockEnd why = {.reason = change.reason, .text = notice.words};
  const bool has_ended = change.belief == Belief::kLost &&
                         (change.reason == LossReason::kReleased ||
                          change.reason == LossReason::kClosed);
  if (notice.is_gone || has_ended) {
    loss = why;
    if (why.text.empty()) loss->text = "the agent closed the connection";
  } else if (change.belief == Belief::kSuspect &&
             (change.reason != LossReason::kNone || !notice.words.empty())) {
    revocation = why;
  }
}

}  // namespace cachalot::tools
