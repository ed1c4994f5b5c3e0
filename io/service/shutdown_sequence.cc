#include "io/service/shutdown_sequence.h"

#include "io/service/service_log.h"

namespace cachalot {

bool ShutdownSequence::Begin(Done done, LossReason reason, bool comes_back,
                             bool hands_over) {
  if (has_left_ && comes_back_ && !comes_back) {
    done({.outcome = Outcome::kRefused,
          .text = "the member has shut down but remains a voter: remove it "
                  "with `cachalot kick` on another member"});
    return false;
  }
  if (has_left_) {
    done({.outcome = Outcome::kOk});
    return false;
  }
  leavers_.push_back(std::move(done));
  if (leavers_.size() > 1) {
    // Whoever says so last wants it to leave for good.
    if (!comes_back && std::exchange(comes_back_, false) &&
        leave_by_ == FastInstant::Never()) {
      driver_.Learn(LeaveRequested{});
    }
    return false;
  }
  leaves_for_ = reason;
  comes_back_ = comes_back;
  hands_over_ = hands_over;
  LogLeaving(driver_.log(), comes_back);
  leave_by_ = driver_.ReadClock().fast + driver_.options().lease.leave_timeout;
  return true;
}

void ShutdownSequence::LeaveIfDue(FastInstant now, const GrantTable& grants) {
  if (!awaits_holders()) return;
  if (!grants.self_releasing().empty() && now < leave_by_) return;
  leave_by_ = FastInstant::Never();
  driver_.Learn(LeaveRequested{.comes_back = comes_back_});
}

void ShutdownSequence::OnLeft() {
  has_left_ = true;
  LogLeft(driver_.log());
  for (Done& done : TakeLeavers()) done({.outcome = Outcome::kOk});
}

}  // namespace cachalot
