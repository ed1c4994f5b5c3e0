#ifndef ENGINE_TYPES_BACKUP_H_
#define ENGINE_TYPES_BACKUP_H_

#include <cstdint>

#include "engine/types/kept_values.h"
#include "engine/types/memory.h"
#include "engine/types/request.h"

namespace cachalot {

// What a successor cluster takes over from a lost one.
struct Backup {
  // Which cluster may take the values (engine/birth/README.md, B16).
  enum class Use : uint8_t {
    kOrdered,   // the next one: an operator has asked for that
    kSalvaged,  // the next one, if its founders name them as the source
    kOutdated,  // none: their cluster has continued without this copy
  };

  Memory memory;
  KeptValues values;        // those that stay
  Use use = Use::kOrdered;  // stored in the name of the file, not in its bytes

  LogEnd log_end() const {
    return {memory.cluster, memory.votes.last_term, memory.votes.configured_at};
  }
  friend bool operator==(const Backup&, const Backup&) = default;
};

// Its value names the backup from which a cluster has its values. No backup
// contains it.
inline constexpr char kRestoreKey[] = "cachalot restore";
}  // namespace cachalot

#endif  // ENGINE_TYPES_BACKUP_H_
