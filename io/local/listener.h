#ifndef IO_LOCAL_LISTENER_H_
#define IO_LOCAL_LISTENER_H_

#include <sys/types.h>

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "io/os/socket.h"

namespace cachalot {

// A Unix socket that listens at `path`, for this user and `group` alone.
// Replaces what a dead agent left there. Errors: those of
// LocalServer::Create().
absl::StatusOr<FileDescriptor> ListenAt(const std::string& path,
                                        std::optional<gid_t> group);

// The errors of ListenAt(), other than for a socket that is in use. Changes
// nothing.
absl::Status CheckCanListenAt(const std::string& path,
                              std::optional<gid_t> group);

// Which file is at `path`; 0: none.
ino_t FileAt(const std::string& path);

}  // namespace cachalot

#endif  // IO_LOCAL_LISTENER_H_
