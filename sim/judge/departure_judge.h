#ifndef SIM_JUDGE_DEPARTURE_JUDGE_H_
#define SIM_JUDGE_DEPARTURE_JUDGE_H_

#include "engine/types/event.h"
#include "engine/types/instant.h"
#include "sim/checkers/departure.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

struct JudgedStep;

// Judges that a node had a reason to give up its cluster in this step.
void CheckGivenUp(const JudgedStep& step);

// Judges how one process leaves its cluster, or refuses to.
class DepartureJudge {
 public:
  void NoteRequest(const JudgedStep& step, const LeaveRequested& leave);
  void NoteRefusedDeparture(const JudgedStep& step);
  // Judges the step in which the node gives up its place. The process may crash
  // before it reports that, and its last save may count all the same.
  void NoteDeparture(const JudgedStep& step);

  bool leaves() const { return leaves_; }
  Fate fate() const { return fate_; }

 private:
  bool TakesQuorumAlong(const JudgedStep& step) const;

  // When leave_timeout ends; never: it was not asked to leave.
  Deadline leave_by_;
  bool leaves_ = false;
  bool is_forced_ = false;
  bool has_left_ = false;
  RealInstant asked_to_leave_at_;
  RealInstant refused_at_;      // when it last refused to leave
  bool comes_back_ = false;     // it was asked to keep its place
  bool left_before_ = false;    // Memory::has_left is about an earlier id
  Fate fate_ = Fate::kCrashed;  // should it stop now
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_DEPARTURE_JUDGE_H_
