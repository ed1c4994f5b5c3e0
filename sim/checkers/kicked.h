#ifndef SIM_CHECKERS_KICKED_H_
#define SIM_CHECKERS_KICKED_H_

#include <set>

#include "absl/types/span.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// A member that was kicked never votes again. Nothing that a leader appends
// afterwards renews its session or lets it hold more than it had: only what
// gives locks back is taken from it.
class KickedStayOut {
 public:
  // Both in the order of the log, as it is committed.
  Complaint ObserveConfiguration(LogIndex index,
                                 const Configuration& configuration);
  Complaint CheckCommands(LogIndex index,
                          absl::Span<const LockCommand> commands) const;

 private:
  std::set<NodeId> kicked_;
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_KICKED_H_
