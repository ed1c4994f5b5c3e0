#include "sim/checkers/endings.h"

#include <cstddef>

namespace cachalot::sim {

Complaint Endings::ObserveEnd(ClusterId cluster, ClusterId successor) {
  if (successors_.contains(cluster)) {
    return Say("cluster ", cluster, " has ended twice");
  }
  successors_[cluster] = successor;
  ClusterId last = successor;
  for (size_t steps = 0; steps < successors_.size(); ++steps) {
    const auto next = successors_.find(last);
    if (next == successors_.end()) return std::nullopt;
    last = next->second;
  }
  // More steps than there are clusters that have ended: a circle.
  return Say("cluster ", cluster, " has ended for ", successor,
             ", which has ended for it: none is left");
}

Complaint Endings::CheckGivenUp(const GivenUp& given_up) const {
  if (!given_up.took_part || successors_.contains(given_up.cluster)) {
    return std::nullopt;
  }
  if (given_up.leaderless.value_or(LeaderlessMin()) >= LeaderlessMin()) {
    return std::nullopt;
  }
  return Say("gave up cluster ", given_up.cluster, ", which had a leader ",
             *given_up.leaderless, " ago and has not ended");
}

}  // namespace cachalot::sim
