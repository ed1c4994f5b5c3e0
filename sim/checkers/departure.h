#ifndef SIM_CHECKERS_DEPARTURE_H_
#define SIM_CHECKERS_DEPARTURE_H_

#include <cstdint>

#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// How a node ended.
enum class Fate : uint8_t {
  kUnknown,      // it runs, or was never seen
  kCrashed,      // it did not leave, or is to come back
  kLeft,         // it was asked to leave, and left as CheckDeparture() demands
  kLeftAlone,    // the same, but it knew of no member that stayed
  kLeftByForce,  // it was forced, and leave_timeout passed
  kStartedOver,  // its process joined another cluster under another name
};

// A node in the step in which it gives up its place, or stops to keep it.
struct Departure {
  bool is_late = false;  // leave_timeout has passed since it was asked
  // It knows of a member that runs and was not asked to leave.
  bool somebody_stays = false;
  bool has_session = false;   // in the committed table: its locks are held
  bool is_voter = false;      // in the committed configuration
  bool comes_back = false;    // asked to keep its place
  bool is_led = true;         // it has heard of a leader lately
  bool has_given_up = false;  // its memory says that it is no member any more
  bool was_kicked = false;
  bool is_forced = false;
  // Members that stay could commit with it, and cannot without it.
  bool takes_quorum_along = false;
};

Fate FateOf(const Departure& departure);

// A node that leaves before its timeout has freed its locks; and if somebody
// stays, a configuration without its vote is committed, or the others may lose
// their majority with it. One that comes back keeps its place. Early or late,
// only a forced one may take the quorum along.
Complaint CheckDeparture(const Departure& departure);

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_DEPARTURE_H_
