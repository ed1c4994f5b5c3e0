#include "io/local/listener.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "io/local/path.h"
#include "io/os/unshared.h"

namespace cachalot {
namespace {

// The kernel cuts it to net.core.somaxconn.
constexpr int kListenBacklog = 4096;

absl::StatusOr<FileDescriptor> NewSocket() {
  FileDescriptor fd(
      socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.is_open()) return SystemError("socket", errno);
  return fd;
}

// False if `path` is a socket that nobody listens at: left by an agent that
// died.
bool IsInUse(const std::string& path, const SocketAddress& address) {
  struct stat status;
  if (lstat(path.c_str(), &status) != 0 || !S_ISSOCK(status.st_mode)) {
    return true;
  }
  const absl::StatusOr<FileDescriptor> probe = NewSocket();
  if (!probe.ok()) return true;
  return connect(probe->get(), address.get(), address.length) == 0 ||
         errno != ECONNREFUSED;
}

// Keeps two agents that start at once from each replacing the file that a dead
// one left: the second would replace the first one's. Not waited for without
// end.
class PathLock {
 public:
  explicit PathLock(const std::string& path)
      : file_(open(absl::StrCat(path, ".lock").c_str(),
                   O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600)) {
    for (int tries = 0; tries < 100; ++tries) {
      if (flock(file_.get(), LOCK_EX | LOCK_NB) == 0) return;
      if (errno != EWOULDBLOCK) return;
      usleep(10'000);
    }
  }

 private:
  const FileDescriptor file_;  // it stays: another may wait for it
};

// Replaces what a dead agent left at `path`. Zero, or errno.
absl::StatusOr<int> Bind(int fd, const std::string& path,
                         const SocketAddress& address) {
  if (bind(fd, address.get(), address.length) == 0) return 0;
  if (errno != EADDRINUSE) return errno;
  if (IsInUse(path, address)) {
    return absl::AlreadyExistsError(absl::StrCat(
        path,
        " is in use: another agent is listening there, or it is not a socket"));
  }
  unlink(path.c_str());
  return bind(fd, address.get(), address.length) == 0 ? 0 : errno;
}

absl::Status BindError(const std::string& path, int error_number) {
  switch (error_number) {
    case ENOENT:
    case ENOTDIR:
      return absl::NotFoundError(absl::StrCat(
          "local socket ", path, ": its directory does not exist"));
    case EACCES:
    case EPERM:
    case EROFS:
      return absl::PermissionDeniedError(absl::StrCat(
          "local socket ", path, ": no permission to write to its directory"));
    default:
      return SystemError(absl::StrCat("bind ", path), error_number);
  }
}

}  // namespace

absl::StatusOr<FileDescriptor> ListenAt(const std::string& path,
                                        std::optional<gid_t> group) {
  const absl::StatusOr<SocketAddress> address = ToUnixAddress(path);
  if (!address.ok()) return address.status();
  // Where clients would refuse to look for it.
  const absl::Status safe = CheckSocketFolder(path, std::nullopt);
  if (!safe.ok()) return safe;
  absl::StatusOr<FileDescriptor> fd = NewSocket();
  if (!fd.ok()) return fd.status();
  // Before bind(), so that there is no moment at which others may connect.
  if (fchmod(fd->get(), S_IRUSR | S_IWUSR) != 0) {
    return SystemError("fchmod", errno);
  }
  const PathLock lock(path);
  const absl::StatusOr<int> error = Bind(fd->get(), path, *address);
  if (!error.ok()) return error.status();
  if (*error != 0) return BindError(path, *error);
  if (group.has_value() && (chown(path.c_str(), uid_t(-1), *group) != 0 ||
                            chmod(path.c_str(), 0660) != 0)) {
    const int reason = errno;
    unlink(path.c_str());
    return absl::PermissionDeniedError(
        absl::StrCat("local socket ", path, ": cannot assign it to group ",
                     *group, ": ", SystemError("chown", reason).message()));
  }
  if (listen(fd->get(), kListenBacklog) != 0) {
    return SystemError(absl::StrCat("listen ", path), errno);
  }
  CloseInChildren(fd->get());
  return fd;
}

absl::Status CheckCanListenAt(const std::string& path,
                              std::optional<gid_t> group) {
  absl::Status status = ToUnixAddress(path).status();
  status.Update(CheckSocketFolder(path, std::nullopt));
  const auto folder = std::filesystem::path(path).parent_path() / ".";
  if (faccessat(AT_FDCWD, folder.c_str(), W_OK | X_OK, AT_EACCESS) != 0) {
    status.Update(BindError(path, errno));
  }
  struct stat file;
  if (lstat(path.c_str(), &file) == 0 && !S_ISSOCK(file.st_mode)) {
    status.Update(absl::AlreadyExistsError(absl::StrCat(
        "local socket ", path, ": another kind of file is there")));
  }
  if (group.has_value() && geteuid() != 0 && getegid() != *group &&
      group_member(*group) == 0) {
    status.Update(absl::PermissionDeniedError(
        absl::StrCat("local socket ", path, ": cannot assign it to group ",
                     *group, ", of which this user is not a member")));
  }
  return status;
}

ino_t FileAt(const std::string& path) {
  struct stat status;
  return lstat(path.c_str(), &status) == 0 ? status.st_ino : 0;
}

}  // namespace cachalot
