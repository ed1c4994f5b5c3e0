#ifndef TOOLS_AGENT_MONITOR_PROCESS_USE_H_
#define TOOLS_AGENT_MONITOR_PROCESS_USE_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>

namespace cachalot::tools {

// What a process takes of its machine. Unset: the kernel does not tell us,
// since it is another user's.
struct ProcessUse {
  std::optional<double> cpu_seconds;
  std::optional<double> started_at;  // seconds since 1970
  std::optional<uint64_t> resident_bytes;
  std::optional<uint64_t> open_files;
  std::optional<uint64_t> open_files_max;
};

ProcessUse ReadProcessUse(pid_t process);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_PROCESS_USE_H_
