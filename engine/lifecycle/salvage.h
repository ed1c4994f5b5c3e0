#ifndef ENGINE_LIFECYCLE_SALVAGE_H_
#define ENGINE_LIFECYCLE_SALVAGE_H_

#include <vector>

#include "engine/base/boxed.h"
#include "engine/locks/lock_table.h"
#include "engine/types/backup.h"

namespace cachalot {

// The values that a member keeps outside its log. Every log that is given up
// passes through TakeLog(), so that nothing automatic discards a stored value
// which exists nowhere else (engine/birth/README.md, B16).
struct Salvage {
  Boxed<Backup> pending;        // offered to the member's next cluster
  std::vector<Backup> orphans;  // left to an operator

  // `table` is the result of the whole log, which ends in `last_term`, and
  // `memory` describes its cluster. A backup has no voters, so the term and the
  // index of its VotingRecord are set to the end of the log.
  void TakeLog(const LockTable& table, Term last_term, Memory memory,
               Backup::Use use);
  // The cluster of `table` takes no more of the pending values. They become
  // orphans unless it has them all. REQUIRES: some are pending.
  void Settle(const LockTable& table);
};

// The values that stay, without kRestoreKey.
KeptValues ValuesOf(const LockTable& table);

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_SALVAGE_H_
