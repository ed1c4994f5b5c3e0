#ifndef IO_DISK_OFFLINE_H_
#define IO_DISK_OFFLINE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/backup.h"

// Reads a member's files without starting it. Nothing here changes them.

namespace cachalot {

// The cluster name in a backup, in a directory's metadata, or in the metadata
// beside a journal file. The default name if there is none.
std::string FindClusterName(const std::string& path);

// Reads all that a start reads, with the same code. OK if a member that runs as
// the directory's owner resumes from it; otherwise that member's error.
// NotFound if the directory has no state at all.
absl::Status CheckDirectory(const std::string& path,
                            absl::string_view cluster_name);

// A backup of the log in a data directory, or in one journal file such as
// `given-up-journal.3`.
absl::StatusOr<Backup> BackUpJournal(const std::string& path,
                                     absl::string_view cluster_name);

}  // namespace cachalot

#endif  // IO_DISK_OFFLINE_H_
