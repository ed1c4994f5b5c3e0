#ifndef SIM_CHECKERS_ENDINGS_H_
#define SIM_CHECKERS_ENDINGS_H_

#include <map>
#include <optional>

#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// A cluster whose voters can have a leader ends only by an entry that it
// commits itself, for another cluster; and clusters that end for each other
// leave one over (engine/birth/README.md, B10 and B11).
class Endings {
 public:
  // For so long a node must have known no leader before it gives up a cluster
  // that has not ended. A second less than the node counts: its clock may be
  // fast.
  static constexpr absl::Duration LeaderlessMin() { return absl::Seconds(9); }

  // A node that gives up its cluster.
  struct GivenUp {
    ClusterId cluster;
    // Since it last knew a leader there; nothing: it never did.
    std::optional<absl::Duration> leaderless;
    // It has an entry of it that was committed.
    bool took_part = false;
  };

  // `cluster` has committed that it ends for `successor`.
  Complaint ObserveEnd(ClusterId cluster, ClusterId successor);
  Complaint CheckGivenUp(const GivenUp& given_up) const;

 private:
  std::map<ClusterId, ClusterId> successors_;
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_ENDINGS_H_
