#include "io/os/file_bytes.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "io/os/disk_error.h"
#include "io/os/socket.h"
#include "io/os/typed_text.h"

namespace cachalot {
namespace {

constexpr size_t kReadBytes = size_t{1} << 20;

}  // namespace

absl::StatusOr<std::string> ReadBytes(int fd, size_t size_max,
                                      absl::string_view doing) {
  std::string bytes;
  struct stat status;
  if (fstat(fd, &status) == 0) {
    // With one more read, which finds the end.
    const auto expected = static_cast<size_t>(status.st_size) + kReadBytes;
    bytes.reserve(std::min(expected, size_max));
  }
  size_t size = 0;
  while (size < size_max) {
    bytes.resize(std::min(size + kReadBytes, size_max));
    const ssize_t count =
        pread(fd, &bytes[size], bytes.size() - size, static_cast<off_t>(size));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0 && errno == EIO) {
      return absl::DataLossError(
          absl::StrCat(doing, ": the disk cannot read the data from byte ",
                       size, " onward"));
    }
    if (count < 0) return DiskError(doing, errno);
    if (count == 0) break;
    size += static_cast<size_t>(count);
  }
  bytes.resize(size);
  return bytes;
}

absl::StatusOr<std::string> ReadRegularFile(int fd, size_t size_max,
                                            absl::string_view name) {
  struct stat status;
  if (fstat(fd, &status) != 0) {
    return DiskError(absl::StrCat("cannot stat ", name), errno);
  }
  if (!S_ISREG(status.st_mode)) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, " is not a regular file: use another directory"));
  }
  return ReadBytes(fd, size_max, absl::StrCat("cannot read ", name));
}

absl::StatusOr<std::string> ReadSmallFile(const std::string& path,
                                          absl::string_view what,
                                          Secrecy secrecy) {
  const std::string doing = absl::StrCat("read ", what, " ", path);
  // O_NONBLOCK: it may be a pipe to which nobody writes.
  const FileDescriptor file(
      open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat info = {};
  if (!file.is_open() || fstat(file.get(), &info) != 0) {
    return SystemError(doing, errno);
  }
  if (!S_ISREG(info.st_mode) ||
      static_cast<size_t>(info.st_size) > kSmallFileBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat(doing, ": it must be a regular file of at most 4 MiB"));
  }
  if (secrecy == Secrecy::kSecret && (info.st_mode & S_IROTH) != 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("every user of this machine can read ", what, " ", path,
                     ": run `chmod o-rwx ", path,
                     "`, and replace the key if it may have been exposed"));
  }
  absl::StatusOr<std::string> bytes =
      ReadBytes(file.get(), static_cast<size_t>(info.st_size), doing);
  if (!bytes.ok()) return bytes;
  const absl::StatusOr<absl::string_view> text = WithoutByteOrderMark(*bytes);
  if (text.ok()) return std::string(*text);
  return absl::InvalidArgumentError(
      absl::StrCat(doing, ": ", text.status().message()));
}

absl::Status WriteBytes(int fd, uint64_t offset, absl::string_view bytes,
                        absl::string_view doing) {
  while (!bytes.empty()) {
    const ssize_t count =
        pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return DiskError(doing, errno);
    bytes.remove_prefix(static_cast<size_t>(count));
    offset += static_cast<uint64_t>(count);
  }
  return absl::OkStatus();
}

void SyncParent(const std::string& path) {
  const size_t slash = path.rfind('/');
  const std::string parent = slash == std::string::npos ? "."
                             : slash == 0               ? "/"
                                                        : path.substr(0, slash);
  const FileDescriptor directory(
      open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.is_open()) fsync(directory.get());
}

bool IsRemoved(int fd) {
  struct stat status;
  return fstat(fd, &status) == 0 && status.st_nlink == 0;
}

}  // namespace cachalot
