#ifndef ENGINE_CORE_REPLICA_H_
#define ENGINE_CORE_REPLICA_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "engine/consensus/consensus.h"
#include "engine/locks/lock_history.h"
#include "engine/locks/lock_table.h"
#include "engine/locks/lock_table_decoder.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/wire/outbox.h"

namespace cachalot {

// Applies an entry of a log to a table that serves no client.
void ApplyQuietly(LogIndex index, const Entry& entry, LockTable& table);

// A node's copy of the lock table: what is applied to it, its snapshots, and
// those that take its place. With a million locks each of them would take a
// second at once, so all of it is done in parts.
class Replica {
 public:
  struct Applied {
    bool is_configuration = false;
    bool is_malformed = false;
    bool begins_term = false;
    size_t work = 0;             // LockTable::last_work()
    std::vector<Reply> replies;  // only at the leader
  };

  explicit Replica(const NodeOptions& options, LockTable table = LockTable());

  // Decodes a slice of the snapshot that has arrived, if any. True if the
  // snapshot has now replaced the table.
  bool TakeSnapshot(SlowInstant now, Consensus& consensus, Outbox& out);
  // REQUIRES: Consensus::NextCommitted() is not null.
  Applied ApplyNext(Consensus& consensus);
  // Encodes a slice of the table if `consensus` wants a snapshot.
  void FireSnapshot(SlowInstant now, Consensus& consensus);
  // Destroys a slice of a table that was replaced.
  void DestroyOldTables(SlowInstant now);
  // Continues with an empty table.
  void Clear(SlowInstant now);
  // When the next slice is due.
  SlowInstant NextDeadline() const;

  const LockTable& table() const { return table_; }
  // A copy to which the rest of the log is applied, committed or not. Without a
  // leader, a node cannot tell which entries were acknowledged to clients.
  LockTable TableAtEndOf(const Consensus& consensus) const;
  const LockHistory& history() const { return history_; }
  Answer GetLock(const GetRequest& request, ClusterId cluster,
                 ClusterTime time) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void ReplaceTable(SlowInstant now, LockTable table);
  void DropTable(SlowInstant now, LockTable table);
  void DropDecoder(SlowInstant now);

  Portions portions_;
  Observer* observer_;   // not owned; may be null
  LockTable table_;      // as of Consensus::applied()
  LockHistory history_;  // the latest events of table_
  // Those that nobody uses any more, until they are destroyed.
  std::vector<LockTable> old_tables_;
  // While the table is being encoded for a snapshot: the last entry that the
  // snapshot covers.
  LogIndex encoded_at_;
  // The table of a snapshot that has arrived, while it is being decoded.
  std::optional<LockTableDecoder> decoder_;
  LogIndex decoded_at_;  // the last entry that its snapshot covers
  // Of any of these: when the next slice is due.
  SlowInstant next_slice_;
};

}  // namespace cachalot

#endif  // ENGINE_CORE_REPLICA_H_
