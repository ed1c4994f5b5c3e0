#include "io/disk/snapshot_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/locks/token_counter.h"
#include "engine/types/limits.h"
#include "engine/types/memory.h"
#include "io/disk/state_dir.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"

namespace cachalot {
namespace {

// Room for grants since the snapshot: 2^28.
constexpr uint64_t kLaterTokens = TokenCounter::kStep << 28;

std::string PendingValuesIn(const std::string& directory) {
  return absl::StrCat(directory, "/values");
}

absl::StatusOr<Backup> Read(const std::string& path,
                            absl::string_view cluster_name) {
  const std::string name = Escape(path);
  const FileDescriptor file(
      open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open()) {
    return DiskError(absl::StrCat("cannot open ", name), errno);
  }
  const absl::StatusOr<std::string> bytes = ReadBytes(
      file.get(), kBackupBytesMax + 1, absl::StrCat("cannot read ", name));
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<Backup> backup = DecodeBackup(cluster_name, *bytes);
  if (backup.ok()) return backup;
  return absl::Status(backup.status().code(),
                      absl::StrCat(name, " ", backup.status().message()));
}

absl::Status RequireEmpty(const std::string& directory) {
  std::error_code error;
  const bool is_free = !std::filesystem::exists(directory, error) ||
                       std::filesystem::is_empty(directory, error);
  if (error) {
    return DiskError(absl::StrCat("cannot read ", Escape(directory)),
                     error.value());
  }
  if (is_free) return absl::OkStatus();
  return absl::AlreadyExistsError(
      absl::StrCat(Escape(directory),
                   " is not empty and will not be overwritten: use a directory "
                   "that is missing or empty"));
}

// The file is replaced as a whole: a device, a pipe or a link would be gone.
absl::Status RequireFile(const std::string& path) {
  struct stat status;
  if (lstat(path.c_str(), &status) != 0 || S_ISREG(status.st_mode)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      Escape(path),
      " is not a regular file and will not be replaced: use another path"));
}

absl::Status ReplaceFile(const std::string& path, absl::string_view bytes) {
  const std::string begun = absl::StrCat(path, ".new");
  const std::string doing = absl::StrCat("cannot write ", Escape(path));
  const FileDescriptor file(
      open(begun.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC,
           0600));
  if (!file.is_open()) return DiskError(doing, errno);
  absl::Status written = WriteBytes(file.get(), 0, bytes, doing);
  if (written.ok() &&
      (fsync(file.get()) != 0 || rename(begun.c_str(), path.c_str()) != 0)) {
    written = DiskError(doing, errno);
  }
  if (written.ok()) {
    SyncParent(path);
  } else {
    unlink(begun.c_str());
  }
  return written;
}

}  // namespace

absl::Status SaveSnapshotFile(const std::string& path,
                              absl::string_view cluster_name, ClusterId cluster,
                              FencingToken last_token,
                              absl::Duration session_ttl_max,
                              KeptValues values) {
  if (absl::Status file = RequireFile(path); !file.ok()) return file;
  const Memory memory = {
      .starts = 1,
      .cluster = cluster,
      .session_ttl_max = std::min(session_ttl_max, limits::TtlMax()),
      .tokens_seen = last_token,
      .is_lost = true};
  return ReplaceFile(path,
                     EncodeBackup(cluster_name, {memory, std::move(values)}));
}

absl::StatusOr<FencingToken> RestoreSnapshotFile(const std::string& path,
                                                 absl::string_view cluster_name,
                                                 const std::string& directory) {
  absl::StatusOr<Backup> backup = Read(path, cluster_name);
  if (!backup.ok()) return backup.status();
  const absl::Status is_free = RequireEmpty(directory);
  if (!is_free.ok()) return is_free;
  const absl::StatusOr<std::unique_ptr<StateDir>> state =
      StateDir::Open(directory, cluster_name);
  if (!state.ok()) return state.status();
  if (!backup->values.empty()) {
    const absl::Status written = ReplaceFile(
        PendingValuesIn(directory), EncodeBackup(cluster_name, *backup));
    if (!written.ok()) return written;
  }
  Memory& memory = backup->memory;
  memory.starts = (*state)->memory().starts;
  memory.tokens_seen = FencingToken(std::min(
      memory.tokens_seen.number() + kLaterTokens, limits::kTokenFloorMax));
  const absl::Status saved = (*state)->Save(memory);
  if (!saved.ok()) return saved;
  return memory.tokens_seen;
}

absl::StatusOr<Backup> ReadPendingValues(const std::string& directory,
                                         absl::string_view cluster_name) {
  const std::string path = PendingValuesIn(directory);
  if (directory.empty() || access(path.c_str(), F_OK) != 0) return Backup();
  return Read(path, cluster_name);
}

void RemovePendingValues(const std::string& directory) {
  unlink(PendingValuesIn(directory).c_str());
}

}  // namespace cachalot
