#include "tools/cli/secure/secret_files.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "io/os/disk_error.h"
#include "io/os/file_bytes.h"

namespace cachalot::tools {

absl::Status ReplaceFile(const std::string& path, absl::string_view bytes,
                         mode_t mode) {
  const std::string doing = absl::StrCat("write ", path);
  std::error_code error;
  const std::string target = std::filesystem::weakly_canonical(path, error);
  if (error) return DiskError(doing, error.value());
  std::string draft = target + ".XXXXXX";
  const FileDescriptor file(mkostemp(draft.data(), O_CLOEXEC));
  if (!file.is_open()) return DiskError(doing, errno);
  absl::Status status = WriteBytes(file.get(), 0, bytes, doing);
  struct stat old = {};
  const bool exists = stat(target.c_str(), &old) == 0;
  if (status.ok() &&
      ((exists && fchown(file.get(), old.st_uid, old.st_gid) != 0) ||
       fchmod(file.get(), exists ? old.st_mode : mode) != 0 ||
       fsync(file.get()) != 0 || rename(draft.c_str(), target.c_str()) != 0)) {
    status = DiskError(doing, errno);
  }
  if (!status.ok()) unlink(draft.c_str());
  SyncParent(target);
  return status;
}

absl::StatusOr<FileDescriptor> LockDirectory(const std::string& path) {
  FileDescriptor directory(open(path.empty() ? "." : path.c_str(),
                                O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.is_open() && flock(directory.get(), LOCK_EX) == 0) {
    return directory;
  }
  return SystemError(absl::StrCat("open the directory ", path), errno);
}

}  // namespace cachalot::tools
