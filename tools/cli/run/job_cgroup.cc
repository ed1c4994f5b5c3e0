#include "tools/cli/run/job_cgroup.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <fstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace cachalot::tools {
namespace {

void WriteDigit(const FileDescriptor& file, char digit) {
  if (file.is_open()) static_cast<void>(write(file.get(), &digit, 1) < 0);
}

bool IsDelegated(const std::string& path) {
  char value = 0;
  return getxattr(path.c_str(), "user.delegate", &value, 1) == 1 &&
         value == '1';
}

}  // namespace

std::string JobCgroup::FindDelegated() {
  std::ifstream file("/proc/self/cgroup");
  for (std::string line; std::getline(file, line);) {
    absl::string_view own = line;
    if (!absl::ConsumePrefix(&own, "0::")) continue;
    for (const char* const mount :
         {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"}) {
      std::string path = absl::StrCat(mount, own);
      if (IsDelegated(path)) return path;
    }
  }
  return "";
}

JobCgroup::JobCgroup(const std::string& parent, const std::string& name) {
  const std::string path = absl::StrCat(parent, "/", name);
  if (parent.empty() || mkdir(path.c_str(), 0755) != 0) return;
  path_ = path;
  const auto open_file = [this](const char* file) {
    return FileDescriptor(
        open(absl::StrCat(path_, "/", file).c_str(), O_WRONLY | O_CLOEXEC));
  };
  kill_ = open_file("cgroup.kill");
  if (!is_open()) {
    Remove();
    return;
  }
  freeze_ = open_file("cgroup.freeze");
  processes_ = open_file("cgroup.procs");
}

void JobCgroup::Enter() const { WriteDigit(processes_, '0'); }

// Frozen first, because a nested `run` must not die while its own job goes on.
void JobCgroup::Kill() const {
  WriteDigit(freeze_, '1');
  WriteDigit(kill_, '1');
}

void JobCgroup::Remove() const {
  if (!path_.empty()) rmdir(path_.c_str());
}

}  // namespace cachalot::tools
