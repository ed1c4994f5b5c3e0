#include "io/local/path.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace cachalot {
namespace {

// A group with all of its members is one entry.
constexpr size_t kTableEntryBytesMax = size_t{1} << 20;
// NGROUPS_MAX (limits.h): no process has more.
constexpr size_t kGroupsMax = 65536;

bool IsFolder(const std::string& path) {
  struct stat status;
  return stat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode);
}

// Calls `find(entry, buffer, size, found)`, one of getpwnam_r() and its like,
// with as much memory as it needs, and `read` with what it finds.
template <typename Entry, typename Find, typename Read>
bool LookUp(Find find, Read read) {
  std::vector<char> buffer(1024);
  for (;;) {
    Entry entry;
    Entry* found = nullptr;
    const int error = find(&entry, buffer.data(), buffer.size(), &found);
    if (found != nullptr) {
      read(*found);
      return true;
    }
    if (error != ERANGE || buffer.size() >= kTableEntryBytesMax) return false;
    buffer.resize(2 * buffer.size());
  }
}

absl::Status UnsafeFolder(const std::string& folder, absl::string_view why) {
  return absl::PermissionDeniedError(absl::StrCat(
      "the directory ", folder, " is not safe for a socket: ", why));
}

// `is_ours`: it may not be shared with others.
absl::Status CheckFolder(const std::string& folder,
                         std::optional<uid_t> trusted_user, bool is_ours,
                         const StatFunction& look) {
  struct stat status;
  if (look(folder.c_str(), &status) != 0) return absl::OkStatus();
  if (!S_ISDIR(status.st_mode))
    return UnsafeFolder(folder, "it is not a directory");
  const uid_t owner = status.st_uid;
  if (owner != 0 && owner != geteuid() && owner != trusted_user) {
    return UnsafeFolder(
        folder,
        absl::StrCat("it belongs to user ", owner,
                     "; if that user runs your agent, pass --agent-user ",
                     owner, " to its clients"));
  }
  const bool others_write = (status.st_mode & (S_IWGRP | S_IWOTH)) != 0;
  const bool is_sticky = !is_ours && (status.st_mode & S_ISVTX) != 0;
  if (others_write && !is_sticky) {
    return UnsafeFolder(
        folder, absl::StrFormat("others may write to it (its mode is %04o); "
                                "\"chmod go-w\" it",
                                status.st_mode & 07777));
  }
  return absl::OkStatus();
}

absl::Status CannotMakeFolder(const std::string& folder) {
  return absl::PermissionDeniedError(absl::StrCat(
      "cannot create the directory ", folder,
      " for the local socket: choose another location with --socket PATH"));
}

absl::StatusOr<std::string> ChooseFolder(const LocalSocketPlaces& places) {
  if (places.user == 0) return places.run + "/cachalot";
  const std::string run_of_user =
      absl::StrCat(places.run, "/user/", places.user);
  if (IsFolder(run_of_user)) return run_of_user + "/cachalot";
  if (IsFolder(places.home)) return places.home + "/.cachalot";
  return absl::NotFoundError(absl::StrCat(
      "no location for the local socket: there is neither ", run_of_user,
      " nor a home directory of user ", places.user, "; pass --socket PATH"));
}

absl::StatusOr<std::string> MakeFolder(const std::string& folder, mode_t mode) {
  // The mode counts from the first moment on, whatever the umask.
  if (mkdir(folder.c_str(), mode & 0700) == 0) {
    if (chmod(folder.c_str(), mode) != 0) {
      return SystemError(absl::StrCat("chmod ", folder), errno);
    }
  } else if (errno == EACCES || errno == EPERM || errno == EROFS) {
    return CannotMakeFolder(folder);
  } else if (errno != EEXIST) {
    return SystemError(absl::StrCat("mkdir ", folder), errno);
  }
  // A link is refused.
  const absl::Status safe = CheckFolder(folder, std::nullopt, true, ::lstat);
  if (!safe.ok()) return safe;
  return folder;
}

}  // namespace

std::string FindHome(uid_t user) {
  std::string home;
  LookUp<passwd>([user](auto... rest) { return getpwuid_r(user, rest...); },
                 [&](const passwd& entry) { home = entry.pw_dir; });
  return !home.empty() && home[0] == '/' ? home : "";
}

LocalSocketPlaces LocalSocketPlaces::OfThisUser() {
  const uid_t user = geteuid();
  return {.user = user, .home = user == 0 ? "" : FindHome(user)};
}

