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

#include "absl/strings/str_cat.h"
#include "engine/locks/token_counter.h"
#include "engine/storage/memory_file.h"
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

absl::StatusOr<Memory> Read(const std::string& path,
                            absl::string_view cluster_name) {
  const std::string name = Escape(path);
  const FileDescriptor file(
      open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open()) {
    return DiskError(absl::StrCat("cannot open ", name), errno);
  }
  const absl::StatusOr<std::string> bytes = ReadBytes(
      file.get(), kMemoryFileBytesMax + 1, absl::StrCat("cannot read ", name));
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<Memory> memory = DecodeMemory(cluster_name, *bytes);
  if (memory.ok()) return memory;
  return absl::Status(memory.status().code(),
                      absl::StrCat(name, " ", memory.status().message()));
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
                   " is not empty, and nothing there is overwritten: name a "
                   "directory that is missing or empty"));
}

// The file is replaced as a whole: a device, a pipe or a link would be gone.
absl::Status RequireFile(const std::string& path) {
  struct stat status;
  if (lstat(path.c_str(), &status) != 0 || S_ISREG(status.st_mode)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      Escape(path), " is no ordinary file, and is not replaced: name a file"));
}

}  // namespace

absl::Status SaveSnapshotFile(const std::string& path,
                              absl::string_view cluster_name, ClusterId cluster,
                              FencingToken last_token,
                              absl::Duration session_ttl_max) {
  if (absl::Status file = RequireFile(path); !file.ok()) return file;
  const std::string bytes = EncodeMemory(
      cluster_name,
      {.starts = 1,
       .cluster = cluster,
       .session_ttl_max = std::min(session_ttl_max, limits::TtlMax()),
       .tokens_seen = last_token,
       .is_lost = true});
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

absl::StatusOr<FencingToken> RestoreSnapshotFile(const std::string& path,
                                                 absl::string_view cluster_name,
                                                 const std::string& directory) {
  absl::StatusOr<Memory> memory = Read(path, cluster_name);
  if (!memory.ok()) return memory.status();
  const absl::Status is_free = RequireEmpty(directory);
  if (!is_free.ok()) return is_free;
  const absl::StatusOr<std::unique_ptr<StateDir>> state =
      StateDir::Open(directory, cluster_name);
  if (!state.ok()) return state.status();
  memory->starts = (*state)->memory().starts;
  memory->tokens_seen = FencingToken(std::min(
      memory->tokens_seen.number() + kLaterTokens, limits::kTokenFloorMax));
  const absl::Status saved = (*state)->Save(*memory);
  if (!saved.ok()) return saved;
  return memory->tokens_seen;
}

}  // namespace cachalot
