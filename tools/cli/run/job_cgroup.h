#ifndef TOOLS_CLI_RUN_JOB_CGROUP_H_
#define TOOLS_CLI_RUN_JOB_CGROUP_H_

#include <string>

#include "io/os/socket.h"

namespace cachalot::tools {

// A cgroup for one job, through which the kernel kills all its processes at
// once, whatever their users. Children of fork() share it. One that is not open
// does nothing.
class JobCgroup {
 public:
  // The directory of this process's cgroup, if a service manager has delegated
  // it or an ancestor (`Delegate=` in systemd.resource-control(5)); otherwise
  // empty.
  static std::string FindDelegated();

  // Opens `name` below `parent`, and creates it if necessary. It is not open if
  // `parent` is empty, or the kernel is older than 5.14.
  JobCgroup(const std::string& parent, const std::string& name);

  bool is_open() const { return kill_.is_open(); }
  // Moves the calling process there.
  void Enter() const;
  void Kill() const;
  // Has no effect while a process is left.
  void Remove() const;

 private:
  std::string path_;
  FileDescriptor processes_;
  FileDescriptor freeze_;
  FileDescriptor kill_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_JOB_CGROUP_H_
