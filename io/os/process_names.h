#ifndef IO_OS_PROCESS_NAMES_H_
#define IO_OS_PROCESS_NAMES_H_

#include <sys/types.h>

#include <string>

#include "absl/container/btree_map.h"

namespace cachalot {

// Describes the processes of this machine for people. It reads the host name
// and /etc/passwd once, so that Describe() waits for no disk and no directory
// server. Other users are shown by number.
class ProcessNames {
 public:
  ProcessNames();

  // "alice@db1 pid 4711 (python3)". Without the process if that is 0, as it is
  // for a peer in another pid namespace.
  std::string Describe(uid_t user, pid_t process) const;

 private:
  std::string host_;
  absl::btree_map<uid_t, std::string> users_;
};

}  // namespace cachalot

#endif  // IO_OS_PROCESS_NAMES_H_
