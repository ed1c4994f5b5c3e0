#include "io/api/user_key.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "io/disk/state_dir.h"
#include "io/local/path.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"
#include "io/secure/openssl_check.h"
#include "io/telemetry/log_event.h"

namespace cachalot {
namespace {

// sudo and setpriv can leave the variables of another user in place.
bool IsOwnDirectory(const std::filesystem::path& path) {
  if (!path.is_absolute()) return false;
  struct stat info = {};
  return stat(path.c_str(), &info) == 0 && info.st_uid == geteuid();
}

// Of members that start together, one creates the key, and all read that one.
absl::Status CreateUserKey(const std::string& path) {
  if (path.empty()) return absl::NotFoundError("this user has no home");
  absl::Status status =
      StateDir::MakeDirectory(std::filesystem::path(path).parent_path());
  if (!status.ok()) return status;
  const std::string doing = absl::StrCat("cannot create ", Escape(path));
  std::string draft = path + ".XXXXXX";
  const FileDescriptor file(mkostemp(draft.data(), O_CLOEXEC));
  if (!file.is_open()) return DiskError(doing, errno);
  status = WriteBytes(file.get(), 0, KeyRing::MakeKey() + "\n", doing);
  if (status.ok() &&
      (fsync(file.get()) != 0 ||
       (link(draft.c_str(), path.c_str()) != 0 && errno != EEXIST))) {
    status = DiskError(doing, errno);
  }
  unlink(draft.c_str());
  return status;
}

}  // namespace

std::string FindUserKeyPath() {
  const auto read = [](const char* variable) -> std::filesystem::path {
    const char* const value = std::getenv(variable);
    return value == nullptr ? "" : value;
  };
  const std::filesystem::path key = "cachalot/.key";
  if (const auto state = read("XDG_STATE_HOME"); state.is_absolute())
    return state / key;
  std::filesystem::path home = read("HOME");
  if (!IsOwnDirectory(home)) home = FindHome(geteuid());
  return home.empty() ? "" : home / ".local/state" / key;
}

absl::Status CheckUserKey(const std::string& path) {
  absl::Status status = CheckOpenSsl();
  if (status.ok()) status = CheckTlsPolicy();
  struct stat info = {};
  if (!status.ok() || stat(path.c_str(), &info) != 0) return status;
  if (info.st_uid == geteuid() && (info.st_mode & (S_IRWXG | S_IRWXO)) == 0)
    return KeyRing::Load(path).status();
  return absl::FailedPreconditionError(absl::StrCat(
      "other users have access to ", Escape(path),
      ", the key of this user's members on loopback: stop those members and "
      "remove the file, or set key_file (--key-file)"));
}

absl::StatusOr<KeyRing> LoadUserKey(const std::string& path, Logger* log) {
  if (absl::Status usable = CheckUserKey(path); !usable.ok()) return usable;
  const absl::Status created =
      access(path.c_str(), F_OK) == 0 ? absl::OkStatus() : CreateUserKey(path);
  if (created.ok()) {
    // Another user may have been quicker, in a directory that both can write.
    if (absl::Status usable = CheckUserKey(path); !usable.ok()) return usable;
    return KeyRing::Load(path);
  }
  LogTo(log, LogEvent::kKeysUnreadable, [&] {
    return WithReason(
        "only members in this process can meet this one, unless you set "
        "key_file (--key-file), because there is no key of this user: ",
        created.message());
  });
  static const std::string* const kProcessKey =
      new std::string(KeyRing::MakeKey());
  return KeyRing::Parse(*kProcessKey);
}

}  // namespace cachalot
