#ifndef ENGINE_TYPES_BACKUP_H_
#define ENGINE_TYPES_BACKUP_H_

#include "engine/types/kept_values.h"
#include "engine/types/memory.h"

namespace cachalot {

// What a successor cluster takes over from a lost one.
struct Backup {
  Memory memory;
  KeptValues values;  // those that stay

  friend bool operator==(const Backup&, const Backup&) = default;
};

// Its value names the backup from which a cluster has its values. No backup
// contains it.
inline constexpr char kRestoreKey[] = "cachalot restore";
// The locks whose values are the last ticks of scheduled jobs.
inline constexpr char kCronPrefix[] = "cron/";

}  // namespace cachalot

#endif  // ENGINE_TYPES_BACKUP_H_
