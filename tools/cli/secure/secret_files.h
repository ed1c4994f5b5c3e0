#ifndef TOOLS_CLI_SECURE_SECRET_FILES_H_
#define TOOLS_CLI_SECURE_SECRET_FILES_H_

#include <sys/types.h>

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/os/socket.h"

namespace cachalot::tools {

// Replaces or makes the file in one step, so that a running agent never reads a
// part of it. A file that was there keeps its owner and mode; a new one gets
// `mode`. Errors: those of DiskError().
absl::Status ReplaceFile(const std::string& path, absl::string_view bytes,
                         mode_t mode);

// Waits until no other command changes files in the directory, and keeps them
// out until the result is closed. Errors: those of SystemError().
absl::StatusOr<FileDescriptor> LockDirectory(const std::string& path);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_SECURE_SECRET_FILES_H_
