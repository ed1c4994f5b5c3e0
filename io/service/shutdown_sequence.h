#ifndef IO_SERVICE_SHUTDOWN_SEQUENCE_H_
#define IO_SERVICE_SHUTDOWN_SEQUENCE_H_

#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/types/request.h"
#include "io/driver/engine_driver.h"

namespace cachalot {

// Answers all who have asked a member to leave. The Custodian decides when the
// engine is told. One thread.
class ShutdownSequence {
 public:
  using Done = absl::AnyInvocable<void(Answer&&)>;

  // `driver` is not owned and outlives this object.
  explicit ShutdownSequence(EngineDriver& driver) : driver_(driver) {}

  // False if the member has left: `done` has then been called.
  bool Add(Done done, const LeaveRequested& how);
  // The engine is told to leave in this way.
  void OnRequested(const LeaveRequested& how) { comes_back_ = how.comes_back; }
  void OnLeft();
  // Returns the callers that are refused. A shutdown goes on.
  std::vector<Done> OnRefused();
  std::vector<Done> TakeLeavers();

  bool has_begun() const { return !leavers_.empty() || has_left_; }
  bool has_left() const { return has_left_; }

 private:
  struct Leaver {
    Done done;
    LeaveRequested how;
  };

  EngineDriver& driver_;
  std::vector<Leaver> leavers_;
  bool comes_back_ = false;  // LeaveRequested::comes_back
  bool has_left_ = false;
};

}  // namespace cachalot

#endif  // IO_SERVICE_SHUTDOWN_SEQUENCE_H_
