#ifndef IO_DISK_SNAPSHOT_FILE_H_
#define IO_DISK_SNAPSHOT_FILE_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/storage/backup_file.h"
#include "engine/types/ids.h"
#include "io/disk/state_dir.h"

namespace cachalot {

// What a cluster that lost all its directories needs of the one before it: how
// far the tokens had come, how long a holder may still believe in a lock, and
// the values that stay. Its locks are not kept: a new cluster waits until
// nobody believes in them. engine/storage/backup_file.h has the form of the
// file.

// Replaces the file once the new one is on the disk. `before_replacing`, if
// set, is called just before that, while other writers are kept out. Errors:
// those of DiskError() and `before_replacing`.
absl::Status SaveSnapshotFile(
    const std::string& path, absl::string_view cluster_name,
    const Backup& backup,
    const std::function<absl::Status()>& before_replacing = nullptr);
// The same within a data directory, where the draft is PATH.new.
absl::Status SaveValueFile(const std::string& path,
                           absl::string_view cluster_name,
                           const Backup& backup);

// Errors: those of DiskError() and DecodeBackup(), with the file's name.
absl::StatusOr<Backup> ReadSnapshotFile(const std::string& path,
                                        absl::string_view cluster_name,
                                        std::string* other_name = nullptr);

// Whether `directory` is missing, or has only files that a restore writes.
bool MayRestoreInto(const std::string& directory);

// Makes `directory` that of a process that founds another cluster in place of
// the one in the file, with tokens above the one returned. The values wait
// there, in the file `values`. It can be repeated until an agent has used the
// directory. `declares_loss`: see Memory::DeclareLost().
//
// Errors: FailedPrecondition (of a cluster of another name), AlreadyExists
// (`directory` has other state), InvalidArgument and DataLoss (no such file, or
// damaged), and those of StateDir.
absl::StatusOr<FencingToken> RestoreSnapshotFile(const std::string& path,
                                                 absl::string_view cluster_name,
                                                 const std::string& directory,
                                                 bool declares_loss = false);

}  // namespace cachalot

#endif  // IO_DISK_SNAPSHOT_FILE_H_
