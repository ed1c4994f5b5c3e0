#ifndef IO_SERVICE_SHUTDOWN_SEQUENCE_H_
#define IO_SERVICE_SHUTDOWN_SEQUENCE_H_

#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/types/request.h"
#include "io/driver/engine_driver.h"
#include "io/service/grant_table.h"

namespace cachalot {

// How a member leaves: it waits for the holders that release their locks
// themselves, tells the engine, and answers all who asked. One thread.
class ShutdownSequence {
 public:
  using Done = absl::AnyInvocable<void(Answer&&)>;

  // `driver` is not owned and outlives this object.
  explicit ShutdownSequence(EngineDriver& driver) : driver_(driver) {}

  // True for the first call: holders are to be told `reason` then.
  // `hands_over`: portable grants stay with their holders.
  bool Begin(Done done, LossReason reason, const LeaveRequested& how,
             bool hands_over);
  // Leaves as soon as nobody has anything to end before it.
  void LeaveIfDue(FastInstant now, const GrantTable& grants);
  void OnLeft();
  // Returns the callers that are refused. A shutdown goes on.
  std::vector<Done> OnRefused();
  std::vector<Done> TakeLeavers();

  bool has_begun() const { return !leavers_.empty() || has_left_; }
  bool awaits_holders() const { return leave_by_ != FastInstant::Never(); }
  bool hands_over() const { return hands_over_; }
  bool has_left() const { return has_left_; }
  LossReason reason() const { return leaves_for_; }
  FastInstant NextDeadline() const { return leave_by_; }

 private:
  struct Leaver {
    Done done;
    LeaveRequested how;
  };

  // Tells the engine what satisfies all of `leavers_`.
  void TellEngine();

  EngineDriver& driver_;
  std::vector<Leaver> leavers_;
  LossReason leaves_for_ = LossReason::kLeft;
  bool comes_back_ = false;  // LeaveRequested::comes_back
  bool hands_over_ = false;
  // Until when it waits for holders; Never(): it does not.
  FastInstant leave_by_ = FastInstant::Never();
  bool has_left_ = false;
};

}  // namespace cachalot

#endif  // IO_SERVICE_SHUTDOWN_SEQUENCE_H_
