#include "io/disk/snapshot_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/types/memory.h"
#include "io/disk/state_dir.h"
#include "io/disk/value_files.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"

namespace cachalot {

absl::StatusOr<Backup> ReadSnapshotFile(const std::string& path,
                                        absl::string_view cluster_name,
                                        std::string* other_name) {
  const std::string name = Escape(path);
  const FileDescriptor file(
      open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open() && errno == ENOENT) {
    return absl::NotFoundError(absl::StrCat(
        "cannot open ", name,
        ": it does not exist; pass a file that `snapshot save` has written"));
  }
  if (!file.is_open()) {
    return DiskError(absl::StrCat("cannot open ", name), errno);
  }
  const absl::StatusOr<std::string> bytes = ReadBytes(
      file.get(), kBackupBytesMax + 1, absl::StrCat("cannot read ", name));
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<Backup> backup =
      DecodeBackup(cluster_name, *bytes, other_name);
  if (backup.ok()) return backup;
  return absl::Status(backup.status().code(),
                      absl::StrCat(name, " ", backup.status().message()));
}

namespace {

absl::Status NotEmpty(const std::string& directory) {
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

// Two processes that write to one path would mix their bytes. The other one may
// also have renamed the file since it was opened.
bool IsOnlyWriter(int file, const std::string& path) {
  struct stat opened;
  struct stat named;
  return (flock(file, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
         fstat(file, &opened) == 0 && lstat(path.c_str(), &named) == 0 &&
         opened.st_ino == named.st_ino;
}

absl::Status OtherWriter(const std::string& path) {
  return absl::UnavailableError(
      absl::StrCat("cannot write ", Escape(path),
                   ": another process is writing it; try again"));
}

absl::Status ReplaceFile(
    const std::string& path, const std::string& begun, absl::string_view bytes,
    const std::function<absl::Status()>& before_replacing) {
  if (absl::Status regular = RequireFile(path); !regular.ok()) return regular;
  const std::string doing = absl::StrCat("cannot write ", Escape(path));
  const FileDescriptor file(
      open(begun.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file.is_open()) return DiskError(doing, errno);
  if (!IsOnlyWriter(file.get(), begun)) return OtherWriter(path);
  absl::Status written = ftruncate(file.get(), 0) == 0
                             ? WriteBytes(file.get(), 0, bytes, doing)
                             : DiskError(doing, errno);
  if (written.ok() && fsync(file.get()) != 0) written = DiskError(doing, errno);
  if (written.ok() && before_replacing != nullptr) written = before_replacing();
  if (written.ok() && rename(begun.c_str(), path.c_str()) != 0) {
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

absl::Status SaveSnapshotFile(
    const std::string& path, absl::string_view cluster_name,
    const Backup& backup,
    const std::function<absl::Status()>& before_replacing) {
  return ReplaceFile(path, path + ".cachalot-draft",
                     EncodeBackup(cluster_name, backup), before_replacing);
}

absl::Status SaveValueFile(const std::string& path,
                           absl::string_view cluster_name,
                           const Backup& backup) {
  return ReplaceFile(path, path + ".new", EncodeBackup(cluster_name, backup),
                     nullptr);
}

bool MayRestoreInto(const std::string& directory) {
  // StateDir reports a directory that cannot be read.
  std::error_code error;
  for (std::filesystem::directory_iterator file(directory, error), end;
       !error && file != end; file.increment(error)) {
    const std::string name = file->path().filename().string();
    const absl::string_view stem = absl::StripSuffix(name, ".new");
    if (stem != "memory" && stem != "values" && stem != "lock" &&
        name != "lost+found")
      return false;
  }
  return true;
}

absl::StatusOr<FencingToken> RestoreSnapshotFile(const std::string& path,
                                                 absl::string_view cluster_name,
                                                 const std::string& directory,
                                                 bool declares_loss) {
  absl::StatusOr<Backup> backup = ReadSnapshotFile(path, cluster_name);
  if (!backup.ok()) return backup.status();
  if (!MayRestoreInto(directory)) return NotEmpty(directory);
  if (const auto waiting =
          ReadSnapshotFile(directory + "/values", cluster_name);
      waiting.ok() && waiting->values != backup->values) {
    return NotEmpty(directory);
  }
  // With a position, a later log of the same cluster would supersede the
  // values.
  if (backup->memory.votes.ids.empty()) backup->memory.votes = VotingRecord();
  // A memory file is a backup without values.
  if (absl::StatusOr<Backup> found =
          ReadSnapshotFile(directory + "/memory", cluster_name);
      found.ok()) {
    Memory& memory = found->memory;
    memory.starts = backup->memory.starts;
    memory.past = backup->memory.past;
    if (!memory.cluster.IsNone() && memory != backup->memory)
      return NotEmpty(directory);
  }
  const absl::StatusOr<std::unique_ptr<StateDir>> state =
      StateDir::Open(directory, cluster_name);
  if (!state.ok()) return state.status();
  StateChange change;
  change.restore.Make() = *backup;
  const absl::Status written = ValueFiles(directory, std::string(cluster_name))
                                   .SaveAdditions({&change, 1});
  if (!written.ok()) return written;
  Memory& memory = backup->memory;
  if (declares_loss) memory.DeclareLost();
  memory.starts = (*state)->memory().starts;
  const absl::Status saved = (*state)->Save(memory);
  if (!saved.ok()) return saved;
  return memory.tokens_seen;
}

}  // namespace cachalot
