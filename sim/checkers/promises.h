#ifndef SIM_CHECKERS_PROMISES_H_
#define SIM_CHECKERS_PROMISES_H_

#include "absl/container/btree_map.h"
#include "absl/strings/string_view.h"
#include "engine/types/ids.h"
#include "sim/checkers/complaint.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

// No promise for a portable grant outlives the entry that ends the grant,
// unless that is the release of its holder, who has stopped believing by then.
// This includes promises of nodes that have died, or have not heard of the end.
class Promises {
 public:
  // A node promises the time until `until`, which is in the future.
  Complaint ObservePromise(absl::string_view key, FencingToken token,
                           RealInstant until);
  // An entry that ends the grant is committed at `now`.
  Complaint ObserveEnd(absl::string_view key, FencingToken token,
                       bool is_by_holder, RealInstant now);

 private:
  struct Grant {
    RealInstant promised;   // the latest end
    bool is_taken = false;  // it has ended without its holder
  };

  absl::btree_map<FencingToken, Grant> grants_;
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_PROMISES_H_
