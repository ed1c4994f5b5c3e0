#ifndef TOOLS_CLI_RUN_PROCESS_TREE_H_
#define TOOLS_CLI_RUN_PROCESS_TREE_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/os/process_id.h"

namespace cachalot::tools {

// The descendants of this process, in whatever process group or session they
// are. They are found through /proc. Only for a process with one thread.
//
// `group` is a process group that has only descendants in it. It is
// signalled first, and even if /proc is not mounted.
class ProcessTree {
 public:
  // Makes this process a subreaper (prctl(2)), so that it adopts the orphans
  // among its descendants. Children that it has already are not in the tree.
  ProcessTree();

  // A child that has not been reaped still counts.
  bool IsEmpty() const;
  // Sends SIGTERM and SIGCONT to each process once.
  void Terminate(std::optional<ProcessId> group) const;
  // Sends SIGKILL. It can miss a process that is being forked, so the caller
  // must repeat it until the tree is empty.
  void Kill(std::optional<ProcessId> group) const;

 private:
  struct Process {
    pid_t pid = 0;
    pid_t parent = 0;
    pid_t group = 0;
    uint64_t start_time = 0;  // distinguishes two processes with one pid
  };

  // `path` is a file /proc/PID/stat, relative to `directory`.
  static std::optional<Process> Read(int directory, const std::string& path);
  static void Signal(const Process& process, int signal);
  // Parents come before their children.
  std::vector<Process> Descendants() const;

  std::vector<Process> outsiders_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_PROCESS_TREE_H_
