#ifndef TOOLS_CLI_RUN_PROC_ENTRY_H_
#define TOOLS_CLI_RUN_PROC_ENTRY_H_

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/os/socket.h"

namespace cachalot::tools {

// One process as /proc shows it. The numbers are those of /proc, which may
// belong to an outer PID namespace. An entry never refers to a later process
// that has the same pid.
class ProcEntry {
 public:
  // Nothing if /proc is not mounted.
  static std::optional<ProcEntry> Self();
  // Every process on the host that /proc does not hide.
  static std::vector<ProcEntry> All();
  // Whether Children() works: the kernel has CONFIG_PROC_CHILDREN.
  static bool CanListChildren();

  pid_t pid() const { return pid_; }
  pid_t parent() const { return parent_; }
  pid_t group() const { return group_; }
  pid_t session() const { return session_; }  // not positive if unknown
  bool IsSameAs(const ProcEntry& other) const;

  // The children of all its threads. This includes those that the mount option
  // hidepid hides, but their own children cannot be listed. The kernel may omit
  // a child while this process reaps another (proc(5)).
  std::vector<ProcEntry> Children() const;
  // Keeps a descriptor of the process open, so that Signal() takes one system
  // call.
  void Pin();
  void Signal(int signal) const;

 private:
  // `path` is a file /proc/PID/stat, relative to `directory`.
  static std::optional<ProcEntry> Read(int directory, const std::string& path);
  static bool HasOurNumbers();
  std::optional<ProcEntry> Child(pid_t pid) const;
  // Not open if the process is gone or hidden.
  FileDescriptor OpenDirectory() const;

  pid_t pid_ = 0;
  pid_t parent_ = 0;
  pid_t group_ = 0;
  pid_t session_ = 0;
  // The start time distinguishes two processes with one pid. A hidden process
  // has a pidfd instead.
  uint64_t start_time_ = 0;
  std::shared_ptr<const FileDescriptor> hidden_;
  std::shared_ptr<const FileDescriptor> pinned_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_PROC_ENTRY_H_
