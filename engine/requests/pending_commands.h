#ifndef ENGINE_REQUESTS_PENDING_COMMANDS_H_
#define ENGINE_REQUESTS_PENDING_COMMANDS_H_

#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/types/span.h"
#include "engine/core/node_core.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"

namespace cachalot {

// The requests that a leader has appended and not committed, so that their
// retransmissions do not lengthen the queue that delays them (README.md).
// They are tracked only while commits are slow enough to cause retransmissions.
class PendingCommands {
 public:
  // Both REQUIRE that this node leads.
  void DropCopies(const NodeCore& core, std::vector<LockCommand>& commands);
  // `commands` are those of the last entry.
  void NoteAppended(const NodeCore& core,
                    absl::Span<const LockCommand> commands);

 private:
  friend struct FieldAccess;  // engine/record/README.md

  Term term_;
  absl::btree_map<std::pair<SessionId, Sequence>, LogIndex> appended_at_;
  // Committed requests are erased in one pass, when this entry is committed.
  LogIndex next_pruning_;
};

}  // namespace cachalot

#endif  // ENGINE_REQUESTS_PENDING_COMMANDS_H_
