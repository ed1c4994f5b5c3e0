#ifndef ENGINE_LIFECYCLE_STORED_LOG_H_
#define ENGINE_LIFECYCLE_STORED_LOG_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/boxed.h"
#include "engine/locks/lock_table.h"
#include "engine/types/backup.h"
#include "engine/types/saved_state.h"

// What is done with the log on a disk before there is a node.
//
// Errors of each function: InvalidArgument (a part of the log breaks a rule, or
// needs a newer release).

namespace cachalot {

// Checks the log, and returns the table of its snapshot. `features` are those
// of the reader.
absl::StatusOr<LockTable> OpenStoredLog(const SavedState& saved,
                                        uint32_t features);

// Whether a process with this NodeOptions::id_mark may resume as `saved`.
absl::Status CheckIdMark(NodeId saved, uint64_t id_mark);

// With the values as of the last entry, whether it is committed or not.
absl::StatusOr<Backup> BackupOfStoredLog(const SavedState& saved);

// Whether `snapshot restore` has provided these values. Those of a member's own
// log have its position.
bool IsOrderedRestore(const Backup& pending);

// What a driver saves before it creates a node that has `memory`. If the node
// cannot continue under the saved id, the change drops the log and keeps its
// values. `pending` is the last StateChange::restore that was saved.
absl::StatusOr<StateChange> PrepareStart(const SavedState& saved,
                                         const Memory& memory,
                                         const Boxed<Backup>& pending,
                                         bool force_bootstrap);

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_STORED_LOG_H_
