#include "io/disk/offline.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <limits>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/lifecycle/stored_log.h"
#include "engine/storage/journal.h"
#include "engine/types/features.h"
#include "engine/types/options.h"
#include "io/disk/journal_dir.h"
#include "io/disk/snapshot_file.h"
#include "io/disk/state_dir.h"
#include "io/disk/value_files.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"

namespace cachalot {
namespace {

// The N of a name that ends in ".N".
std::optional<uint64_t> NumberAtEnd(absl::string_view name) {
  uint64_t number = 0;
  if (!absl::SimpleAtoi(name.substr(name.rfind('.') + 1), &number))
    return std::nullopt;
  return number;
}

// Root can read what the agent's user cannot, as after a copy without `chown`.
absl::Status CheckAccess(const std::string& path) {
  struct stat directory = {};
  if (stat(path.c_str(), &directory) != 0)
    return DiskError(absl::StrCat("cannot stat ", Escape(path)), errno);
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end;
       !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    const bool is_opened =
        name == "lock" || name == "memory" || name == "values" ||
        (entry->path().stem() == "journal" && NumberAtEnd(name).has_value());
    struct stat file = {};
    if (!is_opened || lstat(entry->path().c_str(), &file) != 0) continue;
    if (name == "lock" && !S_ISREG(file.st_mode)) {
      return absl::PermissionDeniedError(absl::StrCat(
          Escape(entry->path().string()), " is not a regular file; remove it"));
    }
    const int shift = file.st_uid == directory.st_uid   ? 6
                      : file.st_gid == directory.st_gid ? 3
                                                        : 0;
    const mode_t needed = name == "lock" ? S_IROTH | S_IWOTH : S_IROTH;
    if (directory.st_uid != 0 && (file.st_mode >> shift & needed) != needed) {
      return absl::PermissionDeniedError(absl::StrCat(
          "user ", directory.st_uid, ", who owns the directory, cannot open ",
          Escape(entry->path().string()), "; \"chown\" or \"chmod\" it"));
    }
  }
  return absl::OkStatus();
}

absl::Status About(const std::string& path, const absl::Status& status) {
  if (status.ok()) return status;
  return {status.code(), absl::StrCat(Escape(path), ": ", status.message())};
}

absl::StatusOr<SavedState> ReadOneJournal(const std::string& path,
                                          absl::string_view cluster_name) {
  const FileDescriptor file(
      open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open())
    return DiskError(absl::StrCat("cannot open ", Escape(path)), errno);
  const absl::StatusOr<std::string> bytes = ReadRegularFile(
      file.get(), std::numeric_limits<size_t>::max(), Escape(path));
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<JournalContents> contents =
      ReadJournalFile(cluster_name, NumberAtEnd(path).value_or(0), *bytes);
  if (!contents.ok()) return About(path, contents.status());
  return std::move(contents->state);
}

// The log alone is not whole while values wait to enter it.
absl::StatusOr<SavedState> ReadWholeDirectory(const std::string& path,
                                              absl::string_view cluster_name) {
  const auto journal = JournalDir::Open(path, cluster_name, {});
  if (!journal.ok()) return journal.status();
  const SavedState& saved = (*journal)->state();
  const auto pending = ValueFiles(path, static_cast<std::string>(cluster_name))
                           .ReadPending(saved.memory.value_or(Memory()));
  if (!pending.ok()) return pending.status();
  if (pending->empty()) return saved;
  return About(path, absl::FailedPreconditionError(
                         "its log may lack the values in its file `values*`; "
                         "copy that file, which is a backup"));
}

}  // namespace

std::string FindClusterName(const std::string& path) {
  const std::filesystem::path given = path;
  for (const auto& file :
       {given, given / "memory", given.parent_path() / "memory"}) {
    std::error_code error;
    // A pipe can be read only once.
    if (!std::filesystem::is_regular_file(file, error)) continue;
    std::string name;
    if (ReadSnapshotFile(file, kDefaultCluster, &name).ok()) break;
    if (!name.empty()) return name;
  }
  return kDefaultCluster;
}

absl::Status CheckDirectory(const std::string& path,
                            absl::string_view cluster_name) {
  const absl::StatusOr<std::optional<Memory>> memory =
      StateDir::Inspect(path, cluster_name);
  if (!memory.ok()) return memory.status();
  if (absl::Status access = CheckAccess(path); !access.ok()) return access;
  const auto pending = ValueFiles(path, static_cast<std::string>(cluster_name))
                           .ReadPending(memory->value_or(Memory()));
  if (!pending.ok()) return pending.status();
  const auto journal = JournalDir::Open(path, cluster_name, {});
  if (!journal.ok()) return journal.status();
  const SavedState& saved = (*journal)->state();
  if (!saved.identity.cluster.IsNone())
    return About(path, OpenStoredLog(saved, kAllFeatures).status());
  if (memory->has_value() || saved.memory.has_value() || !pending->empty())
    return absl::OkStatus();
  return absl::NotFoundError(absl::StrCat(
      Escape(path), " contains no journal: pass the --data-dir of an agent"));
}

absl::StatusOr<Backup> BackUpJournal(const std::string& path,
                                     absl::string_view cluster_name) {
  std::error_code error;
  const absl::StatusOr<SavedState> saved =
      std::filesystem::is_directory(path, error)
          ? ReadWholeDirectory(path, cluster_name)
          : ReadOneJournal(path, cluster_name);
  if (!saved.ok()) return saved.status();
  if (!saved->snapshot.has_value() && saved->entries.empty()) {
    return About(path, absl::InvalidArgumentError(
                           "it has no log; pass the --data-dir of a voter"));
  }
  absl::StatusOr<Backup> backup = BackupOfStoredLog(*saved);
  if (!backup.ok()) return About(path, backup.status());
  return backup;
}

}  // namespace cachalot
