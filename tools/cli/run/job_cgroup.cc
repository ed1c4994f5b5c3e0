#include "tools/cli/run/job_cgroup.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace cachalot::tools {
namespace {

void WriteDigit(const FileDescriptor& file, char digit) {
  if (file.is_open()) static_cast<void>(write(file.get(), &digit, 1) < 0);
}

// Only the system manager sets the mark, so a user's unit has it on the
// ancestor user@.service.
bool IsDelegated(const std::filesystem::path& path) {
  char value = 0;
  if (getxattr(path.c_str(), "user.delegate", &value, 1) == 1 && value == '1')
    return true;
  return path.has_relative_path() && IsDelegated(path.parent_path());
}

// A nested `run` that was killed has left its own.
void RemoveCgroup(const std::filesystem::path& path) {
  if (rmdir(path.c_str()) == 0) return;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end;
       !error && entry != end; entry.increment(error)) {
    if (entry->is_directory(error)) RemoveCgroup(entry->path());
  }
  rmdir(path.c_str());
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
  if (parent.empty() || (mkdir(path.c_str(), 0755) != 0 && errno != EEXIST))
    return;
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
  if (!path_.empty()) RemoveCgroup(path_);
}

}  // namespace cachalot::tools