std::vector<std::string> LocalSocketPlaces::Candidates(uint16_t port) const {
  std::vector<std::string> folders;
  if (user != 0) {
    folders.push_back(absl::StrCat(run, "/user/", user, "/cachalot"));
    if (!home.empty()) folders.push_back(absl::StrCat(home, "/.cachalot"));
  }
  folders.push_back(absl::StrCat(run, "/cachalot"));
  for (std::string& folder : folders)
    absl::StrAppend(&folder, "/", port, ".sock");
  return folders;
}

absl::StatusOr<std::string> LocalSocketPlaces::Prepare(uint16_t port) const {
  absl::StatusOr<std::string> folder = ChooseFolder(*this);
  // Others must reach root's socket, if its own mode lets them.
  if (folder.ok()) folder = MakeFolder(*folder, user == 0 ? 0755 : 0700);
  if (!folder.ok()) return folder.status();
  return absl::StrCat(*folder, "/", port, ".sock");
}

absl::StatusOr<std::string> LocalSocketPlaces::Check(uint16_t port) const {
  const absl::StatusOr<std::string> folder = ChooseFolder(*this);
  if (!folder.ok()) return folder.status();
  struct stat status;
  if (lstat(folder->c_str(), &status) == 0) return Prepare(port);
  const std::string parent = folder->substr(0, folder->rfind('/'));
  if (eaccess(parent.c_str(), W_OK | X_OK) != 0)
    return CannotMakeFolder(*folder);
  return "";
}

std::optional<uid_t> LocalSocketPlaces::FindAgentUser() const {
  struct stat parent;
  struct stat folder;
  const bool is_from_root =
      stat(run.c_str(), &parent) == 0 && parent.st_uid == 0 &&
      (parent.st_mode & (S_IWGRP | S_IWOTH)) == 0 &&
      lstat(absl::StrCat(run, "/cachalot").c_str(), &folder) == 0 &&
      S_ISDIR(folder.st_mode);
  return is_from_root ? std::optional(folder.st_uid) : std::nullopt;
}

absl::Status CheckSocketFolder(const std::string& path,
                               std::optional<uid_t> trusted_user,
                               const StatFunction& look) {
  const size_t slash = path.rfind('/');
  const std::string folder = slash == std::string::npos
                                 ? "."
                                 : path.substr(0, std::max<size_t>(slash, 1));
  return CheckFolder(folder, trusted_user, false, look);
}

absl::StatusOr<SocketAddress> ToUnixAddress(absl::string_view path) {
  SocketAddress address;
  auto* name = reinterpret_cast<sockaddr_un*>(&address.storage);
  if (path.empty() || path.size() >= sizeof(name->sun_path)) {
    return absl::InvalidArgumentError(
        absl::StrCat("socket path \"", path, "\": must have 1 to ",
                     sizeof(name->sun_path) - 1, " bytes"));
  }
  name->sun_family = AF_UNIX;
  memcpy(name->sun_path, path.data(), path.size());
  address.length = sizeof(sockaddr_un);
  return address;
}

absl::StatusOr<uid_t> FindUser(const std::string& name) {
  uid_t number = 0;
  if (absl::SimpleAtoi(name, &number)) return number;
  const auto find = [&](auto... rest) {
    return getpwnam_r(name.c_str(), rest...);
  };
  if (LookUp<passwd>(find, [&](const passwd& e) { number = e.pw_uid; })) {
    return number;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown user \"", name, "\""));
}

absl::StatusOr<gid_t> FindGroup(const std::string& name) {
  gid_t number = 0;
  if (absl::SimpleAtoi(name, &number)) return number;
  const auto find = [&](auto... rest) {
    return getgrnam_r(name.c_str(), rest...);
  };
  if (LookUp<group>(find, [&](const group& e) { number = e.gr_gid; })) {
    return number;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown group \"", name, "\""));
}

absl::StatusOr<Peer> GetPeer(int socket) {
  ucred credentials;
  socklen_t length = sizeof credentials;
  if (getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &credentials, &length) != 0) {
    return SystemError("SO_PEERCRED", errno);
  }
  Peer peer = {.process = credentials.pid,
               .user = credentials.uid,
               .group = credentials.gid};
#ifdef SO_PEERGROUPS
  // Asks for the size first: ERANGE says how much there is (Linux 4.13).
  length = 0;
  if (getsockopt(socket, SOL_SOCKET, SO_PEERGROUPS, nullptr, &length) != 0 &&
      errno == ERANGE && length / sizeof(gid_t) <= kGroupsMax) {
    peer.groups.resize(length / sizeof(gid_t));
    if (getsockopt(socket, SOL_SOCKET, SO_PEERGROUPS, peer.groups.data(),
                   &length) != 0) {
      peer.groups.clear();
    }
  }
#endif
  return peer;
}

}  // namespace cachalot
