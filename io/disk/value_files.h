#ifndef IO_DISK_VALUE_FILES_H_
#define IO_DISK_VALUE_FILES_H_

#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/base/boxed.h"
#include "engine/types/backup.h"
#include "engine/types/saved_state.h"
#include "io/telemetry/log.h"

namespace cachalot {

// The values that a member stores outside its log. Each file is a backup:
//
//   values, values.salvaged, values.outdated  StateChange::restore, by its use
//   orphaned-values.CLUSTER.HASH              one of StateChange::orphans
//   orphaned-values.CLUSTER.HASH.unrestored   the same, of `snapshot restore`
//
// For one thread at a time, except for unclaimed(). All errors are those of
// DiskError() and DecodeBackup().
class ValueFiles {
 public:
  // `log` may be null.
  ValueFiles(std::string directory, std::string cluster_name,
             std::shared_ptr<Logger> log = nullptr)
      : directory_(std::move(directory)),
        cluster_name_(std::move(cluster_name)),
        log_(std::move(log)) {}

  // The pending values, the best first; changes nothing. `memory` is that of
  // the directory. FailedPrecondition if a restore was interrupted.
  absl::StatusOr<std::vector<Backup>> ReadPending(const Memory& memory) const;
  // The first of ReadPending(), or null. A crash or an older release may have
  // left others, which become orphans.
  absl::StatusOr<Boxed<Backup>> Open(const Memory& memory);

  // To be called before the rest of `changes` is saved. It can be repeated.
  absl::Status SaveAdditions(absl::Span<const StateChange> changes);
  // To be called after the rest is saved, and every few seconds.
  void SaveRemovals();

  // The paths of the files that no operator has asked for, in order.
  std::vector<std::string> unclaimed() const;
  // For `cachalot status`, about one of those.
  static std::string Describe(absl::string_view path);

 private:
  std::string PathOf(Backup::Use use) const;
  absl::Status Write(const std::string& path, const Backup& backup);
  absl::Status WriteOrphan(const Backup& backup);
  void Remove(Backup::Use use);
  void List();

  const std::string directory_;
  const std::string cluster_name_;
  const std::shared_ptr<Logger> log_;
  bool has_removal_ = false;  // the last StateChange::restore was empty
  absl::Time listed_at_;

  mutable std::mutex mutex_;
  std::vector<std::string> unclaimed_;  // guarded by mutex_
};

}  // namespace cachalot

#endif  // IO_DISK_VALUE_FILES_H_
