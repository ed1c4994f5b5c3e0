#include "io/disk/backup_series.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/storage/backup_file.h"
#include "io/disk/snapshot_file.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"

namespace cachalot {
namespace {

std::string FindNameToKeep(const std::string& path, absl::Time saved_at) {
  const std::string stem =
      path +
      absl::FormatTime(".kept-%Y%m%dT%H%M%SZ", saved_at, absl::UTCTimeZone());
  std::string name = stem;
  struct stat taken = {};
  for (int number = 2; lstat(name.c_str(), &taken) == 0; ++number)
    name = absl::StrCat(stem, "-", number);
  return name;
}

absl::StatusOr<std::string> KeepFormerBackup(const std::string& path,
                                             absl::string_view cluster_name,
                                             const Backup& next,
                                             bool is_current) {
  struct stat file = {};
  // An empty file is a name that mktemp(1) has reserved.
  if (stat(path.c_str(), &file) == 0 ? file.st_size == 0 : errno == ENOENT)
    return "";
  if (const auto former = ReadSnapshotFile(path, cluster_name); former.ok()) {
    if (Continues(next, *former)) return "";
    if (!is_current && former->memory.cluster == next.memory.cluster &&
        former->memory.votes.configured_at != LogIndex()) {
      return absl::AbortedError(absl::StrCat(
          "this copy of the log may be older than the backup in ", Escape(path),
          "; save it to another path, or pass --force"));
    }
  }
  std::string kept = FindNameToKeep(path, absl::FromTimeT(file.st_mtime));
  // With a link, `path` is never missing. Not every file system has links.
  if (link(path.c_str(), kept.c_str()) != 0 &&
      rename(path.c_str(), kept.c_str()) != 0) {
    return DiskError(
        absl::StrCat("cannot keep the former backup as ", Escape(kept)), errno);
  }
  SyncParent(kept);
  return kept;
}

}  // namespace

absl::StatusOr<std::string> SaveNextBackup(const std::string& path,
                                           absl::string_view cluster_name,
                                           const Backup& next,
                                           bool is_current) {
  absl::StatusOr<std::string> kept;
  const absl::Status saved = SaveSnapshotFile(path, cluster_name, next, [&] {
    kept = KeepFormerBackup(path, cluster_name, next, is_current);
    return kept.status();
  });
  if (!saved.ok()) return saved;
  return kept;
}

}  // namespace cachalot
