#ifndef IO_SERVICE_SHUTDOWN_SEQUENCE_H_
#define IO_SERVICE_SHUTDOWN_SEQUENCE_H_

#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/types/request.h"
#include "io/driver/engine_driver.h"

namespace cachalot {

// How a member leaves: it waits for its holders, tells the engine, and answers
// all who asked. One thread.
class ShutdownSequence {
 public:
  using Done = absl::AnyInvocable<void(Answer&&)>;

  // `driver` is not owned and outlives this object.
  explicit ShutdownSequence(EngineDriver& driver) : driver_(driver) {}

  // True for the first call: holders are to be told then.
  bool Begin(Done done, const LeaveRequested& how);
  // No holder is left to wait for. REQUIRES: awaits_holders().
  void Proceed();
  void OnLeft();
  // Returns the callers that are refused. A shutdown goes on.
  std::vector<Done> OnRefused();
  std::vector<Done> TakeLeavers();

  bool has_begun() const { return !leavers_.empty() || has_left_; }
  bool awaits_holders() const { return awaits_holders_; }
  bool has_left() const { return has_left_; }

 private:
  struct Leaver {
    Done done;
    LeaveRequested how;
  };

  // Tells the engine what satisfies all of `leavers_`.
  void TellEngine();

  EngineDriver& driver_;
  std::vector<Leaver> leavers_;
  bool comes_back_ = false;  // LeaveRequested::comes_back
  bool awaits_holders_ = false;
  bool has_left_ = false;
};

}  // namespace cachalot

#endif  // IO_SERVICE_SHUTDOWN_SEQUENCE_H_
