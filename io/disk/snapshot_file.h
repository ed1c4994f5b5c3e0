#ifndef IO_DISK_SNAPSHOT_FILE_H_
#define IO_DISK_SNAPSHOT_FILE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/storage/backup_file.h"
#include "engine/types/ids.h"

namespace cachalot {

// What a cluster that lost all its directories needs of the one before it: how
// far the tokens had come, how long a holder may still believe in a lock, and
// the values that stay. Its locks are not kept: a new cluster waits until
// nobody believes in them. engine/storage/backup_file.h has the form of the
// file.

// Replaces the file once the new one is on the disk. `last_token`: no grant of
// `cluster`, which goes by the name `cluster_name`, had a higher one when this
// was asked for; and no session there was longer than `session_ttl_max`.
// Errors: those of DiskError().
absl::Status SaveSnapshotFile(const std::string& path,
                              absl::string_view cluster_name, ClusterId cluster,
                              FencingToken last_token,
                              absl::Duration session_ttl_max,
                              KeptValues values = {});

// Makes `directory` that of a process that founds another cluster in place of
// the one in the file: quarantined for as long as a session there may have
// lasted, and with tokens above the one returned, which leaves room for grants
// after the snapshot. The values wait there, in the file `values`.
//
// Errors: FailedPrecondition (`directory` is neither missing nor empty; of a
// cluster of another name), InvalidArgument and DataLoss (no such file, or
// damaged), and those of StateDir.
absl::StatusOr<FencingToken> RestoreSnapshotFile(const std::string& path,
                                                 absl::string_view cluster_name,
                                                 const std::string& directory);

// The backup whose values wait in `directory`; without values if none does.
// Errors: those of DiskError() and DecodeBackup().
absl::StatusOr<Backup> ReadPendingValues(const std::string& directory,
                                         absl::string_view cluster_name);
// To be called when the cluster has them.
void RemovePendingValues(const std::string& directory);

}  // namespace cachalot

#endif  // IO_DISK_SNAPSHOT_FILE_H_
