#ifndef ENGINE_LOCKS_RESTORE_PROGRESS_H_
#define ENGINE_LOCKS_RESTORE_PROGRESS_H_

#include <cstdint>

#include "engine/types/cluster_time.h"
#include "engine/types/command.h"

namespace cachalot {

// How far a lock table has taken the values of an earlier cluster
// (engine/birth/README.md, B15).
struct RestoreProgress {
  uint64_t source = 0;  // zero: nothing was offered
  uint32_t taken = 0;
  uint32_t skipped = 0;  // of those that were taken
  // While values are missing, a table that has not opened yet stays closed
  // until then. It opens without them if their only source has failed.
  ClusterTime closed_until;

  // False if `command` is not the next part. `is_closed`: no session may open.
  bool Take(const RestoreValues& command, ClusterTime time, bool is_closed);
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_RESTORE_PROGRESS_H_
