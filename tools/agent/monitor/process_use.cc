#include "tools/agent/monitor/process_use.h"

#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace cachalot::tools {
namespace {

// The fields of /proc/PID/stat after the name, by their numbers in proc(5).
class Stat {
 public:
  explicit Stat(pid_t process) {
    std::ifstream file(absl::StrCat("/proc/", process, "/stat"));
    std::string text;
    std::getline(file, text);
    // The name may contain anything, also ") ".
    const size_t name_end = text.rfind(") ");
    if (name_end == std::string::npos) return;
    fields_ = absl::StrSplit(text.substr(name_end + 2), ' ');
  }

  std::optional<uint64_t> Number(size_t field) const {
    constexpr size_t kFirst = 3;
    uint64_t number = 0;
    if (field - kFirst >= fields_.size() ||
        !absl::SimpleAtoi(fields_[field - kFirst], &number)) {
      return std::nullopt;
    }
    return number;
  }

 private:
  std::vector<std::string> fields_;
};

// When the machine was started, in seconds since 1970.
std::optional<uint64_t> ReadBootTime() {
  std::ifstream file("/proc/stat");
  std::string word;
  uint64_t seconds = 0;
  while (file >> word) {
    if (word == "btime" && file >> seconds) return seconds;
  }
  return std::nullopt;
}

std::optional<uint64_t> CountOpenFiles(pid_t process) {
  std::error_code error;
  const std::filesystem::directory_iterator files(
      absl::StrCat("/proc/", process, "/fd"), error);
  if (error) return std::nullopt;
  return static_cast<uint64_t>(std::distance(begin(files), end(files)));
}

}  // namespace

ProcessUse ReadProcessUse(pid_t process) {
  // Of another container; to the kernel, 0 would mean ourselves.
  if (process <= 0) return {};
  const Stat stat(process);
  const auto ticks = static_cast<double>(sysconf(_SC_CLK_TCK));
  ProcessUse use;
  const std::optional<uint64_t> user = stat.Number(14);
  const std::optional<uint64_t> system = stat.Number(15);
  if (user.has_value() && system.has_value()) {
    use.cpu_seconds = static_cast<double>(*user + *system) / ticks;
  }
  const std::optional<uint64_t> started = stat.Number(22);
  const std::optional<uint64_t> boot = ReadBootTime();
  if (started.has_value() && boot.has_value()) {
    use.started_at =
        static_cast<double>(*boot) + static_cast<double>(*started) / ticks;
  }
  if (const std::optional<uint64_t> pages = stat.Number(24)) {
    use.resident_bytes = *pages * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  }
  use.open_files = CountOpenFiles(process);
  rlimit limit;
  if (prlimit(process, RLIMIT_NOFILE, nullptr, &limit) == 0) {
    use.open_files_max = limit.rlim_cur;
  }
  return use;
}

}  // namespace cachalot::tools
