#include "tools/cli/cron/account.h"

#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "absl/strings/str_cat.h"
#include "io/os/socket.h"

namespace cachalot::tools {

absl::StatusOr<Account> Account::Find(const std::string& name) {
  passwd entry = {};
  passwd* found = nullptr;
  std::array<char, 16384> buffer = {};
  if (name.empty()) {
    getpwuid_r(geteuid(), &entry, buffer.data(), buffer.size(), &found);
  } else {
    getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
  }
  if (found == nullptr) {
    return absl::NotFoundError(
        absl::StrCat("this host has no user ",
                     name.empty() ? absl::StrCat(geteuid()) : name));
  }
  return Account{entry.pw_name, entry.pw_uid, entry.pw_gid, entry.pw_dir};
}

absl::Status Account::Become() const {
  // Only root may set its groups, and not in every user namespace.
  const bool has_groups = initgroups(name.c_str(), gid) == 0;
  if (!has_groups && errno == EPERM && uid == geteuid())
    return absl::OkStatus();
  if (has_groups && setgid(gid) == 0 && setuid(uid) == 0)
    return absl::OkStatus();
  const int error = errno;
  return SystemError("cannot become the user " + name, error);
}

}  // namespace cachalot::tools
