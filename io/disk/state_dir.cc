#include "io/disk/state_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/storage/memory_file.h"
#include "engine/types/limits.h"
#include "io/disk/journal_dir.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"

namespace cachalot {
namespace {

constexpr char kFile[] = "memory";
constexpr char kNewFile[] = "memory.new";

// Opens a directory, but not through a symbolic link in its own place.
FileDescriptor OpenDirectory(const std::string& path) {
  return FileDescriptor(
      open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

absl::Status Unsafe(const std::string& path, absl::string_view why) {
  return absl::PermissionDeniedError(absl::StrCat(
      "the state directory ", Escape(path), " is not safe: ", why));
}

// Why `path` could not be opened as a directory.
absl::Status CannotOpen(const std::string& path, int error) {
  struct stat status;
  if (error == ENOTDIR && lstat(path.c_str(), &status) == 0) {
    if (S_ISLNK(status.st_mode)) {
      return Unsafe(
          path, "it is a symbolic link; use the path of the directory itself");
    }
    return absl::InvalidArgumentError(absl::StrCat(
        Escape(path),
        " is not a directory: the cluster metadata needs a directory"));
  }
  return DiskError(
      absl::StrCat("cannot open the state directory ", Escape(path)), error);
}

// Kubernetes opens a volume to the pod's fsGroup at each mount, and sets the
// set-group-ID bit. Such a directory is made private again.
bool IsOfVolume(mode_t mode) {
  return (mode & (S_ISGID | S_IWGRP | S_IWOTH)) == (S_ISGID | S_IWGRP);
}

absl::Status CheckMode(const std::string& path, mode_t mode) {
  if ((mode & (S_IWGRP | S_IWOTH)) == 0) return absl::OkStatus();
  return Unsafe(
      path, absl::StrFormat(
                "others may write to it (its mode is %04o); \"chmod go-w\" it",
                mode & 07777));
}

absl::Status CheckUser(const std::string& path, uid_t owner) {
  if (owner == geteuid() || owner == 0) return absl::OkStatus();
  return Unsafe(
      path, absl::StrCat("it belongs to user ", owner,
                         ", but this process runs as user ", geteuid(),
                         "; run it as the former, or \"chown\" the directory"));
}

absl::Status CheckOwner(const std::string& path, int directory) {
  struct stat status;
  if (fstat(directory, &status) != 0) {
    return DiskError(absl::StrCat("cannot stat ", Escape(path)), errno);
  }
  if (absl::Status own = CheckUser(path, status.st_uid); !own.ok()) return own;
  if (IsOfVolume(status.st_mode) && status.st_uid == geteuid() &&
      fchmod(directory, S_ISGID | S_IRWXU) == 0) {
    return absl::OkStatus();
  }
  return CheckMode(path, status.st_mode);
}

absl::StatusOr<FileDescriptor> OpenOrMake(const std::string& path) {
  FileDescriptor directory = OpenDirectory(path);
  if (!directory.is_open() && errno == ENOENT) {
    const absl::Status made = StateDir::MakeDirectory(path);
    if (!made.ok()) return made;
    directory = OpenDirectory(path);
  }
  if (!directory.is_open()) return CannotOpen(path, errno);
  const absl::Status safe = CheckOwner(path, directory.get());
  if (!safe.ok()) return safe;
  return directory;
}

constexpr char kDamaged[] =
    ". The file was left in place, because without it this process might "
    "bootstrap a second cluster. If other members are running, or all are "
    "permanently lost, move the file away and restart";

// What a person does about a memory that cannot be used.
absl::Status UnusableFile(const absl::Status& status, absl::string_view file) {
  const char* advice = "";
  switch (status.code()) {
    case absl::StatusCode::kInvalidArgument:
      advice = ". Use another directory";
      break;
    case absl::StatusCode::kUnimplemented:
      advice = ". Start that version, or use another directory";
      break;
    case absl::StatusCode::kFailedPrecondition:
      advice = ". Use another directory, or that cluster name";
      break;
    default:
      advice = kDamaged;
  }
  return absl::Status(status.code(),
                      absl::StrCat(file, " ", status.message(), advice));
}

absl::StatusOr<std::optional<Memory>> ReadMemory(
    int directory, const std::string& path, absl::string_view cluster_name) {
  const std::string name = absl::StrCat(Escape(path), "/", kFile);
  const FileDescriptor file(
      openat(directory, kFile, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open()) {
    if (errno == ENOENT) return std::nullopt;
    return DiskError(absl::StrCat("cannot open ", name), errno);
  }
  const absl::StatusOr<std::string> bytes =
      ReadRegularFile(file.get(), kMemoryFileBytesMax + 1, name);
  if (absl::IsDataLoss(bytes.status())) {
    return absl::DataLossError(
        absl::StrCat(bytes.status().message(), kDamaged));
  }
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<Memory> memory = DecodeMemory(cluster_name, *bytes);
  if (!memory.ok()) return UnusableFile(memory.status(), name);
  return *std::move(memory);
}

}  // namespace

absl::StatusOr<std::unique_ptr<StateDir>> StateDir::Open(
    absl::string_view path, absl::string_view cluster_name) {
  // With a slash at the end, a symbolic link would be followed.
  while (path.size() > 1 && path.back() == '/') path.remove_suffix(1);
  if (path.empty()) {
    return absl::InvalidArgumentError(
        "the path of the state directory is empty");
  }
  if (path.find('\0') != absl::string_view::npos) {
    return absl::InvalidArgumentError(
        "the path of the state directory contains a zero byte");
  }
  if (cluster_name.empty() || cluster_name.size() > limits::kNameBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the length of cluster is ", cluster_name.size(),
                     ", must be in [1, ", limits::kNameBytesMax, "]"));
  }
  const std::string name(path);
  absl::StatusOr<FileDescriptor> directory = OpenOrMake(name);
  if (!directory.ok()) return directory.status();
  absl::StatusOr<std::unique_ptr<DirectoryLock>> lock =
      DirectoryLock::Take(directory->get(), Escape(name));
  if (!lock.ok()) return lock.status();
  std::unique_ptr<StateDir> state(new StateDir(name, std::string(cluster_name),
                                               *std::move(directory),
                                               *std::move(lock)));
  // Else a disk that is full of them would keep every process from starting.
  JournalDir::DropSuccessors(state->directory_.get());
  const absl::Status loaded = state->Load();
  if (!loaded.ok()) return loaded;
  return state;
}

absl::Status StateDir::MakeDirectory(const std::string& path) {
  for (size_t end = path.find('/', 1);; end = path.find('/', end + 1)) {
    const std::string step = path.substr(0, end);
    if (mkdir(step.c_str(), 0700) == 0) {
      SyncParent(step);
    } else if (errno != EEXIST) {
      // A parent to which only others may add directories is no obstacle as
      // long as the next one exists.
      const int error = errno;
      struct stat status;
      if (stat(step.c_str(), &status) != 0) {
        return DiskError(absl::StrCat("cannot create the directory ",
                                      Escape(step), " for ", Escape(path)),
                         error);
      }
    }
    if (end == std::string::npos) return absl::OkStatus();
  }
}

absl::StatusOr<std::optional<Memory>> StateDir::Inspect(
    absl::string_view path, absl::string_view cluster_name) {
  while (path.size() > 1 && path.back() == '/') path.remove_suffix(1);
  const std::string name(path);
  const FileDescriptor directory = OpenDirectory(name);
  struct stat status;
  if (!directory.is_open() || fstat(directory.get(), &status) != 0)
    return CannotOpen(name, errno);
  if (absl::Status safe = CheckMode(name, status.st_mode);
      !safe.ok() && !IsOfVolume(status.st_mode))
    return safe;
  return ReadMemory(directory.get(), name, cluster_name);
}

absl::StatusOr<std::optional<Memory>> StateDir::Check(
    absl::string_view path, absl::string_view cluster_name) {
  const std::string name(path);
  struct stat status;
  const bool exists = lstat(name.c_str(), &status) == 0;
  absl::Status usable;
  if (exists) usable = CheckUser(name, status.st_uid);
  if (usable.ok()) usable = CheckWritable(name);
  if (!usable.ok()) return usable;
  if (!exists) return std::nullopt;
  return Inspect(path, cluster_name);
}

absl::Status StateDir::CheckWritable(const std::string& path) {
  // With the dot, a file in the place of a directory is ENOTDIR.
  for (std::filesystem::path step = path;; step = step.parent_path()) {
    const std::filesystem::path inside = step / ".";
    if (faccessat(AT_FDCWD, inside.c_str(), W_OK | X_OK, AT_EACCESS) == 0) {
      return absl::OkStatus();
    }
    if (errno != ENOENT || !step.has_relative_path()) {
      return DiskError(
          absl::StrCat("cannot write to the directory ", Escape(path)), errno);
    }
  }
}

absl::Status StateDir::Load() {
  const absl::StatusOr<std::optional<Memory>> found =
      ReadMemory(directory_.get(), path_, cluster_name_);
  if (!found.ok()) return found.status();
  Memory memory = found->value_or(Memory{.starts = 0});
  if (memory.starts < kStartsMax) ++memory.starts;
  return Save(memory);
}

absl::Status StateDir::Save(const Memory& memory) {
  // The descriptors of a child are its parent's.
  if (fork_guard_.IsForked()) return ForkedError();
  const absl::Status saved = Replace(EncodeMemory(cluster_name_, memory));
  if (saved.ok()) {
    memory_ = memory;
    return saved;
  }
  return absl::Status(saved.code(),
                      absl::StrCat("cannot save the cluster metadata in ",
                                   Escape(path_), ": ", saved.message()));
}

absl::StatusOr<bool> StateDir::Restore() {
  const auto has_memory = [](const FileDescriptor& directory) {
    return faccessat(directory.get(), kFile, F_OK, 0) == 0 || errno != ENOENT;
  };
  if (fork_guard_.IsForked() || has_memory(directory_)) return false;
  if (IsRemoved(directory_.get())) {
    absl::StatusOr<FileDescriptor> directory = OpenOrMake(path_);
    if (!directory.ok()) return directory.status();
    absl::StatusOr<std::unique_ptr<DirectoryLock>> lock =
        DirectoryLock::Take(directory->get(), Escape(path_));
    if (!lock.ok()) return lock.status();
    if (has_memory(*directory)) {
      return absl::AlreadyExistsError(
          absl::StrCat(Escape(path_),
                       " was replaced by another state directory while this "
                       "member ran; remove it, or restart the member"));
    }
    directory_ = *std::move(directory);
    lock_ = *std::move(lock);
  }
  const absl::Status saved = Save(memory_);
  if (!saved.ok()) return saved;
  return true;
}

// The usual way to replace a file (Pillai and others, "All File Systems Are Not
// Created Equal", OSDI 2014): the new bytes are on the disk before the name
// leads to them, and the name is before anybody is told. After an fsync that
// failed, the kernel may have dropped the bytes and forgotten that
// ("fsyncgate", 2018), so the next try begins with a new file.
absl::Status StateDir::Replace(absl::string_view bytes) {
  if (unlinkat(directory_.get(), kNewFile, 0) != 0 && errno != ENOENT) {
    return DiskError(absl::StrCat("remove ", kNewFile), errno);
  }
  FileDescriptor file(
      openat(directory_.get(), kNewFile,
             O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file.is_open()) {
    return DiskError(absl::StrCat("create ", kNewFile), errno);
  }
  const absl::Status written = WriteBytes(file.get(), 0, bytes, "write");
  if (!written.ok()) return written;
  if (fsync(file.get()) != 0) {
    return DiskError(absl::StrCat("fsync ", kNewFile), errno);
  }
  file.Close();
  if (renameat(directory_.get(), kNewFile, directory_.get(), kFile) != 0) {
    return DiskError(absl::StrCat("rename ", kNewFile), errno);
  }
  if (fsync(directory_.get()) != 0) return DiskError("fsync", errno);
  return absl::OkStatus();
}

}  // namespace cachalot
