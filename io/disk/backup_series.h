#ifndef IO_DISK_BACKUP_SERIES_H_
#define IO_DISK_BACKUP_SERIES_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/backup.h"

namespace cachalot {

// Saves the next of a series of backups that share `path`. A backup there that
// `next` does not continue, or that cannot be read, is kept under another name,
// which is returned. The name is empty if nothing had to be kept.
//
// `is_current`: `next` has the present state of its cluster, rather than that
// of one member's copy of the log.
//
// Errors: those of SaveSnapshotFile(); Aborted (`next` is not current, and may
// be older than the backup of its cluster at `path`).
absl::StatusOr<std::string> SaveNextBackup(const std::string& path,
                                           absl::string_view cluster_name,
                                           const Backup& next, bool is_current);

}  // namespace cachalot

#endif  // IO_DISK_BACKUP_SERIES_H_
