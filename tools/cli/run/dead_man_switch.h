#ifndef TOOLS_CLI_RUN_DEAD_MAN_SWITCH_H_
#define TOOLS_CLI_RUN_DEAD_MAN_SWITCH_H_

#include <fcntl.h>
#include <sys/types.h>
#include <unistd.h>

#include <array>
#include <csignal>

#include "io/os/socket.h"

namespace cachalot::tools {

// Makes the kernel kill a process group when the last process that has this
// object dies, as after `pkill -9 cachalot`. Children of fork() share it.
//
// It is a pipe whose ends both ask for a signal on I/O (F_SETSIG in fcntl(2)).
// Whichever end the kernel closes first is such an event for the other.
class DeadManSwitch {
 public:
  DeadManSwitch() {
    std::array<int, 2> ends = {-1, -1};
    if (pipe2(ends.data(), O_CLOEXEC) != 0) return;
    ends_ = {FileDescriptor(ends[0]), FileDescriptor(ends[1])};
  }

  // False if the pipe could not be created.
  bool is_open() const { return ends_[0].is_open(); }

  void Arm(pid_t group) const {
    for (const FileDescriptor& end : ends_) {
      fcntl(end.get(), F_SETOWN, -group);
      fcntl(end.get(), F_SETSIG, SIGKILL);
      fcntl(end.get(), F_SETFL, O_ASYNC);
    }
  }
  // For all processes that share it.
  void Disarm() const {
    for (const FileDescriptor& end : ends_) fcntl(end.get(), F_SETFL, 0);
  }
  // This process no longer counts.
  void Close() { ends_ = {}; }

 private:
  std::array<FileDescriptor, 2> ends_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_DEAD_MAN_SWITCH_H_
