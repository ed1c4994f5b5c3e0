#include "io/os/disk_error.h"

#include <errno.h>
#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "io/os/socket.h"

namespace cachalot {

absl::Status DiskError(absl::string_view doing, int error_number) {
  switch (error_number) {
    case ENOSPC:
      return absl::ResourceExhaustedError(absl::StrCat(
          doing, ": no space is left on the disk; free some space"));
    case EDQUOT:
      return absl::ResourceExhaustedError(absl::StrCat(
          doing, ": this user's disk quota is exceeded; free some space"));
    case EFBIG:
      return absl::ResourceExhaustedError(absl::StrCat(
          doing, ": the file size limit (ulimit -f) is exceeded; raise it"));
    case EACCES:
    case EPERM:
      return absl::PermissionDeniedError(
          absl::StrCat(doing, ": user ", geteuid(),
                       " lacks permission; change the owner with chown, or use "
                       "another path"));
    case EROFS:
      return absl::PermissionDeniedError(absl::StrCat(
          doing, ": the file system is read-only; use another path"));
    case ELOOP:
      return absl::PermissionDeniedError(absl::StrCat(
          doing,
          ": it is a symbolic link; remove it, or use the path of its target"));
    case ENOENT:
      return absl::NotFoundError(
          absl::StrCat(doing,
                       ": it does not exist, or was removed; restart this "
                       "process, or use another path"));
    default:
      return SystemError(doing, error_number);
  }
}

}  // namespace cachalot
