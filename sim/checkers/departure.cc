#include "sim/checkers/departure.h"

namespace cachalot::sim {

Fate FateOf(const Departure& departure) {
  if (departure.comes_back && !departure.has_given_up) return Fate::kCrashed;
  if (departure.is_late && departure.is_forced) return Fate::kLeftByForce;
  return departure.somebody_stays ? Fate::kLeft : Fate::kLeftAlone;
}

Complaint CheckDeparture(const Departure& departure) {
  if (departure.comes_back && departure.has_given_up && !departure.was_kicked) {
    return "gave up its place though it was to come back";
  }
  const bool goes = !departure.comes_back || departure.has_given_up;
  if (goes && departure.takes_quorum_along && !departure.is_forced) {
    return "left without being forced, and the members that stay lost the "
           "quorum";
  }
  if (departure.is_late) return std::nullopt;
  if (departure.has_session && (goes || departure.is_led)) {
    return "left before its locks were free";
  }
  if (goes && departure.somebody_stays && departure.is_voter) {
    return "left before those who stay had agreed on voters without it";
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
