#include "io/os/process_names.h"

#include <fcntl.h>
#include <sys/utsname.h>

#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"

namespace cachalot {

ProcessNames::ProcessNames() {
  utsname system = {};
  if (uname(&system) == 0) host_ = system.nodename;
  const std::string users = ReadSmallFile("/etc/passwd", "").value_or("");
  for (const absl::string_view line : absl::StrSplit(users, '\n')) {
    const std::vector<absl::string_view> fields = absl::StrSplit(line, ':');
    uid_t user = 0;
    if (fields.size() > 2 && absl::SimpleAtoi(fields[2], &user)) {
      users_.try_emplace(user, fields[0]);
    }
  }
}

std::string ProcessNames::Describe(uid_t user, pid_t process) const {
  const auto known = users_.find(user);
  std::string text = absl::StrCat(
      known == users_.end() ? absl::StrCat(user) : known->second, "@", host_);
  if (process == 0) return text;
  absl::StrAppend(&text, " pid ", process);
  // Not the command line, which may contain secrets.
  const std::string path = absl::StrCat("/proc/", process, "/comm");
  const FileDescriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const absl::StatusOr<std::string> name = ReadBytes(file.get(), 16, "");
  if (name.ok() && !name->empty()) {
    absl::StrAppend(&text, " (", absl::StripSuffix(*name, "\n"), ")");
  }
  return text;
}

}  // namespace cachalot
