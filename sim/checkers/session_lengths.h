#ifndef SIM_CHECKERS_SESSION_LENGTHS_H_
#define SIM_CHECKERS_SESSION_LENGTHS_H_

#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// No session is opened, and no promise made, for longer than the configuration
// before it says: by that a cluster which comes later knows how long holders
// may believe.
class SessionLengths {
 public:
  // Both in the order of the log, as it is committed.
  Complaint ObserveConfiguration(LogIndex index,
                                 const Configuration& configuration);
  Complaint CheckCommands(LogIndex index,
                          absl::Span<const LockCommand> commands) const;

 private:
  absl::Duration ttl_max_;
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_SESSION_LENGTHS_H_
