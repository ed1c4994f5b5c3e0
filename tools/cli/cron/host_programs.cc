#include "tools/cli/cron/host_programs.h"

#include <unistd.h>

#include <cstdlib>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace cachalot::tools {
namespace {

std::string RunnersPath() {
  const char* const path = std::getenv("PATH");
  return path == nullptr ? "" : path;
}

}  // namespace

std::string DefaultPath(CrontabFormat format) {
  const std::string own = RunnersPath();
  return format == CrontabFormat::kUnstated && !own.empty() ? own : kCronPath;
}

std::string FindProgram(const std::string& name, const std::string& folders) {
  if (absl::StrContains(name, '/'))
    return access(name.c_str(), X_OK) == 0 ? name : "";
  for (const absl::string_view folder :
       absl::StrSplit(folders, ':', absl::SkipEmpty())) {
    std::string path = absl::StrCat(folder, "/", name);
    if (access(path.c_str(), X_OK) == 0) return path;
  }
  return "";
}

std::string FindMailer() {
  return FindProgram("sendmail", RunnersPath() + ":/usr/sbin:/usr/lib");
}

}  // namespace cachalot::tools
